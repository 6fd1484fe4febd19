import { describe, expect, test } from "vitest";
import type { Constraints, PodTerm, Taint } from "../../src/constraints/index.js";
import { Cluster } from "./cluster.js";

const zone = "zone";
const web = { labelSelector: { matchLabels: { app: "web" } } };

const near = (...terms: readonly PodTerm[]): Constraints => ({
  affinity: { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } },
});
const far = (...terms: readonly PodTerm[]): Constraints => ({
  affinity: { podAntiAffinity: { requiredDuringSchedulingIgnoredDuringExecution: terms } },
});
const spread = (more = {}): Constraints => ({
  topologySpreadConstraints: [
    { topologyKey: zone, maxSkew: 1, whenUnsatisfiable: "DoNotSchedule", ...web, ...more },
  ],
});

/** Two zones of two nodes each; n5 is in none. */
const zones = () =>
  new Cluster({
    n1: { labels: { zone: "a" } },
    n2: { labels: { zone: "a" } },
    n3: { labels: { zone: "b" } },
    n4: { labels: { zone: "b" } },
    n5: { labels: {} },
  });

describe("required anti-affinity", () => {
  const alone = far({ topologyKey: zone, ...web });

  test("keeps a pod away from those that match, wherever the label has the same value", () => {
    const cluster = zones().put("n1", { labels: { app: "web" } });
    expect(cluster.nodesFor({ constraints: alone })).toEqual(["n3", "n4", "n5"]);
  });

  test("also keeps those that match away from it", () => {
    const cluster = zones().put("n1", { constraints: alone });
    expect(cluster.nodesFor({ labels: { app: "web" } })).toEqual(["n3", "n4", "n5"]);
    expect(cluster.nodesFor({ labels: { app: "db" } })).toEqual(["n1", "n2", "n3", "n4", "n5"]);
    expect(cluster.reasonsFor({ labels: { app: "web" } })).toContain(
      "pod anti-affinity of existing pods over zone",
    );
  });

  test("counts pods that the core does not know", () => {
    const cluster = zones().put("n3", { labels: { app: "web" } }, "foreign");
    expect(cluster.nodesFor({ constraints: alone })).toEqual(["n1", "n2", "n5"]);
  });

  test("each member of a group finds a zone of its own, within one call", () => {
    const cluster = zones();
    const pod = { labels: { app: "web" }, constraints: alone };
    cluster.ask("w-1", pod).ask("w-2", pod).ask("w-3", pod).ask("w-4", pod);
    cluster.ask("w-5", pod).schedule();
    expect(cluster.standing("w-")).toEqual(["w-1@n1", "w-2@n3", "w-3@n5", "w-4@n5", "w-5@n5"]);
  });
});

describe("required affinity", () => {
  const together = near({ topologyKey: zone, ...web });

  test("selects the domains with matching pods", () => {
    const cluster = zones().put("n4", { labels: { app: "web" } });
    expect(cluster.nodesFor({ constraints: together })).toEqual(["n3", "n4"]);
  });

  test("without matching pods, admits only a pod with affinity to itself", () => {
    expect(zones().nodesFor({ constraints: together })).toEqual([]);
    const first = { labels: { app: "web" }, constraints: together };
    expect(zones().nodesFor(first)).toEqual(["n1", "n2", "n3", "n4"]);
    expect(zones().put("n3", first).nodesFor(first)).toEqual(["n3", "n4"]);
  });

  test("only those count that match all terms", () => {
    const both = near(
      { topologyKey: zone, ...web },
      { topologyKey: zone, labelSelector: { matchLabels: { tier: "front" } } },
    );
    const cluster = zones()
      .put("n1", { labels: { app: "web" } })
      .put("n3", { labels: { app: "web", tier: "front" } });
    expect(cluster.nodesFor({ constraints: both })).toEqual(["n3", "n4"]);
  });

  test("a pod that waits for another is placed in the same call as that one", () => {
    const cluster = zones().ask("a-client", { constraints: together });
    cluster.ask("b-web", { labels: { app: "web" }, constraints: { nodeSelector: { zone: "b" } } });
    expect(cluster.schedule().standing()).toEqual(["a-client@n3", "b-web@n3"]);
  });
});

