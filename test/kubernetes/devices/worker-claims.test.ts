import { describe, expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { DeviceCluster } from "../support/device-cluster.js";
import {
  bareNode,
  claimingPod,
  claimTemplate,
  fromTemplate,
  gpuNode,
  gpus,
  where,
  withAttributes,
} from "../support/devices.js";
import {
  annotated,
  container,
  gpu,
  inQueue,
  inTaskGroups,
  labelled,
  merge,
  object,
  pod,
  runningOn,
} from "../support/objects.js";
import { exclusiveGroup, group, inGroup } from "../support/operator-pods.js";

const lws = "leaderworkerset.sigs.k8s.io/";
const setWith = (workerTemplate: Json): Json =>
  object("leaderworkerset.x-k8s.io/v1", "LeaderWorkerSet", "serve", {
    spec: { leaderWorkerTemplate: { size: 2, workerTemplate } },
  });
const claimingSet = setWith(fromTemplate("worker"));
const memberOf = (name: string, index: number): Json =>
  merge(
    labelled({ [`${lws}name`]: "serve", [`${lws}group-key`]: name }),
    labelled({ [`${lws}worker-index`]: `${index}` }),
    annotated({ [`${lws}size`]: "2" }),
  );
const podGroupOf = (name: string, minMember = 1, stated: Json = {}): Json =>
  group(name, minMember, undefined, { spec: { minResources: { cpu: "2", ...stated } } });
const leaderOf = (name: string, ...more: Json[]): Json =>
  pod(`${name}-0`, container(0), memberOf(name, 0), ...more);

describe.for(["PodGroup", "task group"])("workers alone have claims, in a %s", (format) => {
  const taskGroups = [{ name: "workers", minMember: 2, minResource: { cpu: "1" } }];
  const inGang = (name: string): Json =>
    format === "PodGroup" ? inGroup(name) : inTaskGroups(name, taskGroups);
  const leaders = ["p", "q"].flatMap((name) => [podGroupOf(name), leaderOf(name, inGang(name))]);
  const objects = [...gpuNode("a1", 8), claimingSet, claimTemplate("worker", gpus(8)), ...leaders];

  test("only a leader whose worker fits starts", () => {
    const cluster = new DeviceCluster(...objects).wait(5000);
    expect([cluster.nodesOf("p"), cluster.nodesOf("q"), cluster.warnings]).toEqual(["a1", "", []]);
    cluster.add(...claimingPod("other", gpus(1))).wait(3000);
    cluster.add(...claimingPod("p-1", gpus(8), inGang("p"), memberOf("p", 1))).wait(3000);
    expect(["p", "q", "other"].map((name) => cluster.nodesOf(name))).toEqual(["a1 a1", "", ""]);
  });

  test.for([
    ["template", [claimingSet], /Template "worker" of its workers: it does not exist/],
    ["set", [], /cannot read the LeaderWorkerSet/],
  ] as const)("a leader gets a warning if the %s is missing", ([, known, warning]) => {
    const own = [...gpuNode("a1", 8), ...known, podGroupOf("p"), leaderOf("p", inGang("p"))];
    expect(new DeviceCluster(...own).wait(5000).warnings).toEqual([expect.stringMatching(warning)]);
  });

  test("after the warning's advice, the devices of its worker are held", () => {
    const known = [...gpuNode("a1", 8), claimTemplate("worker", gpus(8)), podGroupOf("p")];
    const cluster = new DeviceCluster(...known, leaderOf("p", inGang("p"))).wait(5000);
    expect(cluster.warnings).toEqual([expect.stringContaining("and recreate the leader")]);
    cluster.add(claimingSet).delete("Pod/p-0");
    cluster.add(leaderOf("p", inGang("p"))).wait(5000);
    cluster.add(...claimingPod("other", gpus(1))).wait(3000);
    cluster.add(...claimingPod("p-1", gpus(8), inGang("p"), memberOf("p", 1))).wait(3000);
    expect([cluster.nodesOf("p"), cluster.nodesOf("other")]).toEqual(["a1 a1", ""]);
  });

  test("a new leader of ganger holds the devices again", () => {
    const cluster = new DeviceCluster(...objects).wait(5000).restart();
    cluster.add(...claimingPod("other", gpus(1))).wait(5000);
    expect(["p", "q", "other"].map((name) => cluster.nodesOf(name))).toEqual(["a1", "", ""]);
  });
});

test("an exclusive leader goes to the rack that has its worker's kind of device", () => {
  const [large, small] = [withAttributes({ model: "large" }), withAttributes({ model: "small" })];
  const cluster = new DeviceCluster(
    ...gpuNode("a1", [small]),
    bareNode("a2"),
    ...gpuNode("b1", [large]),
    claimingSet,
    claimTemplate("worker", gpus(1, where('model == "large"'))),
    podGroupOf("p", 2),
    leaderOf("p", inGroup("p"), exclusiveGroup("p")),
  );
  expect(cluster.wait(3000).nodesOf("p")).toBe("b1");
});

test("a new leader of ganger holds a node that has the worker's kind of device", () => {
  const [large, small] = [withAttributes({ model: "large" }), withAttributes({ model: "small" })];
  const claim = gpus(1, where('model == "large"'));
  const cluster = new DeviceCluster(
    ...gpuNode("a1", [small]),
    ...gpuNode("b1", [large]),
    ...gpuNode("c1", [small]),
    claimingSet,
    claimTemplate("worker", claim),
    podGroupOf("p"),
    leaderOf("p", inGroup("p"), runningOn("a1")),
  );
  cluster.add(...claimingPod("other", claim)).wait(3000);
  cluster.add(...claimingPod("p-1", claim, inGroup("p"), memberOf("p", 1))).wait(3000);
  expect([cluster.nodesOf("p-1"), cluster.nodesOf("other")]).toEqual(["b1", ""]);
});

test("a leader waits while the claims of its workers exceed the quota", () => {
  const cluster = new DeviceCluster(
    ...gpuNode("a1", 8),
    claimingSet,
    claimTemplate("worker", gpus(4)),
    podGroupOf("p"),
    leaderOf("p", inGroup("p"), inQueue("pair")),
  );
  expect(cluster.wait(3000).pending("p-0")?.sentence).toMatch(/root\.pair/);
  expect(
    cluster
      .add(claimTemplate("worker", gpus(2)))
      .wait(3000)
      .nodesOf("p"),
  ).toBe("a1");
});

test("the claims of a leader are not expected for workers that have none", () => {
  const leader = claimingPod("p-0", gpus(2), inGroup("p"), memberOf("p", 0));
  const objects = [...gpuNode("a1", 2), setWith(container(0)), podGroupOf("p"), ...leader];
  expect(new DeviceCluster(...objects).wait(3000).nodesOf("p")).toBe("a1");
});

test.for([
  ["warns", {}, [expect.stringMatching(/LeaderWorkerSet "default\/serve".*minResources/)]],
  ["needs no warning if minResources names the devices", { [gpu]: "8" }, []],
] as const)("a leader whose set cannot be read %s", ([, stated, warnings]) => {
  const objects = [...gpuNode("a1", 8), podGroupOf("p", 1, stated), leaderOf("p", inGroup("p"))];
  const cluster = new DeviceCluster(...objects).wait(5000);
  expect([cluster.nodesOf("p"), cluster.warnings]).toEqual(["a1", warnings]);
});
