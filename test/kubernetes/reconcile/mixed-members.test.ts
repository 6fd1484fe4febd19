import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { PodFacts } from "../../../src/kubernetes/objects/pods/read-pod.js";
import { waitingPods } from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import { aConfig } from "../../../src/testing/index.js";
import { checkProperty, sampled } from "../../support/tiers.js";
import { aPod, FakeKubernetes, gangPods } from "../support/fake-kubernetes.js";

const size = "vcore=1000 pods=1";

/** A gang of one task group whose members differ. */
function aMixedGang(...differences: readonly Partial<PodFacts>[]): readonly PodFacts[] {
  const members = gangPods("g", differences.length, size);
  return members.map((member, i) => ({ ...member, ...differences[i] }));
}

function onDisk(disk: string): Partial<PodFacts> {
  return { constraints: { nodeSelector: { disk } } };
}

function aCluster(): FakeKubernetes {
  const cluster = new FakeKubernetes(aConfig("root.a"));
  cluster.addNode("n1", "vcore=3000 pods=10", { labels: { disk: "hdd" } });
  cluster.addNode("n2", "vcore=1000 pods=10", { labels: { disk: "ssd" } });
  return cluster;
}

test("each member of a gang finds a feasible node, in any order", () => {
  for (const differences of [
    [onDisk("hdd"), onDisk("ssd"), {}],
    [onDisk("ssd"), onDisk("hdd"), {}],
  ]) {
    const cluster = aCluster();
    cluster.put(...aMixedGang(...differences));
    cluster.settle();
    expect(cluster.log).toHaveLength(3);
  }
});

test("a gang one of whose members has no node does not start", () => {
  const cluster = aCluster();
  cluster.put(aPod("theirs", size, { nodeName: "n2", schedulerName: "other" }));
  cluster.put(...aMixedGang(onDisk("hdd"), onDisk("ssd"), {}));
  cluster.settle();
  expect(cluster.log).toEqual([]);
  expect(waitingPods(cluster.shim, cluster.now)).toHaveLength(3);
});

test("a gang with one large member needs no more than the sum of all", () => {
  const cluster = aCluster();
  cluster.put(...aMixedGang({ resources: { vcore: 2000, pods: 1 } }, {}, {}));
  cluster.settle();
  expect(cluster.log).toHaveLength(3);
});

test("a recreated member replaces its predecessor", () => {
  const cluster = aCluster();
  const [large, ...others] = aMixedGang({ resources: { vcore: 2000, pods: 1 } }, {}, {});
  if (large === undefined) throw new Error("a gang has members");
  cluster.put(large, ...others);
  cluster.react();
  cluster.remove(large.uid);
  cluster.put({ ...large, uid: "uid-again", name: "again" });
  cluster.settle();
  expect(cluster.log.filter((line) => line.startsWith("again"))).toEqual(["again to n1"]);
});

test("whatever its members want, a gang starts whole or not at all", sampled, async () => {
  const member = fc.record({
    size: fc.constantFrom(500, 1000, 2000),
    disk: fc.constantFrom("hdd", "ssd", undefined),
  });
  const gangs = fc.array(fc.array(member, { minLength: 1, maxLength: 5 }), { maxLength: 4 });
  await checkProperty(
    fc.property(gangs, (all) => {
      const cluster = aCluster();
      all.forEach((members, gang) => {
        const pods = gangPods(`g${gang}`, members.length, size);
        members.forEach(({ size: vcore, disk }, i) => {
          const pod = pods[i];
          const place = disk === undefined ? {} : onDisk(disk);
          if (pod !== undefined) cluster.put({ ...pod, resources: { vcore, pods: 1 }, ...place });
        });
      });
      cluster.settle();
      all.forEach((members, gang) => {
        const bound = cluster.log.filter((line) => line.startsWith(`g${gang}-`)).length;
        expect([0, members.length]).toContain(bound);
      });
    }),
  );
});
