import { expect, test } from "vitest";
import { OfflineCluster } from "../../../src/kubernetes/offline/offline-cluster.js";
import { configureRequest, defaultConfig } from "../../../src/protocol/config/index.js";
import { importQueues } from "../../../src/sim/queues/import-queues.js";
import type { Json } from "../bed/api.js";
import { ObjectCluster } from "../support/object-cluster.js";
import * as make from "../support/objects.js";

const { gpu, inVolcano, nodes, pod, pods, volcanoGroup } = make;
const scheduledBy = (schedulerName: string): Json => ({ spec: { schedulerName } });
const inLab = make.inNamespace("lab");

function imported(parent?: string): string {
  const items = Object.entries({
    default: { parent, capability: { [gpu]: 8 } },
    org: {},
    vision: {},
  }).map(([name, spec]) => make.object("scheduling.volcano.sh/v1beta1", "Queue", name, { spec }));
  return JSON.stringify(importQueues(JSON.stringify({ kind: "List", items })).file);
}

test.each([
  ["names it", imported(), "default", inVolcano, "a1"],
  ["names it, below a parent", imported("org"), "default", inVolcano, "a1"],
  ["names no queue", imported(), undefined, inVolcano, "a1"],
  [
    "has no PodGroup",
    imported(),
    undefined,
    make.annotated({ "ganger/original-scheduler": "volcano" }),
    "a1",
  ],
  ["names another queue", imported(), "vision", inVolcano, "a1 a2"],
  ["was never Volcano's", imported(), undefined, {}, "a1 a2"],
  [
    "runs under a file without the rule",
    make.queueFile.replace("small", "default"),
    "default",
    inVolcano,
    "a1 a2",
  ],
])("the capability of the queue default, for a job that %s", (_, file, queue, member, bound) => {
  const group = make.merge(volcanoGroup({ minMember: 1, queue }), inLab);
  const cluster = new ObjectCluster(
    [...nodes("a1 a2"), group, ...pods("p", 2, member, inLab)],
    {},
    file,
  );
  expect(cluster.wait(5000).nodesOf("p")).toBe(bound);
  expect(cluster.restart().wait(5000).nodesOf("p")).toBe(bound);
});

test("a maximum of 0 GPUs pauses a queue", () => {
  const cluster = new ObjectCluster([...nodes("a1 a2"), pod("p-old", make.inQueue("small"))]);
  const setMax = (max: number) =>
    cluster.tell({
      kind: "queues",
      request: configureRequest(
        make.queueFile.replace(`${gpu}: 8`, `${gpu}: ${max}, pods: 100000`),
      ),
    });
  setMax(16);
  setMax(0)
    .add(pod("p-new", make.inQueue("small"), make.inGang("g", 1)))
    .wait(3_600_000);
  expect([cluster.nodesOf("p"), cluster.evicted]).toEqual(["a1", []]);
  expect(setMax(16).nodesOf("p")).toBe("a1 a2");
});

const warningsOf = (name: string, ...objects: Json[]) =>
  new OfflineCluster(defaultConfig(), [...nodes("a1"), ...objects], name).warnings;

test("a dry run names the jobs that have no pods yet", () => {
  const owner = {
    apiVersion: "batch.volcano.sh/v1alpha1",
    kind: "Job",
    name: "sweep",
    controller: true,
  };
  const group = make.merge(volcanoGroup({ minMember: 1 }), {
    metadata: { ownerReferences: [owner] },
    status: { phase: "Pending" },
  });
  expect(warningsOf("volcano", group)).toEqual([expect.stringMatching(/^1 job .*default\/sweep/)]);
  expect(warningsOf("volcano", group, pod("p", inVolcano, scheduledBy("volcano")))).toEqual([]);
});

test.each([
  ["default-scheduler", "batch", 0],
  ["volcano", "batch", 0],
  ["default-scheduler", "volcano", 1],
  ["ganger", "batch", 1],
])(
  "a dry run as %s takes %s for a scheduler that was left behind %i times",
  (name, other, count) => {
    const tenant = make.namespaceWith("default", {}, make.tenantLabel());
    expect(warningsOf(name, tenant, pod("p", scheduledBy(other)))).toHaveLength(count);
  },
);
