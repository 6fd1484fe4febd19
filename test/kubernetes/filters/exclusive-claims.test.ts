import { expect, test } from "vitest";
import { slow } from "../../support/tiers.js";
import type { Json } from "../bed/api.js";
import {
  boundClaim,
  container,
  foreign,
  inPodGroup,
  labelled,
  mounting,
  node,
  nodes,
  pod,
  podGroup,
  runningOn,
  selecting,
  zone,
} from "../support/objects.js";
import { urgent, urgentCluster } from "../support/urgent-queue.js";

const once = { spec: { accessModes: ["ReadWriteOncePod"] } };
const user = (name: string, claim: string, priority: number, ...more: Json[]): Json =>
  pod(name, container(1), mounting(claim), urgent(priority), ...more);
const clusterWith = (...objects: Json[]) =>
  urgentCluster(
    ...nodes("a1 b1 c1"),
    ...["x", "y"].flatMap((name) => boundClaim(name, once)),
    pod("bystander", container(1), runningOn("b1"), urgent(0)),
    ...objects,
  ).wait(5000);

test.each<[string, Json]>([
  ["any node", {}],
  ["another node than the user's", selecting("c1")],
])("a higher priority that may use %s preempts the user of its claim", slow, (_, spec) => {
  const cluster = clusterWith(user("low", "x", 1, runningOn("b1")), user("high", "x", 9, spec));
  expect([cluster.wait(20_000).evicted, cluster.nodesOf("high")]).toEqual([["low"], ""]);
  cluster
    .add(user("replacement", "x", 1))
    .delete("Pod/low")
    .wait(60_000);
  expect(cluster.nodesOf("high")).not.toBe("");
  expect([cluster.evicted, cluster.nodesOf("replacement")]).toEqual([["low"], ""]);
});

test.each<[string, Json]>([
  ["the same priority", urgent(9)],
  ["another scheduler", foreign],
])("a user with %s keeps the claim", (_, spec) => {
  const cluster = clusterWith(user("old", "x", 1, runningOn("b1"), spec), user("high", "x", 9));
  expect(cluster.wait(60_000).evicted).toEqual([]);
  expect(cluster.pending("high")?.sentence).toContain('claim "default/x" is in use');
});

test("of two preemptors only one gets the claim", () => {
  const cluster = clusterWith(
    user("low", "x", 1, runningOn("b1")),
    user("high-0", "x", 9),
    user("high-1", "x", 9),
  );
  cluster.delete("Pod/low").wait(60_000);
  expect([cluster.evicted, cluster.nodesOf("high")]).toEqual([["low"], "b1"]);
});

const gang = (...claims: string[]): Json[] => [
  podGroup("g", claims.length),
  ...claims.map((name, i) => user(`g-${i}`, name, 9, inPodGroup("g"))),
];

test("a gang preempts the users of all its claims, and starts when the last is gone", () => {
  const users = [user("low-x", "x", 1, runningOn("b1")), user("low-y", "y", 1, runningOn("c1"))];
  const cluster = clusterWith(...users, ...gang("x", "y"));
  expect(cluster.delete("Pod/low-x").wait(5000).nodesOf("g")).toBe("");
  expect(cluster.delete("Pod/low-y").nodesOf("g")).toBe("b1 b1");
  expect(cluster.evicted.sort()).toEqual(["low-x", "low-y"]);
});

test.each<[string, Json[]]>([
  ["one of its claims cannot be freed", [user("top", "y", 99, runningOn("c1")), ...gang("x", "y")]],
  ["two members need the same claim", gang("x", "x")],
])("a gang preempts nothing if %s", (_, objects) => {
  const cluster = clusterWith(user("low", "x", 1, runningOn("b1")), ...objects).wait(60_000);
  expect([cluster.evicted, cluster.nodesOf("g")]).toEqual([[], ""]);
});

test("a gang that is evicted as a unit loses all members for one claim", () => {
  const cluster = clusterWith(
    podGroup("old", 2, { disruptionMode: "PodGroup" }),
    user("old-0", "x", 1, runningOn("a1"), inPodGroup("old")),
    user("old-1", "y", 1, runningOn("c1"), inPodGroup("old")),
    user("high", "x", 9),
  );
  expect(cluster.evicted.sort()).toEqual(["old-0", "old-1"]);
});

const antiAffinity = {
  podAntiAffinity: {
    requiredDuringSchedulingIgnoredDuringExecution: [
      { labelSelector: { matchLabels: { app: "low" } }, topologyKey: zone },
    ],
  },
};

test.each<[string, Json]>([
  ["its claim", user("high", "x", 9)],
  ["its claim on another node", user("high", "x", 9, selecting("n5"))],
  [
    "its anti-affinity",
    user("high", "y", 9, selecting("n5"), { spec: { affinity: antiAffinity } }),
  ],
])("of many candidates, a preemptor evicts only the one that blocks %s", slow, (_, high) => {
  const names = Array.from({ length: 150 }, (_, i) => `n${i}`);
  const others = names.flatMap((name) => [
    node(name),
    ...[0, 1, 2, 3].map((i) => pod(`${name}-${i}`, container(1), runningOn(name), urgent(0))),
  ]);
  const low = user("low", "x", 1, runningOn("n77"), labelled({ app: "low" }));
  expect(clusterWith(...others, low, high).evicted).toEqual(["low"]);
});