describe("which pods a term selects", () => {
  const term = (more: Partial<PodTerm>) => near({ topologyKey: zone, ...web, ...more });
  const cluster = () =>
    zones()
      .nameSpaces({ prod: { stage: "prod" } })
      .put("n1", { labels: { app: "web", version: "1" } })
      .put("n3", { labels: { app: "web", version: "2" }, namespace: "prod" });

  test.each<[string, Partial<PodTerm>, readonly string[]]>([
    ["pods of its own namespace", {}, ["n1", "n2"]],
    ["pods of those that are listed", { namespaces: ["prod"] }, ["n3", "n4"]],
    [
      "pods of those that are selected",
      { namespaceSelector: { matchLabels: { stage: "prod" } } },
      ["n3", "n4"],
    ],
    ["pods of all", { namespaceSelector: {} }, ["n1", "n2", "n3", "n4"]],
    [
      "pods with its own value of a label",
      { namespaceSelector: {}, matchLabelKeys: ["version"] },
      ["n3", "n4"],
    ],
    [
      "pods with another one",
      { namespaceSelector: {}, mismatchLabelKeys: ["version"] },
      ["n1", "n2"],
    ],
    ["none without a selector", { labelSelector: undefined }, []],
  ])("%s", (_, more, nodes) => {
    const pod = { labels: { version: "2" }, constraints: term(more) };
    expect(cluster().nodesFor(pod)).toEqual(nodes);
  });
});

test("changes to the book between calls take effect", () => {
  const inStage = { matchLabels: { stage: "prod" } };
  const constraints = near({ topologyKey: zone, ...web, namespaceSelector: inStage });
  const cluster = zones()
    .nameSpaces({ prod: { stage: "prod" } })
    .put("n1", { labels: { app: "web" }, namespace: "prod" })
    .put("n3", { labels: { app: "web" }, namespace: "next" });
  expect(cluster.nodesFor({ constraints })).toEqual(["n1", "n2"]);
  cluster.nameSpaces({ prod: {}, next: { stage: "prod" } });
  expect(cluster.nodesFor({ constraints })).toEqual(["n3", "n4"]);
  // The pods that `put` has made, by its keys.
  cluster.know("put-0", { labels: { app: "web" }, namespace: "next" });
  cluster.know("put-1", { labels: { app: "db" }, namespace: "next" });
  expect(cluster.nodesFor({ constraints })).toEqual(["n1", "n2"]);
});

