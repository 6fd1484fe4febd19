import { describe, expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import { createState } from "../../src/core/create-state.js";
import {
  aConfig,
  aForeign,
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

test("C-231, C-234 events are opt-in, frozen and timestamped", () => {
  const state = createState({ config: aConfig() });
  const requests = [aNode("n1", "m=4")];
  expect(advance(state, { requests }, 7).events).toEqual([]);
  const { events } = advance(state, { requests, events: true }, 7);
  expect(events).toContainEqual({
    kind: "node",
    partitionName: "default",
    objectID: "n1",
    referenceID: "",
    message: "Node added to the scheduler",
    at: 7,
    change: "add",
    detail: "DETAILS_NONE",
    resources: { m: 4 },
  });
  expect(Object.isFrozen(events) && events.every(Object.isFrozen)).toBe(true);
});

describe.each(profiles)("%s: events", (profile) => {
  const running = profile === "classic" ? "APP_STARTING" : "APP_RUNNING";
  const start = (...queues: readonly string[]) =>
    new Watched({ config: aConfig(...queues), profile });
  /** Lines that begin with one of these. */
  const about = (lines: readonly string[], ...starts: readonly string[]) =>
    lines.filter((line) => starts.some((one) => line.startsWith(one)));

  test("C-106 of a node that comes", () => {
    const cluster = start();
    expect(cluster.hear(0, aNode("n1", "m=4"))).toEqual([
      "node n1 set NODE_SCHEDULABLE schedulable: true",
      "queue root set QUEUE_MAX [m=4]",
      "node n1 add DETAILS_NONE [m=4] Node added to the scheduler",
    ]);
    expect(cluster.hear(1, aNode("n1", "m=4"))).toEqual([]);
    expect(cluster.hear(1, aNode("n2", "", { action: "CREATE_DRAIN" }))).toEqual([
      "node n2 set NODE_SCHEDULABLE schedulable: false",
      "node n2 add DETAILS_NONE Node added to the scheduler",
    ]);
  });

  test("C-111 of a node that changes", () => {
    const cluster = start();
    cluster.hear(0, aNode("n1", "m=4"));
    expect(cluster.hear(1, aNode("n1", "m=6", { action: "UPDATE" }))).toEqual([
      "node n1 set NODE_CAPACITY [m=6]",
      "queue root set QUEUE_MAX [m=6]",
    ]);
    expect(cluster.hear(1, aNode("n1", "m=6", { action: "UPDATE" }))).toEqual([]);
    const drain = aNode("n1", "", { action: "DRAIN_NODE" });
    const goOn = aNode("n1", "", { action: "DRAIN_TO_SCHEDULABLE" });
    expect(cluster.hear(2, drain, drain, goOn)).toEqual([
      "node n1 set NODE_SCHEDULABLE schedulable: false",
      "node n1 set NODE_SCHEDULABLE schedulable: true",
    ]);
  });

  test("C-127, C-128 of a foreign allocation that is added, moved and removed", () => {
    const cluster = start();
    cluster.hear(0, aNode("n1", "m=4"), aNode("n2", "m=4"));
    expect(cluster.hear(1, aForeign("f", "m=1", "n1"))).toEqual(["node n1 add NODE_ALLOC f [m=1]"]);
    expect(cluster.hear(2, aForeign("f", "m=2", "n1"))).toEqual([]);
    expect(cluster.hear(3, aForeign("f", "m=2", "n2"))).toEqual([
      "node n1 remove NODE_ALLOC f [m=2]",
      "node n2 add NODE_ALLOC f [m=2]",
    ]);
    expect(cluster.hear(4, aRelease("", "f"))).toEqual(["node n2 remove NODE_ALLOC f [m=2]"]);
  });

  test("C-235 of an allocation: node, state, usage, allocation", () => {
    const cluster = start("root.a limit groups=u m=9");
    cluster.hear(0, aNode("n1", "m=4"));
    expect(cluster.hear(1, anApplication("x"))).toEqual([
      "application x add APP_NEW",
      "queue root.a add QUEUE_APP x",
    ]);
    expect(cluster.hear(2, anAsk("x", "k", "m=2"))).toEqual([
      "group u set UG_APP_LINK x",
      "application x set APP_ACCEPTED",
      "application x add APP_REQUEST k [m=2]",
      "node n1 add NODE_ALLOC k [m=2]",
      `application x set ${running}`,
      "user u add UG_USER_RESOURCE root.a [m=2]",
      "user u add UG_USER_RESOURCE root [m=2]",
      "group u add UG_GROUP_RESOURCE root.a [m=2]",
      "group u add UG_GROUP_RESOURCE root [m=2]",
      "application x add APP_ALLOC k [m=2]",
    ]);
  });

  test("C-235 of a release: allocation, node, ask, state", () => {
    const cluster = start();
    cluster.hear(0, aNode("n1", "m=4"), anApplication("x"), anAsk("x", "k", "m=2"));
    expect(cluster.hear(1, aRelease("x", "k"))).toEqual([
      "application x remove ALLOC_CANCEL k [m=2]",
      "user u remove UG_USER_RESOURCE root.a [m=2]",
      "user u remove UG_USER_RESOURCE root [m=2]",
      "node n1 remove NODE_ALLOC k [m=2]",
      "application x remove REQUEST_CANCEL k [m=2]",
      "application x set APP_COMPLETING",
    ]);
    expect(about(cluster.hear(60_000), "application", "queue")).toEqual([
      "application x set APP_COMPLETED",
      "application x remove DETAILS_NONE",
      "queue root.a remove QUEUE_APP x",
    ]);
    expect(cluster.hear(600_000_000)).toEqual(["application x set APP_EXPIRED"]);
  });

  test("C-230 of each way in which an allocation ends", () => {
    const cluster = start();
    const keys = ["a", "b", "c"];
    cluster.hear(
      0,
      aNode("n1", "m=4"),
      anApplication("x"),
      ...keys.map((k) => anAsk("x", k, "m=1")),
    );
    const told = cluster.hear(
      1,
      aRelease("x", "a", "TIMEOUT"),
      aRelease("x", "b", "PREEMPTED_BY_SCHEDULER"),
      aNode("n1", "", { action: "DECOMISSION" }),
    );
    expect(about(told, "application x remove", "node n1 set", "node n1 remove NODE_D")).toEqual([
      "application x remove ALLOC_TIMEOUT a [m=1]",
      "application x remove REQUEST_TIMEOUT a [m=1]",
      "application x remove ALLOC_PREEMPT b [m=1]",
      "application x remove REQUEST_CANCEL b [m=1]",
      "node n1 set NODE_SCHEDULABLE schedulable: false",
      "application x remove ALLOC_NODEREMOVED c [m=1]",
      "application x remove REQUEST_CANCEL c [m=1]",
      "node n1 remove NODE_DECOMISSION Node removed from the scheduler",
    ]);
  });

  test("C-235 of a replacement on the same node: nothing about the node", () => {
    const cluster = start();
    const gang = [aGang("g", "m=2"), aPlaceholder("g", "ph", "m=2", "t")];
    cluster.hear(0, aNode("n1", "m=4"), ...gang);
    const member = anAsk("g", "r", "m=1", { taskGroupName: "t" });
    expect(cluster.hear(1, member)).toEqual(["application g add APP_REQUEST r [m=1]"]);
    const told = cluster.hear(2, aRelease("g", "ph", "PLACEHOLDER_REPLACED"));
    expect(about(told, "node", "application g remove", "application g add")).toEqual([
      "application g remove ALLOC_REPLACED ph [m=2]",
      "application g remove REQUEST_CANCEL ph [m=2]",
      "application g add APP_ALLOC r [m=1]",
    ]);
  });

  test("C-230 of a replacement that leads to another node", () => {
    const refused = {
      predicate: ({ key }: { key: string }, { id }: { id: string }) =>
        key === "r" && id === "n1" ? "not here" : (true as const),
    };
    const cluster = new Watched({ config: aConfig(), profile }, refused);
    const gang = [aGang("g", "m=2"), aPlaceholder("g", "ph", "m=2", "t")];
    cluster.hear(0, aNode("n1", "m=2"), ...gang);
    const told = [
      ...cluster.hear(1, aNode("n2", "m=2"), anAsk("g", "r", "m=1", { taskGroupName: "t" })),
      ...cluster.hear(2, aRelease("g", "ph", "PLACEHOLDER_REPLACED")),
    ];
    expect(told.filter((line) => line.includes("NODE_ALLOC")).sort()).toEqual([
      "node n1 remove NODE_ALLOC ph [m=2]",
      "node n2 add NODE_ALLOC r [m=1]",
    ]);
  });

  test("C-62 of a node reservation, until its ask is placed", () => {
    const cluster = start();
    const only = { tags: { "yunikorn.apache.org/requiredNode": "n1" } };
    const full = anAllocation("x", "old", "m=4", "n1");
    cluster.hear(0, aNode("n1", "m=4"), anApplication("x"), full);
    const kept = cluster.hear(1, anAsk("x", "k", "m=2", only));
    expect(about(kept, "node")).toEqual(["node n1 add NODE_RESERVATION k [m=2]"]);
    expect(about(cluster.hear(2, aRelease("x", "old")), "node")).toEqual([
      "node n1 remove NODE_ALLOC old [m=4]",
      "node n1 remove NODE_RESERVATION k [m=2]",
      "node n1 add NODE_ALLOC k [m=2]",
    ]);
  });

  test("C-230 of an application that is rejected", () => {
    const told = start().hear(0, anApplication("x", { queueName: "root.none" }));
    expect(told[0]).toBe("application x add APP_NEW");
    expect(told[1]).toMatch(/^application x set APP_REJECT PLACEMENT_FAILED: /);
    expect(told).toHaveLength(2);
  });

  test("C-147 of an application that is taken away", () => {
    const cluster = start();
    cluster.hear(0, aNode("n1", "m=4"), anApplication("x"), anAsk("x", "k", "m=2"));
    const more = [
      anAsk("x", "late", "m=9"),
      { kind: "removeApplication", applicationID: "x" },
    ] as const;
    const told = about(cluster.hear(1, ...more), "application", "queue");
    const killed = profile === "classic" ? ["application x set APP_FAILED ApplicationRemoved"] : [];
    expect(told.slice(1)).toEqual([
      ...killed,
      "application x remove REQUEST_CANCEL late [m=9]",
      "application x remove ALLOC_CANCEL k [m=2]",
      "application x remove REQUEST_CANCEL k [m=2]",
      "application x remove DETAILS_NONE",
      "queue root.a remove QUEUE_APP x",
    ]);
  });

  test("C-230 of a gang that times out", () => {
    const cluster = start();
    const style = { gangSchedulingStyle: "Hard", executionTimeoutMilliSeconds: 1000 };
    const members = ["p1", "p2"].map((key) => aPlaceholder("g", key, "m=2", "t"));
    cluster.hear(0, aNode("n1", "m=3"), aGang("g", "m=4", style), ...members);
    const told = about(cluster.hear(1000), "application");
    const cause = "ResourceReservationTimeout";
    expect(told).toEqual([
      ...(profile === "modern" ? [`application g set APP_FAILING ${cause}`] : []),
      "application g remove REQUEST_TIMEOUT p2 [m=2]",
    ]);
    const last = cluster.hear(1001, aRelease("g", "p1", "TIMEOUT"));
    expect(last).toContain(
      profile === "modern"
        ? "application g set APP_FAILED"
        : `application g set APP_FAILED ${cause}`,
    );
  });

  test("C-230 of an ask that is withdrawn", () => {
    const cluster = start();
    cluster.hear(0, aNode("n1", "m=1"), anApplication("x"), anAsk("x", "k", "m=2"));
    const told = cluster.hear(1, anAskRelease("x", "k"));
    expect(told[0]).toBe("application x remove REQUEST_CANCEL k [m=2]");
  });
});
