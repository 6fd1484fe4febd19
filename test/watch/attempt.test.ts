import { expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import type { HostCallbacks } from "../../src/core/contract/host.js";
import { createState } from "../../src/core/create-state.js";
import { aConfig, aNode } from "../../src/testing/index.js";
import { type AskRecord, listApplications } from "../../src/watch/index.js";
import { obstacleCases, playCase, wants } from "../support/obstacle-cases.js";

/** Whether each case counts as attempted, and its log message. */
const tried: Readonly<Record<string, readonly string[]>> = {
  "no node has any capacity": [],
  "the cluster has less left than one ask of its gang": ["Not enough queue quota"],
  "its queue is full": ["Not enough queue quota"],
  "no node has room": [],
  "its members fit one by one, and not together": [],
  "it is above the max of its queue": ["Not enough queue quota"],
  "its gang would not fit the emptied cluster": [],
  "its gang can never start, and another one that is held came first": [],
};

test.each(Object.entries(obstacleCases))("C-241 %s", (name, played) => {
  const state = playCase(played);
  const ask = findAsk(listApplications(state));
  const { schedulingAttempted = false, allocationLog = [] } = ask;
  const ofUser = name === "its group has all that it may" ? ["Not enough user quota"] : [];
  expect([schedulingAttempted, allocationLog.map(({ message }) => message)]).toEqual([
    name in tried,
    tried[name] ?? ofUser,
  ]);
  for (const { lastOccurrence, count } of allocationLog) {
    expect([lastOccurrence, count]).toEqual([state.now * 1e6, 1]);
  }
});

test("C-241 the log contains the host's filter reasons", () => {
  const host: HostCallbacks = { predicate: (_, { id }) => (id === "n1" ? "a taint" : "too far") };
  const requests = [aNode("n1", "m=2"), aNode("n2", "m=2"), ...wants("x", "k", "m=1")];
  const { state } = advance(createState({ config: aConfig() }), { requests }, 0, host);
  const { schedulingAttempted, allocationLog } = findAsk(
    listApplications(state, {}, { callbacks: host }),
  );
  expect(schedulingAttempted).toBe(true);
  expect(allocationLog?.map(({ message }) => message).sort()).toEqual(["a taint", "too far"]);
});

test("C-241 a preemptor has triggeredPreemption", () => {
  const config = aConfig("root.a", "root.b guaranteed m=2");
  const start = createState({ config });
  const first = [aNode("n1", "m=2"), ...wants("x", "held", "m=2")];
  const policy = { allowPreemptSelf: true, allowPreemptOther: true };
  const [app, ask] = wants("y", "k", "m=2", { queueName: "root.b" });
  if (ask?.kind !== "ask" || app === undefined) throw new Error("an application and its ask");
  const second = [app, { ...ask, preemptionPolicy: policy }];
  const held = first.map((one) =>
    one.kind === "ask" ? { ...one, preemptionPolicy: policy } : one,
  );
  const calls = [held, second, []];
  const state = calls.reduce(
    (known, requests) => advance(known, { requests }, known.now + 60_000).state,
    start,
  );
  const [victim, winner] = listApplications(state);
  expect(victim?.allocations?.[0]).toMatchObject({ allocationKey: "held", preempted: true });
  expect(winner).toMatchObject({
    hasReserved: true,
    requests: [{ allocationKey: "k", triggeredPreemption: true, schedulingAttempted: true }],
  });
});

function findAsk(apps: ReturnType<typeof listApplications>): AskRecord {
  const ask = apps
    .flatMap(({ requests = [] }) => requests)
    .find(({ allocationKey }) => allocationKey === "k");
  if (ask === undefined) throw new Error("the ask k waits");
  return ask;
}
