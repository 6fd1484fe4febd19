import { describe, expect, test } from "vitest";
import { whatIf } from "../../src/query/what-if.js";
import {
  aConfig,
  aGang,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  anAskRelease,
  aPlaceholder,
  aRelease,
} from "../../src/testing/index.js";
import { Watched } from "../support/watched.js";
import { profiles } from "./policy/attempts.js";

const onN1 = { tags: { "yunikorn.apache.org/requiredNode": "n1" } };

/** What is told of asks, of those that have to go, and of applications that may not run. */
const newsIn = (lines: readonly string[]) => lines.filter((line) => line.includes(" none "));

const ofAsk = (key: string, size: string, text: string) =>
  `request ${key} none DETAILS_NONE x [${size}] Request '${key}' ${text}`;

describe.each(profiles)("%s: events of pending asks", (profile) => {
  const start = (...queues: readonly string[]) =>
    new Watched({ config: aConfig(...queues), profile });

  test("C-35, C-232 a full queue emits one blocked and one unblocked event", () => {
    const cluster = start("root.a max m=3");
    const never = anAsk("x", "k1", "m=2");
    expect(newsIn(cluster.hear(0, aNode("n1", "m=9"), anApplication("x"), never))).toEqual([]);
    const held = "does not fit in queue 'root.a' (requested m=2, available m=1)";
    expect(newsIn(cluster.hear(1, anAsk("x", "k2", "m=2")))).toEqual([ofAsk("k2", "m=2", held)]);
    for (let now = 2; now < 102; now++) expect(cluster.hear(now)).toEqual([]);
    const free = cluster.hear(102, aRelease("x", "k1"));
    const told = ofAsk("k2", "m=2", "has become schedulable in queue 'root.a'");
    expect(newsIn(free)).toEqual([told]);
    expect(free.indexOf(told)).toBeLessThan(free.indexOf("node n1 add NODE_ALLOC k2 [m=2]"));
  });

  test("C-33, C-232 a user limit emits one blocked and one unblocked event", () => {
    const cluster = start("root.a limit users=u m=3");
    const asks = [anAsk("x", "k1", "m=2"), anAsk("x", "k2", "m=2")];
    const held = "exceeds the available user quota (requested m=2, available m=1)";
    expect(newsIn(cluster.hear(0, aNode("n1", "m=9"), anApplication("x"), ...asks))).toEqual([
      ofAsk("k2", "m=2", held),
    ]);
    expect(cluster.hear(1)).toEqual([]);
    expect(newsIn(cluster.hear(2, aRelease("x", "k1")))).toEqual([
      ofAsk("k2", "m=2", "fits in the available user quota"),
    ]);
  });

  test("C-35 it fits its queue again, but no node", () => {
    const cluster = start("root.a max m=3");
    const asks = [anAsk("x", "k1", "m=2"), anAsk("x", "k2", "m=2")];
    cluster.hear(0, aNode("n1", "m=2"), aNode("n2", "m=1"), anApplication("x"), ...asks);
    cluster.hear(1, aNode("n1", "", { action: "DRAIN_NODE" }));
    expect(newsIn(cluster.hear(2, aRelease("x", "k1")))).toEqual([
      ofAsk("k2", "m=2", "has become schedulable in queue 'root.a'"),
    ]);
  });

  test("C-232 only the first of equivalent asks is reported, then the next", () => {
    const cluster = start("root.a max m=2");
    const asks = ["k1", "k2", "k3"].map((key) => anAsk("x", key, "m=2"));
    const held = "does not fit in queue 'root.a' (requested m=2, available m=0)";
    const first = cluster.hear(0, aNode("n1", "m=9"), anApplication("x"), ...asks);
    expect(newsIn(first)).toEqual([ofAsk("k2", "m=2", held)]);
    expect(newsIn(cluster.hear(1, anAskRelease("x", "k2")))).toEqual([ofAsk("k3", "m=2", held)]);
  });

  test.each([
    ["the cluster", "root.p.a", 8, "does not fit in queue 'root.p.a'", "become schedulable"],
    ["a queue", "root.p max m=8", 12, "does not fit in queue 'root.p.a'", "become schedulable"],
    ["a user", "root limit users=u m=8", 12, "exceeds the available user quota", "fits in"],
    ["places", "root limit users=u apps=1", 12, "APP_CANNOTRUN_QUOTA", "APP_RUNNABLE_QUOTA"],
  ])("C-232 a sibling uses and frees shared headroom: %s", (...row) => {
    const [, shared, capacity, held, free] = row;
    const cluster = start(shared, "root.p.a", "root.p.b");
    const nodes = Array.from({ length: capacity / 4 }, (_, i) => aNode(`n${i}`, "m=4"));
    const large = [anApplication("x", { queueName: "root.p.a" }), anAsk("x", "large", "m=5")];
    // No node has that much, so it waits whatever else there is.
    expect(newsIn(cluster.hear(0, ...nodes, ...large))).toEqual([]);
    const other = [anApplication("y", { queueName: "root.p.b" }), anAsk("y", "k", "m=4")];
    expect(newsIn(cluster.hear(1, ...other))).toEqual([expect.stringContaining(held)]);
    expect(newsIn(cluster.hear(2))).toEqual([]);
    const end = { kind: "removeApplication", applicationID: "y" } as const;
    expect(newsIn(cluster.hear(3, end))).toEqual([expect.stringContaining(free)]);
  });

  test.each([
    ["root.a max m=9 limit users=u apps=1 m=9", "QUOTA"],
    ["root.b", "QUEUE"],
  ])("C-23 no more applications may run: %s", (queue, word) => {
    const config = aConfig(queue, "root.a");
    const [partition] = config.partitions;
    const queues = (partition?.root.queues ?? []).map((one) =>
      word === "QUEUE" && one.name === "a" ? { ...one, maxApplications: 1 } : one,
    );
    const root = { name: "root", parent: true, submitAcl: "*", queues };
    const bounded = { partitions: [{ name: "default", root }] };
    const cluster = new Watched({ config: bounded, profile });
    const apps = ["x", "y"].flatMap((id) => [anApplication(id), anAsk(id, `${id}-1`, "m=1")]);
    expect(newsIn(cluster.hear(0, aNode("n1", "m=9"), ...apps))).toEqual([
      `application y none APP_CANNOTRUN_${word}`,
    ]);
    expect(cluster.hear(1)).toEqual([]);
    const gone = { kind: "removeApplication", applicationID: "x" } as const;
    expect(newsIn(cluster.hear(2, gone))).toEqual([`application y none APP_RUNNABLE_${word}`]);
  });

  test("C-232 a query between two calls does not change their events", () => {
    const cluster = start("root.a", "root.b");
    const nodes = [aNode("n1", "m=4"), aNode("n2", "m=4")];
    cluster.hear(0, ...nodes, anApplication("x"), anAsk("x", "large", "m=5"));
    const other = [anApplication("y", { queueName: "root.b" }), anAsk("y", "k", "m=4")];
    expect(whatIf(cluster.state, { requests: other }).placed).toHaveLength(1);
    expect(newsIn(cluster.hear(1))).toEqual([]);
    const held = "does not fit in queue 'root.a' (requested m=5, available m=4)";
    expect(newsIn(cluster.hear(2, ...other))).toEqual([ofAsk("large", "m=5", held)]);
  });

  test("C-56 the host refuses it everywhere: why, how often, and again after 15 s", () => {
    const why = (id: string) => (id === "n2" ? "wrong zone" : "no ssd");
    const host = { predicate: (_: unknown, { id }: { id: string }) => why(id) };
    const cluster = new Watched({ config: aConfig(), profile }, host);
    const nodes = ["n1", "n2", "n3"].map((id) => aNode(id, "m=4"));
    const reasons = "no ssd (2x); wrong zone (1x); ";
    const text = `request k none DETAILS_NONE x [m=1] Unschedulable request 'k': ${reasons}`;
    expect(newsIn(cluster.hear(0, ...nodes, anApplication("x"), anAsk("x", "k", "m=1")))).toEqual([
      text,
    ]);
    expect(newsIn(cluster.hear(14_999))).toEqual([]);
    expect(newsIn(cluster.hear(15_000))).toEqual([text]);
    expect(newsIn(cluster.hear(15_001))).toEqual([]);
  });

  test("C-195 its required node has too few victims", () => {
    const cluster = start();
    const urgent = anAllocation("x", "old", "m=4", "n1", { priority: 9 });
    cluster.hear(0, aNode("n1", "m=4"), aNode("n2", "m=4"), anApplication("x"), urgent);
    const text = "Unschedulable request 'k' with required node 'n1', no preemption victim found";
    const told = `request k none DETAILS_NONE x [m=2] ${text}`;
    expect(newsIn(cluster.hear(1, anAsk("x", "k", "m=2", onN1)))).toEqual([told]);
    expect(newsIn(cluster.hear(2))).toEqual([]);
  });

  test("C-196 required-node victims and their preemptor", () => {
    const cluster = start();
    cluster.hear(0, aNode("n1", "m=4"), anApplication("x"), anAllocation("x", "old", "m=4", "n1"));
    expect(newsIn(cluster.hear(1, anAsk("x", "k", "m=2", onN1)))).toEqual([
      "request old none DETAILS_NONE x [m=4] Preempted by k from application x in root.a",
    ]);
  });

  test("C-184 the victims of a reclaimed guarantee", () => {
    const cluster = start("root.a", "root.b guaranteed m=4 patience=1s");
    const [offered, taker] = [
      { allowPreemptSelf: true, allowPreemptOther: false },
      { allowPreemptSelf: false, allowPreemptOther: true },
    ];
    const old = anAsk("x", "old", "m=4", { preemptionPolicy: offered });
    cluster.hear(0, aNode("n1", "m=4"), anApplication("x"), old);
    cluster.hear(1, anApplication("y", { queueName: "root.b" }));
    cluster.hear(2, anAsk("y", "k", "m=2", { preemptionPolicy: taker }));
    expect(newsIn(cluster.hear(60_000))).toContain(
      "request old none DETAILS_NONE x [m=4] Preempted by k from application y in root.b",
    );
  });

  test("C-77 a placeholder that is too small for its member", () => {
    const cluster = start();
    const gang = [aGang("x", "m=2"), aPlaceholder("x", "ph", "m=2", "t")];
    cluster.hear(0, aNode("n1", "m=9"), ...gang);
    expect(newsIn(cluster.hear(1, anAsk("x", "r", "m=3", { taskGroupName: "t" })))).toEqual([
      "request ph none DETAILS_NONE x [m=3] Task group 't' in application 'x': " +
        "allocation resources 'm=3' are not matching placeholder 'm=2' allocation with ID 'ph'",
    ]);
  });
});
