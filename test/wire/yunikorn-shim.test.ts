import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { createScheduler, jobRequests } from "../../src/host/index.js";
import {
  advance,
  availableOn,
  checkInvariants,
  createState,
  type HostCallbacks,
  listAllocations,
  type Request,
} from "../../src/index.js";
import { configureRequest } from "../../src/protocol/config/index.js";
import {
  decodeTrace,
  encodeHeader,
  encodeLine,
  restore,
  snapshot,
} from "../../src/protocol/index.js";
import { checkStep } from "../../src/query/check-step.js";
import { hash } from "../../src/query/hash.js";
import { sqliteStore } from "../../src/sqlite/index.js";
import {
  aConfig,
  aGang,
  aNode,
  anApplication,
  anAsk,
  aPlaceholder,
  aRelease,
  missingConfirmations,
} from "../../src/testing/index.js";
import { decodeRequests, encodeRequests } from "../../src/wire/index.js";
import { Folder } from "../support/folder.js";
import { checkProperty, sampled } from "../support/tiers.js";

const profiles = ["classic", "modern", "batch"] as const;
const folder = new Folder();
const failed = (key: string) => aRelease("a", key, "SCHEDULING_FAILED_ON_RM");
const drain: Request = { kind: "node", nodeID: "n", action: "DRAIN_NODE" };
const task = [aNode("n", "gpu=2"), anApplication("a"), anAsk("a", "k", "gpu=2")];
const placeholders = ["p0", "p1"].map((key) => aPlaceholder("a", key, "gpu=1", "w"));
const gang = [aNode("n", "gpu=2"), aGang("a", "gpu=2"), ...placeholders];
const declared = [
  aNode("n", "gpu=2"),
  ...jobRequests({ id: "a", queue: "root.a", members: 2, each: { gpu: 1 } }),
];
const real = (key: string) => anAsk("a", key, "gpu=1", { taskGroupName: "w" });

/** Checks each call, and that it gives the same state after a snapshot. */
function open(profile: (typeof profiles)[number], first: Request[], host: HostCallbacks = {}) {
  let state = createState({ config: aConfig(), profile });
  const send = (requests: readonly Request[], afterMs = 0) => {
    const [now, restored] = [state.now + afterMs, restore(snapshot(state))];
    const next = advance(state, { requests }, now, host);
    expect([
      ...checkInvariants(next.state),
      ...checkStep(state, next.response, next.state),
    ]).toEqual([]);
    expect(restored.ok && hash(advance(restored.state, { requests }, now, host).state)).toBe(
      hash(next.state),
    );
    state = next.state;
    return next.response;
  };
  send(first);
  return {
    send,
    confirm: () => send(missingConfirmations(state)),
    placed: () => listAllocations(state),
  };
}

describe.each(profiles)("a failed binding in %s", (profile) => {
  test.each(["k", ""])("leaves the ask pending, without an effect (key %j)", (key) => {
    const { send, placed } = open(profile, task);
    const [before] = placed();
    const response = send([drain, failed(key), failed(key)]);
    expect([response.effects, response.warnings, placed()]).toEqual([[], undefined, []]);
    const [after] = send([aNode("m", "gpu=2")], 100_000).newAllocations;
    expect(after).toMatchObject({ allocationKey: "k", nodeID: "m" });
    expect(after?.arrival).not.toBe(before?.arrival);
  });

  test("of a placeholder still lets the gang start", () => {
    const { send, confirm } = open(profile, gang);
    expect(send([failed("p0")]).newAllocations).toMatchObject([{ allocationKey: "p0" }]);
    send([real("r0"), real("r1")]);
    expect(confirm().newAllocations).toHaveLength(2);
    expect(send([failed("r0")]).newAllocations).toMatchObject([{ allocationKey: "r0" }]);
  });

  test("confirms a release that was requested meanwhile", () => {
    const { send } = open(profile, gang);
    const [replaced] = send([real("r0")]).releasedAllocations;
    expect(send([failed(replaced?.allocationKey ?? "")]).newAllocations).toMatchObject([
      { allocationKey: "r0" },
    ]);
  });

  test("keeps the invariants at any point of a gang's life", sampled, async () => {
    const step = fc.constantFrom<Request | number>(
      ...["p0", "p1", "r0", "r1", "0", "1", ""].map(failed),
      ...placeholders,
      real("r0"),
      real("r1"),
      aRelease("a", "r0"),
      drain,
      aNode("m", "gpu=1"),
      0,
      31_000,
      900_000,
    );
    const steps = fc.array(step, { maxLength: 14, size: "max" });
    await checkProperty(
      fc.property(fc.constantFrom(gang, declared), steps, (first, all) => {
        const { send, confirm } = open(profile, first);
        for (const one of all) {
          if (one === 0) confirm();
          else if (typeof one === "number") send([], one);
          else send([one]);
        }
      }),
      { numRuns: 60 },
    );
  });
});

