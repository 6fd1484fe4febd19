import { describe, expect, test } from "vitest";
import {
  annotated,
  container,
  gpu,
  labelled,
  pod,
  pods,
  runningOn,
  yunikorn,
} from "../support/objects.js";
import { bound, clusterOf, group, inGroup } from "../support/operator-pods.js";

const [second, minute] = [1000, 60_000];
const names = ["a1", "a2", "b1", "b2"];
const as = (role: string) => labelled({ "spark-app-selector": "etl", "spark-role": role });
/** Its priority puts it before the executors of the same queue. */
const wide = () => [
  group("wide", 4),
  ...pods("wide", 4, inGroup("wide"), { spec: { priority: 1 } }),
];
const keysOf = (objects) => objects.map(({ metadata }) => `Pod/${metadata.name}`);

describe.each([
  ["the same leader", (cluster) => cluster],
  ["a new leader", (cluster) => cluster.restart()],
])("under %s", (_, change) => {
  const total = group("etl", 1, undefined, { spec: { minResources: { [gpu]: 10 } } });
  const old = names.map((name) => pod(`old-${name}`, container(5), runningOn(name)));

  test.each([
    ["within minResources", [total], [inGroup("etl")]],
    ["of a plain spark-submit", [], []],
  ])("executors %s pass the gang that waits for their driver", (_, groups, declared) => {
    const driver = pod("driver", container(2), as("driver"), ...declared);
    const executors = pods("executor", 2, container(4), as("executor"), ...declared);
    const cluster = clusterOf(names.join(" "), [...old, ...groups, driver]).wait(minute);
    cluster
      .add(...wide())
      .wait(20 * minute)
      .add(...executors)
      .wait(minute);
    expect([bound(cluster, "driver"), bound(cluster, "executor")]).toEqual([1, 0]);
    change(cluster)
      .wait(20 * minute)
      .delete(...keysOf(old));
    expect(bound(cluster, "executor")).toBe(2);
    expect(bound(cluster.delete(...keysOf([driver, ...executors])).wait(minute), "wide")).toBe(4);
  });

  test("executors within minResources go before other pods", () => {
    const member = (role: string, gpus: number) => [container(gpus), as(role), inGroup("etl")];
    const cluster = clusterOf(names.join(" "), [
      ...old,
      total,
      pod("driver", ...member("driver", 2)),
    ]);
    cluster.wait(minute).add(...pods("other", 9, container(4)));
    cluster
      .wait(minute)
      .add(...pods("executor", 3, ...member("executor", 4)))
      .wait(20 * minute);
    expect(bound(change(cluster).delete(...keysOf(old)), "executor")).toBe(2);
  });

  test("executors that need more memory than their placeholders keep the GPUs", () => {
    const groups = [{ name: "executor", minMember: 8, minResource: { [gpu]: 4, memory: "1Gi" } }];
    const declared = annotated({ [`${yunikorn}/task-groups`]: JSON.stringify(groups) });
    const cluster = clusterOf(names.join(" "), [
      pod("driver", container(0), as("driver"), declared),
    ]);
    cluster
      .wait(10 * second)
      .add(...pods("later", 8, container(4)))
      .wait(10 * second);
    const larger = container(4, { resources: { requests: { [gpu]: 4, memory: "2Gi" } } });
    const member = annotated({ [`${yunikorn}/task-group-name`]: "executor" });
    for (const executor of pods("executor", 8, larger, as("executor"), member))
      change(cluster.add(executor).wait(second));
    expect([bound(cluster, "executor"), bound(cluster, "later")]).toEqual([8, 0]);
  });
});

test("B-09 of two applications that each get two of three executors, the first gets all", () => {
  const member = (app: string, role: string, gpus: number) => [
    container(gpus),
    labelled({ "spark-app-selector": app, "spark-role": role }),
    inGroup(app),
  ];
  const cluster = clusterOf(names.join(" "), []);
  const apps = ["one", "two"];
  for (const app of apps) {
    const total = group(app, 1, undefined, { spec: { minResources: { [gpu]: 15 } } });
    cluster.add(total, pod(`${app}-driver`, ...member(app, "driver", 0))).wait(second);
  }
  for (const i of [0, 1, 2])
    for (const app of apps) cluster.add(pod(`${app}-executor-${i}`, ...member(app, "executor", 5)));
  expect(cluster.wait(4 * minute).evicted).toEqual([]);
  expect(cluster.wait(2 * minute).evicted).toEqual([expect.stringMatching(/^two-executor/)]);
  expect(bound(cluster.delete(`Pod/${cluster.evicted[0]}`), "one-executor")).toBe(3);
});
