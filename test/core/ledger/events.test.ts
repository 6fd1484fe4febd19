import { describe, expect, test } from "vitest";
import { advance } from "../../../src/core/advance.js";
import type { HostCallbacks } from "../../../src/core/contract/host.js";
import type { NodeAction, Request } from "../../../src/core/contract/input.js";
import { createState } from "../../../src/core/create-state.js";
import type { ProfileName } from "../../../src/core/model/profile/profile.js";
import { usageKey } from "../../../src/core/model/queue/usage.js";
import type { SchedulerState } from "../../../src/core/model/state.js";
import {
  aConfig,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  anAskRelease,
  aPlaceholder,
  aRelease,
} from "../../../src/testing/index.js";
import { profiles } from "../policy/attempts.js";

/** Every total in which a member counts, in memory or as a number of members. */
const names = [
  ...(["pending", "allocated", "placeholder", "user", "queuePending", "queueAllocated"] as const),
  ...(["n1", "n2", "allocations", "placeholders"] as const),
];

type Totals = Readonly<Record<(typeof names)[number], number>>;

function totalsOf({ partitions }: SchedulerState): Totals {
  const [partition] = partitions;
  const app = partition?.applications.get("x");
  const leaf = partition?.queues.get("root.p.a");
  // Whatever happens below happens at each level.
  for (const path of ["root", "root.p"]) {
    const { allocated, pending } = partition?.queues.get(path) ?? {};
    expect({ allocated, pending }).toEqual({ allocated: leaf?.allocated, pending: leaf?.pending });
  }
  return {
    pending: app?.pending["m"] ?? 0,
    allocated: app?.allocated["m"] ?? 0,
    placeholder: app?.allocatedPlaceholder["m"] ?? 0,
    user: partition?.users.get(usageKey("u", "root.p"))?.allocated["m"] ?? 0,
    queuePending: leaf?.pending["m"] ?? 0,
    queueAllocated: leaf?.allocated["m"] ?? 0,
    n1: partition?.nodes.get("n1")?.allocated["m"] ?? 0,
    n2: partition?.nodes.get("n2")?.allocated["m"] ?? 0,
    allocations: partition?.allocationCount ?? 0,
    placeholders: partition?.placeholderCount ?? 0,
  };
}

/** What happens before, what is looked at, and by how much that moves which totals. */
interface Row {
  readonly before: readonly (readonly Request[])[];
  readonly event: readonly Request[];
  readonly moves: Partial<Totals>;
}

const tg = { taskGroupName: "tg" };
const change = (nodeID: string, action: NodeAction) => aNode(nodeID, "", { action });
/** Nothing is placed until the node is schedulable again. */
const unplaced: readonly Request[] = [change("n1", "DRAIN_NODE")];
const placing: readonly Request[] = [change("n1", "DRAIN_TO_SCHEDULABLE")];
const real = [anAsk("x", "r", "m=3")];
const placeholder = [aPlaceholder("x", "ph", "m=5", "tg")];
const member = [anAsk("x", "r", "m=3", tg)];
const replaced = [aRelease("x", "ph", "PLACEHOLDER_REPLACED")];

