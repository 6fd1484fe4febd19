import { advance } from "../../src/core/advance.js";
import type { Request } from "../../src/core/contract/input.js";
import { createState, type StartOptions } from "../../src/core/create-state.js";
import type { Obstacle } from "../../src/core/model/obstacle.js";
import type { SchedulerState } from "../../src/core/model/state.js";
import {
  aConfig,
  aGang,
  aNode,
  anApplication,
  anAsk,
  anAskRelease,
  aPlaceholder,
  aRelease,
  resources,
} from "../../src/testing/index.js";
import { configOf, removal } from "../core/flow/queue/world.js";

/** A small world in which the ask `k` waits, and what takes its obstacle away. */
export interface ObstacleCase {
  readonly options?: Partial<StartOptions>;
  /** One call a second. */
  readonly calls: readonly (readonly Request[])[];
  readonly obstacle: Obstacle;
  readonly remedy: readonly Request[];
}

const [tg, queueA] = [
  { taskGroupName: "tg" },
  { kind: "queue", path: "root.a", name: null } as const,
];
const fit: Partial<StartOptions> = { choices: { startGate: "fit" } };
const node = aNode("n1", "m=10");

/** An application that wants one member. */
export const wants = (id: string, key: string, size: string, more = {}): Request[] => [
  anApplication(id, more),
  anAsk(id, key, size),
];

/** A gang, and the placeholders that it asks for. */
const gang = (id: string, whole: string, ...asked: readonly (readonly [string, string])[]) => [
  aGang(id, whole),
  ...asked.map(([key, size]) => aPlaceholder(id, key, size, "tg")),
];