test("a gang whose unbound member finds no other node is released after its grace period", () => {
  const { send } = open("batch", declared);
  send([drain, failed("0")]);
  expect(send([], 3_600_000).releasedAllocations).toMatchObject([{ allocationKey: "1" }]);
});

test.each([
  ["batch", {}, "a"],
  ["batch", { replacementExpected: false }, "b"],
  ["modern", {}, "b"],
  ["modern", { replacementExpected: true }, "a"],
  ["classic", { replacementExpected: true }, "a"],
] as const)(
  "in %s, a failed binding with %j leaves its capacity to %s",
  (profile, fields, applicationID) => {
    const { send } = open(profile, declared);
    send([anApplication("b"), anAsk("b", "k", "gpu=1", { priority: 9 })]);
    expect(send([{ ...failed("0"), ...fields }]).newAllocations).toMatchObject([{ applicationID }]);
  },
);

test("a member whose binding keeps failing loses its held place", () => {
  const { send } = open("batch", declared);
  send([anApplication("b"), anAsk("b", "k", "gpu=1", { priority: 9 })]);
  const starts = Array.from({ length: 6 }, () => send([failed("0")]).newAllocations).flat();
  expect(starts.map(({ applicationID }) => applicationID).join("")).toBe("aaaaab");
});

test.each([5, "SCHEDULING_FAILED_ON_RM"])("the wire carries the type %s", (terminationType) => {
  const allocationsToRelease = [{ applicationID: "a", allocationKey: "k", terminationType }];
  const message = { releases: { allocationsToRelease } };
  expect(decodeRequests({ call: "allocation", message })).toMatchObject({
    requests: [failed("k")],
  });
  expect(JSON.stringify(encodeRequests([failed("k")], "rm"))).toContain(
    '"terminationType":"SCHEDULING_FAILED_ON_RM"',
  );
});

test("a failed binding is read back from a trace and from a store", () => {
  const line = { at: 0, requests: [failed("k")] };
  const trace =
    encodeHeader({ format: 1, config: aConfig(), profile: "modern" }) + encodeLine(line);
  expect(decodeTrace(trace)).toMatchObject({ ok: true, lines: [line] });

  const queues = { partitions: [{ queues: [{ name: "a", submitacl: "*" }] }] };
  const start = () =>
    createScheduler({
      queues,
      clock: { now: () => 0 },
      store: sqliteStore(`${folder.path}/state.db`),
    });
  const first = start();
  for (const requests of [task, [failed("k")], [drain, failed("k")]]) first.submit(requests);
  first.stop();
  const second = start();
  second.submit([aNode("m", "gpu=2")]);
  expect(listAllocations(second.state)).toMatchObject([{ allocationKey: "k", nodeID: "m" }]);
  second.stop();
});

test("Q-23 a namespace quota applies although Go has omitted a zero", () => {
  const queues =
    'partitions: [{ placementrules: [{ name: provided, create: true }], queues: [{ name: root, submitacl: "*" }] }]';
  const tags = { "namespace.resourcequota": '{"resources":{"tpu":{},"gpu":{"value":4}}}' };
  const asks = ["x", "y", "z"].map((key) => anAsk("a", key, "gpu=2"));
  const app = anApplication("a", { queueName: "root.team", tags });
  const { placed } = open("modern", [
    configureRequest(queues),
    aNode("n", "gpu=8 tpu=1"),
    app,
    ...asks,
    anAsk("a", "t", "tpu=1"),
  ]);
  expect(placed().map(({ allocationKey }) => allocationKey)).toEqual(["x", "y"]);
});

describe.each(profiles)("C-191 a required-node ask in %s", (profile) => {
  const tags = { "yunikorn.apache.org/requiredNode": "n" };
  const daemon = [anApplication("d"), anAsk("d", "d", "gpu=1", { tags })];
  const testsCapacity: HostCallbacks = {
    predicate: (_, node, allocate) => !allocate || (availableOn(node).gpu ?? 0) > 0 || "full",
  };
  const refuses: HostCallbacks = { predicate: (ask) => ask.resources.gpu === 2 || "tainted" };

  test.each([
    ["preempts although the predicate tests capacity", testsCapacity, "d"],
    ["evicts nothing on a node that the predicate always refuses", refuses, "k"],
  ])("%s", (_, host, allocationKey) => {
    const { send, confirm, placed } = open(profile, task, host);
    send(daemon);
    send([], 600_000);
    confirm();
    expect(placed()).toMatchObject([{ allocationKey }]);
  });
});