describe("topology spread", () => {
  const peer = (constraints: Constraints) => ({ labels: { app: "web" }, constraints });
  const lopsided = () => zones().put("n1", { labels: { app: "web" } });

  test("refuses nodes beyond maxSkew, and nodes without the label", () => {
    expect(lopsided().nodesFor(peer(spread()))).toEqual(["n3", "n4"]);
    expect(lopsided().nodesFor(peer(spread({ maxSkew: 2 })))).toEqual(["n1", "n2", "n3", "n4"]);
    expect(lopsided().reasonsFor(peer(spread()))).toEqual([
      "topology spread over zone",
      "no label zone to spread pods over",
    ]);
  });

  test("a pod that does not count itself may go where there are as many as allowed", () => {
    expect(lopsided().nodesFor({ constraints: spread() })).toEqual(["n1", "n2", "n3", "n4"]);
  });

  test("with fewer than minDomains, the minimum is 0", () => {
    const both = lopsided().put("n3", { labels: { app: "web" } });
    expect(both.nodesFor(peer(spread({ minDomains: 2 })))).toEqual(["n1", "n2", "n3", "n4"]);
    expect(both.nodesFor(peer(spread({ minDomains: 3 })))).toEqual([]);
  });

  test("terminating pods do not count", () => {
    const cluster = zones().put("n1", { labels: { app: "web" }, isLeaving: true });
    expect(cluster.nodesFor(peer(spread()))).toEqual(["n1", "n2", "n3", "n4"]);
  });

  test("nodes that the pod cannot use do not count, unless the policy says so", () => {
    const inA = (more = {}) => peer({ nodeSelector: { zone: "a" }, ...spread(more) });
    expect(lopsided().nodesFor(inA())).toEqual(["n1", "n2"]);
    expect(lopsided().nodesFor(inA({ nodeAffinityPolicy: "Ignore" }))).toEqual([]);
  });

  test("nodes with a taint count, unless the policy says otherwise", () => {
    const taints: readonly Taint[] = [{ key: "gpu", effect: "NoSchedule" }];
    const cluster = () =>
      new Cluster({
        n1: { labels: { zone: "a" } },
        n2: { labels: { zone: "b" }, taints },
      }).put("n1", { labels: { app: "web" } });
    expect(cluster().nodesFor(peer(spread()))).toEqual([]);
    expect(cluster().nodesFor(peer(spread({ nodeTaintsPolicy: "Honor" })))).toEqual(["n1"]);
  });

  test("it stays even within one call", () => {
    const cluster = zones();
    for (let i = 1; i <= 6; i++) cluster.ask(`w-${i}`, peer(spread()));
    const found = cluster.schedule().standing();
    expect(found.filter((each) => /@n[12]/.test(each))).toHaveLength(3);
    expect(found.filter((each) => /@n[34]/.test(each))).toHaveLength(3);
  });
});

test("a changed pod is evaluated again when its ask is resent", () => {
  const nowhere = { constraints: { nodeSelector: { zone: "c" } } };
  const cluster = zones().ask("a", nowhere).ask("b", nowhere).schedule();
  expect(cluster.schedule().standing()).toEqual([]);
  cluster.ask("b", { constraints: { nodeSelector: { zone: "b" } } });
  expect(cluster.schedule().standing()).toEqual(["b@n3"]);
});

describe("preferences", () => {
  const preferred = (weight: number) => [
    { weight, podAffinityTerm: { topologyKey: zone, ...web } },
  ];
  const cluster = () => zones().put("n3", { labels: { app: "web" } });
  const placed = (constraints: Constraints, on = cluster()) =>
    on.ask("k", { constraints }).schedule().standing("k");

  test("without any the first node in order is taken", () => {
    expect(placed({})).toEqual(["k@n1"]);
  });

  test("near those that match, or far from them", () => {
    const wish = { preferredDuringSchedulingIgnoredDuringExecution: preferred(1) };
    expect(placed({ affinity: { podAffinity: wish } })).toEqual(["k@n3"]);
    const other = zones().put("n1", { labels: { app: "web" } });
    expect(placed({ affinity: { podAntiAffinity: wish } }, other)).toEqual(["k@n3"]);
    const full = zones()
      .put("n1", { labels: { app: "web" } })
      .put("n3", { labels: { app: "web" } });
    expect(placed({ affinity: { podAntiAffinity: wish } }, full)).toEqual(["k@n5"]);
  });

  test("spread that may be uneven", () => {
    const other = zones().put("n1", { labels: { app: "web" } });
    expect(placed(spread({ whenUnsatisfiable: "ScheduleAnyway" }), other)).toEqual(["k@n3"]);
    const full = zones()
      .put("n1", { labels: { app: "web" } })
      .put("n3", { labels: { app: "web" } });
    expect(placed(spread({ whenUnsatisfiable: "ScheduleAnyway" }), full)).toEqual(["k@n1"]);
  });

  test("PreferNoSchedule taints are avoided if possible", () => {
    const taints: readonly Taint[] = [{ key: "busy", effect: "PreferNoSchedule" }];
    const nodes = { n1: { labels: {}, taints }, n2: { labels: {} } };
    expect(placed({}, new Cluster(nodes))).toEqual(["k@n2"]);
    const only = { n1: { labels: {}, taints } };
    expect(placed({}, new Cluster(only))).toEqual(["k@n1"]);
  });
});
