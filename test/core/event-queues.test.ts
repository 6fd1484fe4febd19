import { describe, expect, test } from "vitest";
import { decodeConfig } from "../../src/protocol/config/index.js";
import { aConfig, aNode, anApplication, anAsk } from "../../src/testing/index.js";
import { filesOf, partitionOf, reload, treeOf } from "../support/reload.js";
import { Watched } from "../support/watched.js";
import { profiles } from "./policy/attempts.js";

describe.each(profiles)("%s: queue, user and group events", (profile) => {
  const under = (text: string) => {
    const decoded = decodeConfig(text);
    if (!decoded.ok) throw new Error(JSON.stringify(decoded.issues));
    return new Watched({ config: decoded.config, profile });
  };
  /** What a reload from one tree to another tells. */
  const between = (before: string, after: string) =>
    under(treeOf(before)).hear(1, reload(treeOf(after)));

  test("C-230 for additions, changes and removals in a reload", () => {
    expect(between("{name: a}", "{name: a}, {name: p, queues: [{name: x}]}")).toEqual([
      "queue root.p add DETAILS_NONE",
      "queue root.p.x add DETAILS_NONE",
    ]);
    expect(between("{name: a}", "{name: a, queues: [{name: x}]}")).toEqual([
      "queue root.a set QUEUE_TYPE leaf queue: false",
      "queue root.a.x add DETAILS_NONE",
    ]);
    expect(between("{name: a, queues: [{name: x}]}", "{name: a}")).toEqual([
      "queue root.a.x remove DETAILS_NONE",
      "queue root.a set QUEUE_TYPE leaf queue: true",
    ]);
    const bounds = (max: number, promise: number) =>
      `{name: a, resources: {max: {m: ${max}}, guaranteed: {m: ${promise}}}}`;
    expect(between("{name: a}", bounds(5, 2))).toEqual([
      "queue root.a set QUEUE_MAX [m=5]",
      "queue root.a set QUEUE_GUARANTEED [m=2]",
    ]);
    expect(between(bounds(5, 2), bounds(5, 3))).toEqual([
      "queue root.a set QUEUE_GUARANTEED [m=3]",
    ]);
    expect(between(bounds(5, 2), "{name: a}")).toEqual([
      "queue root.a set QUEUE_MAX",
      "queue root.a set QUEUE_GUARANTEED",
    ]);
    expect(between(bounds(5, 2), bounds(5, 2))).toEqual([]);
  });

  test("C-230 of a queue that is not configured any more: when it is gone", () => {
    const cluster = under(treeOf("{name: a}, {name: b}"));
    expect(cluster.hear(1, reload(treeOf("{name: a}")))).toEqual([]);
    expect(cluster.hear(10_000)).toEqual(["queue root.b remove DETAILS_NONE"]);
  });

  test("C-230 of queues that an application makes, with the bounds that it asks for", () => {
    const rules = "placementrules: [{name: provided, create: true}]";
    const cluster = under(treeOf("{name: a}", rules));
    const tags = { "namespace.resourcequota": '{"resources":{"m":{"value":5}}}' };
    expect(cluster.hear(1, anApplication("x", { queueName: "root.p.x", tags }))).toEqual([
      "application x add APP_NEW",
      "queue root.p add QUEUE_DYNAMIC",
      "queue root.p.x add QUEUE_DYNAMIC",
      "queue root.p.x set QUEUE_MAX [m=5]",
      "queue root.p.x add QUEUE_APP x",
    ]);
    cluster.hear(2, { kind: "removeApplication", applicationID: "x" });
    expect(cluster.hear(10_000)).toEqual([
      "queue root.p.x remove QUEUE_DYNAMIC",
      "queue root.p remove QUEUE_DYNAMIC",
    ]);
  });

  test("C-230 of limits that are set, changed and taken away", () => {
    const limited = (who: string, m: number) =>
      `{name: a, limits: [{limit: l, ${who}, maxresources: {m: ${m}}}]}`;
    expect(between("{name: a}", limited("users: [ann, bob]", 4))).toEqual([
      "user ann set UG_USER_LIMIT root.a [m=4]",
      "user bob set UG_USER_LIMIT root.a [m=4]",
    ]);
    expect(between(limited("users: [ann, bob]", 4), limited("users: [bob]", 5))).toEqual([
      "user ann remove UG_USER_LIMIT root.a",
      "user bob set UG_USER_LIMIT root.a [m=5]",
    ]);
    expect(between(limited("groups: [dev]", 4), "{name: a}")).toEqual([
      "group dev remove UG_GROUP_LIMIT root.a",
    ]);
    expect(
      between("{name: a}", `{name: a}, ${limited("groups: [dev]", 4).replace("a,", "b,")}`),
    ).toEqual(["queue root.b add DETAILS_NONE", "group dev set UG_GROUP_LIMIT root.b [m=4]"]);
  });

  test("Q-201, C-230 of an application that is charged to another group, with all it holds", () => {
    const forGroup = (name: string) =>
      treeOf(`{name: a, limits: [{limit: l, groups: [${name}], maxresources: {m: 9}}]}`);
    const cluster = under(forGroup("dev"));
    const ugi = { user: "ann", groups: ["dev", "ops"] };
    cluster.hear(1, aNode("n1", "m=4"), anApplication("x", { ugi }), anAsk("x", "k", "m=2"));
    expect(cluster.hear(2, reload(forGroup("ops"))).slice(2)).toEqual([
      "group dev remove UG_APP_LINK x",
      "group dev remove UG_GROUP_RESOURCE root.a [m=2]",
      "group dev remove UG_GROUP_RESOURCE root [m=2]",
      "group ops set UG_APP_LINK x",
      "group ops add UG_GROUP_RESOURCE root.a [m=2]",
      "group ops add UG_GROUP_RESOURCE root [m=2]",
    ]);
    const end = cluster.hear(3, { kind: "removeApplication", applicationID: "x" });
    expect(end).toContain("group ops remove UG_APP_LINK x");
  });

  test("C-230 for an added or removed partition and its contents", () => {
    const [main, lab] = [partitionOf("default", "{name: a}"), partitionOf("lab", "{name: b}")];
    const cluster = under(filesOf(main));
    expect(cluster.hear(1, reload(filesOf(main, lab)))).toEqual([
      "queue root add DETAILS_NONE",
      "queue root.b add DETAILS_NONE",
    ]);
    const there = { partitionName: "lab" };
    const app = anApplication("x", { queueName: "root.b", ...there });
    cluster.hear(2, aNode("n1", "m=4", there), app);
    const told = cluster.hear(3, reload(filesOf(main)));
    expect(told.filter((line) => !line.startsWith("application x set"))).toEqual([
      "application x remove DETAILS_NONE",
      "queue root.b remove QUEUE_APP x",
      "node n1 set NODE_SCHEDULABLE schedulable: false",
      "queue root set QUEUE_MAX",
      "node n1 remove NODE_DECOMISSION Node removed from the scheduler",
      "queue root.b remove DETAILS_NONE",
      "queue root remove DETAILS_NONE",
    ]);
  });

  test("C-215 for quota preemption and its victims", () => {
    const file = (max: string) =>
      treeOf(
        `{name: a, properties: {quota.preemption.delay: 5s}, resources: {max: {${max}}}}`,
        "preemption: {quotapreemptionenabled: true}",
      );
    const cluster = under(file("m: 9"));
    const preemptionPolicy = { allowPreemptSelf: true, allowPreemptOther: false };
    const asks = ["k1", "k2"].map((key) => anAsk("x", key, "m=2", { preemptionPolicy }));
    cluster.hear(0, aNode("n1", "m=9"), anApplication("x"), ...asks);
    cluster.hear(1000, reload(file("m: 2")));
    const [victim, summary, ...more] = cluster.hear(6000);
    expect(victim).toMatch(/^request k[12] none DETAILS_NONE x \[m=2\] Preempted by /);
    expect(victim).toMatch(/ Quota change enforcement process in root.a$/);
    expect(summary).toBe(
      "queue root.a set QUEUE_PREEMPTION [m=2] Quota Preemption results summary: " +
        "preemptable resources: m=2, claimed resources: m=2, " +
        "selected victims: 1, preempted victims: 1",
    );
    expect(more).toEqual([]);
  });
});

test("C-230 a rejected configuration emits no events", () => {
  const cluster = new Watched({ config: aConfig() });
  expect(cluster.hear(1, reload("partitions: 5"))).toEqual([]);
});