const rows: Readonly<Record<string, Row>> = {
  "an ask": { before: [unplaced], event: real, moves: { pending: 3, queuePending: 3 } },
  "a pending ask is withdrawn": {
    before: [unplaced, real],
    event: [anAskRelease("x", "r")],
    moves: { pending: -3, queuePending: -3 },
  },
  "a pending ask grows": {
    before: [unplaced, real],
    event: [anAsk("x", "r", "m=4")],
    moves: { pending: 1, queuePending: 1 },
  },
  "a real ask is placed": {
    before: [unplaced, real],
    event: placing,
    moves: {
      ...{ pending: -3, queuePending: -3, allocated: 3, user: 3, queueAllocated: 3 },
      ...{ n1: 3, allocations: 1 },
    },
  },
  "a placeholder is placed": {
    before: [unplaced, placeholder],
    event: placing,
    moves: {
      ...{ pending: -5, queuePending: -5, placeholder: 5, user: 5, queueAllocated: 5 },
      ...{ n1: 5, allocations: 1, placeholders: 1 },
    },
  },
  "an allocation shrinks": {
    before: [real],
    event: [anAsk("x", "r", "m=1")],
    moves: { allocated: -2, user: -2, queueAllocated: -2, n1: -2 },
  },
  "an allocation ends": {
    before: [real],
    event: [aRelease("x", "r")],
    moves: { allocated: -3, user: -3, queueAllocated: -3, n1: -3, allocations: -1 },
  },
  "a member comes, and a takeover of its placeholder starts, which frees nothing (C-80)": {
    before: [placeholder],
    event: member,
    moves: {},
  },
  "a takeover is confirmed": {
    before: [placeholder, member],
    event: replaced,
    moves: {
      ...{ allocated: 3, placeholder: -5, user: -2, queueAllocated: -2 },
      ...{ n1: -2, placeholders: -1 },
    },
  },
  "a takeover is undone, as its member outgrows the placeholder": {
    before: [placeholder, member],
    event: [...unplaced, anAsk("x", "r", "m=6", tg)],
    moves: { pending: 6, queuePending: 6 },
  },
  "a placeholder ends at its time-out": {
    before: [placeholder],
    event: [aRelease("x", "ph", "TIMEOUT")],
    moves: {
      ...{ placeholder: -5, user: -5, queueAllocated: -5, n1: -5 },
      ...{ allocations: -1, placeholders: -1 },
    },
  },
  "an allocation is reported": {
    before: [],
    event: [anAllocation("x", "r", "m=3", "n2")],
    moves: { allocated: 3, user: 3, queueAllocated: 3, n2: 3, allocations: 1 },
  },
  "a placeholder is reported": {
    before: [],
    event: [anAllocation("x", "ph", "m=5", "n2", { ...tg, placeholder: true })],
    moves: {
      ...{ placeholder: 5, user: 5, queueAllocated: 5, n2: 5 },
      ...{ allocations: 1, placeholders: 1 },
    },
  },
  "the shim has placed a pending ask": {
    before: [unplaced, real],
    event: [anAllocation("x", "r", "m=3", "n2")],
    moves: {
      ...{ pending: -3, queuePending: -3, allocated: 3, user: 3, queueAllocated: 3 },
      ...{ n2: 3, allocations: 1 },
    },
  },
  "a node is removed": {
    before: [real, placeholder],
    event: [change("n1", "DECOMISSION")],
    moves: {
      ...{ allocated: -3, placeholder: -5, user: -8, queueAllocated: -8, n1: -8 },
      ...{ allocations: -2, placeholders: -1 },
    },
  },
};

const other = change("n2", "DRAIN_TO_SCHEDULABLE");

/** Where a member may not stand with its placeholder, room is held for it on the other node. */
const elsewhere: Readonly<Record<string, Row>> = {
  "a takeover starts that leads to another node": {
    before: [placeholder, [other]],
    event: member,
    moves: { n2: 3 },
  },
  "that is confirmed": {
    before: [placeholder, [other, ...member]],
    event: replaced,
    moves: {
      ...{ allocated: 3, placeholder: -5, user: -2, queueAllocated: -2 },
      ...{ n1: -5, placeholders: -1 },
    },
  },
  "that is undone, as the other node goes": {
    before: [placeholder, [other, ...member]],
    event: [change("n2", "DECOMISSION")],
    moves: { pending: 3, queuePending: 3, n2: -3 },
  },
};

function movesOf({ before, event }: Row, profile: ProfileName, host: HostCallbacks = {}) {
  const config = aConfig("root.p.a");
  // The second node only takes what is brought there.
  const start: Request[] = [
    ...[aNode("n1", "m=20"), aNode("n2", "m=20", { action: "CREATE_DRAIN" })],
    anApplication("x", { queueName: "root.p.a" }),
  ];
  let state = createState({ config, profile });
  for (const requests of [start, ...before]) state = advance(state, { requests }, 0, host).state;
  const old = totalsOf(state);
  const now = totalsOf(advance(state, { requests: event }, 0, host).state);
  const moves = names.map((name) => [name, now[name] - old[name]] as const);
  return Object.fromEntries(moves.filter(([, moved]) => moved !== 0));
}

describe.each(profiles)("%s: C-226 each change updates only its own totals", (profile) => {
  test.each(Object.entries(rows))("C-226 %s", (_, row) => {
    expect(movesOf(row, profile)).toEqual(row.moves);
  });
});

test.each(Object.entries(elsewhere))("C-226, C-78 %s", (_, row) => {
  const predicate: HostCallbacks["predicate"] = (ask, node) =>
    ask.key !== "r" || node.id === "n2" || "not with its placeholder";
  expect(movesOf(row, "modern", { predicate })).toEqual(row.moves);
});
