import { expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { DeviceCluster } from "../support/device-cluster.js";
import { claimingPods, gpuNode, gpus, where } from "../support/devices.js";
import { ObjectCluster } from "../support/object-cluster.js";
import {
  container,
  inPodGroup,
  labelled,
  merge,
  nodes,
  pod,
  podGroup,
  pods,
  rack,
  selecting,
} from "../support/objects.js";

const member = inPodGroup("job");
const inOneRack: Json = {
  spec: {
    affinity: {
      podAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: [
          { labelSelector: { matchLabels: { role: "worker" } }, topologyKey: rack },
        ],
      },
    },
  },
};
const rackWorker = merge(labelled({ role: "worker" }), inOneRack);
const doesNotPack = "each gang member fits alone, but all 4 do not fit together";

function reasonsOf(count: number, worker: Json, launcher: Json = {}): (string | undefined)[] {
  const cluster = new ObjectCluster([
    ...nodes("a1 a2 b1 b2"),
    podGroup("job", count + 1),
    pod("launcher", container(0), member, launcher),
    ...pods("worker", count, member, worker),
  ]).wait(3000);
  return ["launcher", "worker-0"].map((name) => cluster.pending(name)?.sentence);
}

test.for([2, 70])("a launcher's reason names the selector that stops its %i workers", (count) => {
  const [launcher, worker] = reasonsOf(count, merge(container(0), selecting("typo")));
  expect(worker).toMatch(/^no node .*typo does not match/);
  expect(launcher).toBe(`another member of its gang cannot be placed: ${worker}`);
});

test("a launcher's reason names the error in the claim of its workers", () => {
  const cluster = new DeviceCluster(
    ...gpuNode("a1", 2),
    podGroup("job", 3),
    pod("launcher", container(0), member),
    ...claimingPods("worker", 2, gpus(1, where("typo == 1")), member),
  ).wait(3000);
  expect(cluster.pending("launcher")?.sentence).toMatch(/^another member .*not found: typo/);
});

test("the selector of a launcher is not blamed if its workers do not fit together", () => {
  expect(reasonsOf(3, rackWorker, selecting("a1"))).toEqual([
    doesNotPack,
    `${doesNotPack} (2 nodes: pod affinity over ${rack})`,
  ]);
});

test("a launcher that follows its workers is not blamed if they do not fit together", () => {
  expect(reasonsOf(3, rackWorker, inOneRack)[1]).toBe(doesNotPack);
});

test("a selector is named if it matches too few nodes for all workers", () => {
  expect(reasonsOf(2, selecting("a1"))[1]).toMatch(/^no node .*\(3 nodes: .*a1 does not match/);
});