/** By what stands in the way. */
export const obstacleCases: Readonly<Record<string, ObstacleCase>> = {
  "no node has any capacity": {
    calls: [wants("x", "k", "m=1")],
    obstacle: { kind: "no-capacity" },
    remedy: [node],
  },
  "as many applications run in the queue as may": {
    options: {
      config: configOf(`{partitions: [{name: default, queues: [{name: root, submitacl: "*",
        queues: [{name: a, maxapplications: 1}]}]}]}`),
    },
    calls: [[node, ...wants("first", "f", "m=1")], wants("x", "k", "m=1")],
    obstacle: { kind: "applications-full", at: queueA, running: 1, max: 1 },
    remedy: [removal("first")],
  },
  "as many applications of the user run as may": {
    options: { config: aConfig("root.a limit users=u apps=1") },
    calls: [[node, ...wants("first", "f", "m=1")], wants("x", "k", "m=1")],
    obstacle: {
      kind: "applications-full",
      at: { kind: "user", path: "root.a", name: "u" },
      running: 1,
      max: 1,
    },
    remedy: [removal("first")],
  },
  "another application starts first": {
    options: { config: aConfig("root.a sort=stateaware") },
    calls: [[node, ...wants("first", "f", "m=1")], wants("x", "k", "m=1")],
    obstacle: { kind: "another-starts", path: "root.a" },
    remedy: [anAsk("first", "f-2", "m=1")],
  },
  "another gang is built first": {
    calls: [
      [aNode("n1", "m=3"), ...gang("first", "m=4", ["f-1", "m=2"], ["f-2", "m=2"])],
      gang("x", "m=1", ["k", "m=1"]),
    ],
    obstacle: { kind: "another-gang-builds", path: "root.a", missing: resources("m=2") },
    remedy: [anAskRelease("first", "f-2")],
  },
  "an earlier gang is held": {
    options: { config: aConfig("root.a max m=10") },
    calls: [
      [node, ...wants("other", "o", "m=5")],
      [...gang("first", "m=6", ["f", "m=6"]), ...gang("x", "m=1", ["k", "m=1"])],
    ],
    obstacle: { kind: "earlier-gang", applicationID: "first" },
    remedy: [removal("first")],
  },
  "not all of its gang is there": {
    options: fit,
    calls: [[node, ...gang("x", "m=4", ["k", "m=1"])]],
    obstacle: { kind: "gang-incomplete", missing: resources("m=3") },
    remedy: [aPlaceholder("x", "k-2", "m=3", "tg")],
  },
  "its gang has no room besides what others are owed": {
    options: { config: aConfig("root.a max m=10") },
    calls: [
      [node, ...gang("first", "m=6 c=1", ["f-1", "m=3"], ["f-2", "m=3 c=1"])],
      gang("x", "m=5", ["k", "m=5"]),
    ],
    obstacle: {
      kind: "start-gate",
      at: queueA,
      resource: "m",
      used: 3,
      owed: 3,
      max: 10,
      wanted: 5,
    },
    remedy: [anAskRelease("first", "f-2")],
  },
  "the cluster has less left than one ask of its gang": {
    calls: [[node, ...wants("other", "o", "m=6")], gang("x", "m=10", ["k", "m=5"], ["l", "m=5"])],
    obstacle: {
      kind: "account-full",
      at: { kind: "queue", path: "root", name: null },
      resource: "m",
      used: 6,
      max: 10,
      wanted: 5,
    },
    remedy: [aRelease("other", "o")],
  },
  "placeholders of its application come first": {
    calls: [
      [aNode("n1", "m=3"), ...gang("x", "m=4", ["p-1", "m=2"], ["p-2", "m=2"])],
      [anAsk("x", "k", "m=1")],
    ],
    obstacle: { kind: "placeholders-first", pending: 1 },
    remedy: [anAskRelease("x", "p-2")],
  },
  "a placeholder of its group is on its way out": {
    options: { profile: "modern" },
    calls: [
      [node, ...gang("x", "m=1", ["p", "m=1"])],
      [anAsk("x", "r", "m=1", tg), anAsk("x", "k", "m=1", tg)],
    ],
    obstacle: { kind: "confirmation", taskGroupName: "tg" },
    remedy: [aRelease("x", "p", "PLACEHOLDER_REPLACED")],
  },
  "its queue is full": {
    options: { config: aConfig("root.a max m=5") },
    calls: [[node, ...wants("other", "o", "m=3")], wants("x", "k", "m=4")],
    obstacle: { kind: "account-full", at: queueA, resource: "m", used: 3, max: 5, wanted: 4 },
    remedy: [aRelease("other", "o")],
  },
  "its group has all that it may": {
    options: { config: aConfig("root limit groups=dev m=5", "root.a") },
    calls: [
      [node, ...wants("other", "o", "m=3", { ugi: { user: "v", groups: ["dev"] } })],
      wants("x", "k", "m=4", { ugi: { user: "u", groups: ["dev"] } }),
    ],
    obstacle: {
      kind: "account-full",
      at: { kind: "group", path: "root", name: "dev" },
      resource: "m",
      used: 3,
      max: 5,
      wanted: 4,
    },
    remedy: [aRelease("other", "o")],
  },
  "no node has room": {
    calls: [
      [aNode("n1", "m=5 c=1"), aNode("n2", "m=5"), ...wants("other", "o", "m=3")],
      wants("x", "k", "m=5 c=1"),
    ],
    obstacle: {
      kind: "no-node",
      wanted: resources("m=5 c=1"),
      members: 1,
      emptyNodes: 1,
      mostFree: resources("m=5 c=1"),
    },
    remedy: [aNode("n3", "m=5 c=1")],
  },
  "its members fit one by one, and not together": {
    options: fit,
    calls: [
      [aNode("n1", "m=5"), aNode("n2", "m=4"), ...wants("other", "o", "m=1")],
      gang("x", "m=8", ["k", "m=3"], ["k-2", "m=3"], ["k-3", "m=2"]),
    ],
    obstacle: { kind: "gang-does-not-pack", members: 3 },
    remedy: [aRelease("other", "o")],
  },
  "it is above the max of its queue": {
    options: { config: aConfig("root.a max m=5") },
    calls: [[node, ...wants("x", "k", "m=6")]],
    obstacle: {
      kind: "never",
      because: { kind: "account-full", at: queueA, resource: "m", used: 0, max: 5, wanted: 6 },
    },
    remedy: [{ kind: "configure", config: aConfig("root.a max m=6") }],
  },
  "its gang is above the limit of its user": {
    options: { config: aConfig("root.a limit users=u m=5") },
    calls: [[node, ...gang("x", "m=6", ["k", "m=3"])]],
    obstacle: {
      kind: "never",
      because: {
        kind: "start-gate",
        at: { kind: "user", path: "root.a", name: "u" },
        resource: "m",
        used: 0,
        owed: 0,
        max: 5,
        wanted: 6,
      },
    },
    remedy: [{ kind: "configure", config: aConfig("root.a limit users=u m=6") }],
  },
  "its gang would not fit the emptied cluster": {
    options: fit,
    calls: [[aNode("n1", "m=3"), aNode("n2", "m=3"), ...gang("x", "m=4", ["k", "m=4"])]],
    obstacle: {
      kind: "never",
      because: {
        kind: "no-node",
        wanted: resources("m=4"),
        members: 1,
        emptyNodes: 0,
        mostFree: resources("m=3"),
      },
    },
    remedy: [aNode("n3", "m=4")],
  },
  "its gang can never start, and another one that is held came first": {
    options: fit,
    calls: [
      [node, aNode("n2", "m=5"), ...wants("other", "o", "m=5")],
      [...gang("first", "m=6", ["f", "m=6"]), ...gang("x", "m=12", ["k", "m=12"])],
    ],
    obstacle: {
      kind: "never",
      because: {
        kind: "no-node",
        wanted: resources("m=12"),
        members: 1,
        emptyNodes: 0,
        mostFree: resources("m=5"),
      },
    },
    remedy: [aNode("n3", "m=20")],
  },
};

/** The state in which the ask waits. */
export function playCase({
  options,
  calls,
}: Pick<ObstacleCase, "options" | "calls">): SchedulerState {
  return calls.reduce(
    (state, requests) => advance(state, { requests }, state.now + 1000).state,
    createState({ profile: "classic", config: aConfig(), ...options }),
  );
}
