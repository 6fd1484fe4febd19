import { describe, expect, test } from "vitest";
import { createScheduler, jobRequests } from "../../../../src/host/index.js";
import {
  advance,
  createState,
  listAllocations,
  type ProfileName,
  type Request,
} from "../../../../src/index.js";
import { decodeInput, restore, snapshot } from "../../../../src/protocol/index.js";
import { aNode, anAllocation, aRelease, MemoryStore } from "../../../../src/testing/index.js";

const queues = [{ name: "dev" }, { name: "prod", guaranteed: { gpu: 4 } }];
const config = {
  partitions: [{ name: "default", root: { name: "root", submitAcl: "*", queues } }],
};
const job = (id: string, more = {}) =>
  jobRequests({ id, queue: "root.dev", each: { gpu: 4 }, gang: false, ...more });
const [submission, ask] = job("a");
const n1 = aNode("n1", "gpu=8");
const onNode = (action) => ({ kind: "node", nodeID: "n1", action }) as const;
const releaseOf = (effect, more = {}) => ({
  terminationType: "STOPPED_BY_RM",
  ...effect,
  kind: "releaseAllocation",
  ...more,
});
const failureOf = (effect) => releaseOf(effect, { terminationType: "SCHEDULING_FAILED_ON_RM" });

/** Each call starts from a snapshot, which has to keep what identifies an attempt. */
function aCluster(profile: ProfileName = "batch") {
  let state = createState({ config, profile });
  const sendAfter = (ms: number, ...requests: Request[]) => {
    const next = advance(restore(snapshot(state)).state, { requests }, state.now + ms);
    state = next.state;
    return next.response;
  };
  const send = (...requests: Request[]) => sendAfter(0, ...requests);
  const running = () => listAllocations(state).map(({ applicationID }) => applicationID);
  return { send, sendAfter, running };
}

test("a repeated confirmation ends neither the new ask nor the restarted member", () => {
  const { send, sendAfter, running } = aCluster();
  const [sweep, ...asks] = job("sweep", { members: 2 });
  send(n1, sweep, ...asks);
  send(...job("serve", { queue: "root.prod" }));
  const request = releaseOf(sendAfter(30_000).releasedAllocations[0]);
  send(request, ...asks);
  expect(send(request).ignored).toEqual([{ request, code: "ALREADY_RELEASED" }]);
  send({ kind: "removeApplication", applicationID: "serve" });
  expect(send(request, ...job("third")).ignored).toEqual([{ request, code: "ALREADY_RELEASED" }]);
  expect(running()).toEqual(["sweep", "sweep"]);
});

test("only the release of its own member gives up a held place", () => {
  const { send, running } = aCluster();
  const [first] = send(aNode("n1", "gpu=4"), submission, ask).newAllocations;
  const [second] = send(releaseOf(first), ask).newAllocations;
  send(releaseOf(second, { replacementExpected: true }), ...job("b"));
  send(releaseOf(first, { replacementExpected: false }));
  expect(running()).toEqual([]);
  send(releaseOf(second, { replacementExpected: false }));
  expect(running()).toEqual(["b"]);
});

describe.each(["classic", "modern", "batch"] as const)("%s", (profile) => {
  test("the late exit of a member on a lost node ends its replacement only without `arrival`", () => {
    const { send, running } = aCluster(profile);
    const [first] = send(n1, submission, ask).newAllocations;
    send(onNode("DECOMMISSION"), ask, releaseOf(first), releaseOf(first, { kind: "releaseAsk" }));
    send(aNode("n2", "gpu=8"));
    send(releaseOf(first));
    expect(running()).toEqual(["a"]);
    send(aRelease("a", "0"));
    expect(running()).toEqual([]);
  });

  const kind = profile === "classic" ? "releaseAsk" : "releaseAllocation";
  test.each([
    ["an earlier member does not cancel", 0, ["a"]],
    ["its first failed start cancels", 1, []],
    ["its last failed start cancels", 2, []],
  ])("the effect of %s a requeued ask", (_, index, expected) => {
    const { send, running } = aCluster(profile);
    const starts = [...send(n1, submission, ask).newAllocations];
    starts.push(...send(releaseOf(starts[0]), ask).newAllocations);
    starts.push(...send(failureOf(starts[1])).newAllocations);
    send(onNode("DRAIN_NODE"), failureOf(starts[2]));
    send(releaseOf(starts[index], { kind }), onNode("DRAIN_TO_SCHEDULABLE"));
    expect(running()).toEqual(expected);
  });

  const report = anAllocation("a", "0", "gpu=4", "n1");
  const old = { applicationID: "a", allocationKey: "0", arrival: 900 };
  test.each([[[report]], [[ask, report]]])(
    "an effect from before a recovery frees the reported member: %#",
    (requests) => {
      const { send, running } = aCluster(profile);
      send(n1, submission, ...requests);
      send(releaseOf(old));
      expect(running()).toEqual([]);
    },
  );

  test("the failed start of a reported member counts once", () => {
    const { send } = aCluster(profile);
    send(n1, submission, report);
    expect(send(failureOf(old)).newAllocations).toHaveLength(1);
    expect(send(failureOf(old)).effects).toEqual([]);
  });
});

test("an `arrival` that has become a string still frees the member, with a warning", () => {
  const { send, running } = aCluster();
  const [first] = send(n1, submission, ask).newAllocations;
  const { warnings } = send(releaseOf(first, { arrival: `${first.arrival}` }));
  expect(warnings?.[0].message).toContain("arrival must be a number");
  expect(running()).toEqual([]);
});

test("`decodeInput` keeps `arrival`", () => {
  const requests = ["releaseAsk", "releaseAllocation"].map((kind) => ({
    ...aRelease("a", "0"),
    kind,
    arrival: 3,
  }));
  expect(decodeInput({ requests })).toMatchObject({ ok: true, input: { requests } });
});

test("an ignored release stays ignored after a crash, even in a store that drops `changes`", () => {
  const store = new MemoryStore();
  const append = store.append.bind(store);
  store.append = ({ changes: _, ...call }, notes) => append(call, notes);
  const open = () => createScheduler({ store, clock: { now: () => 0 } });
  const scheduler = open();
  scheduler.submit([n1, submission, ask]);
  const release = releaseOf(listAllocations(scheduler.state)[0]);
  scheduler.submit([release, ask, release]);
  scheduler.submit([release]);
  expect(listAllocations(scheduler.state)).toHaveLength(1);
  expect(listAllocations(open().state)).toEqual(listAllocations(scheduler.state));
});
