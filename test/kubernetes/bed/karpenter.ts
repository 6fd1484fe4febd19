import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import type { Json } from "./api.js";
import { create } from "./apply.js";
import { waitFor } from "./processes.js";
import { getSources } from "./programs.js";
import type { Bed } from "./start-bed.js";
import { startIsolated } from "./start-isolated.js";

const among = (key: string, ...values: string[]): Json => ({ key, operator: "In", values });
const onDemand = among("karpenter.sh/capacity-type", "on-demand");

const instanceType = {
  name: "g-8x",
  architecture: "amd64",
  operatingSystems: ["linux"],
  resources: { cpu: "96", memory: "1024Gi", "nvidia.com/gpu": "8" },
  offerings: ["zone-a", "zone-b", "zone-c"].map((zone) => ({
    Price: 30,
    Available: true,
    Requirements: [onDemand, among("topology.kubernetes.io/zone", zone)],
  })),
};

/** Up to so many nodes of 8 GPUs in three zones, with the label `pool`. Unused ones go at once. */
export function nodePool(name: string, maxNodes: number): Json {
  const nodeClassRef = { group: "karpenter.kwok.sh", kind: "KWOKNodeClass", name: "default" };
  const spec = {
    template: {
      metadata: { labels: { pool: name } },
      spec: { nodeClassRef, requirements: [onDemand] },
    },
    limits: { "nvidia.com/gpu": 8 * maxNodes },
    disruption: { consolidateAfter: "0s", budgets: [{ nodes: "100%" }] },
  };
  return { apiVersion: "karpenter.sh/v1", kind: "NodePool", metadata: { name }, spec };
}

/** Starts Karpenter with its KWOK provider. */
export async function startKarpenter(bed: Bed): Promise<void> {
  const sources = await getSources("karpenter", "sigs.k8s.io/karpenter");
  for (const folder of ["pkg/apis/crds", "kwok/apis/crds"])
    await bed.kubectl("create", "-f", join(sources, folder));
  await bed.kubectl("wait", "--for=condition=Established", "--timeout=3m", "crd", "--all");
  const types = join(bed.folder, "instance-types.json");
  await writeFile(types, JSON.stringify([instanceType]));
  const child = await startIsolated(bed, "karpenter", [
    "--disable-leader-election=true",
    "--feature-gates=CapacityBuffer=true",
    "--batch-max-duration=3s",
    `--instance-types-file-path=${types}`,
  ]);
  const nodeClass = {
    apiVersion: "karpenter.kwok.sh/v1alpha1",
    kind: "KWOKNodeClass",
    metadata: { name: "default" },
    spec: { nodeRegistrationDelay: "2s" },
  };
  await create(bed, nodeClass, nodePool("probe", 0));
  const probe = "/apis/karpenter.sh/v1/nodepools/probe";
  await waitFor(bed, "karpenter", child, async () => {
    const { conditions } = (await bed.api.get(probe)).status;
    return conditions.some(({ type, status }: Json) => type === "Ready" && status === "True");
  });
  await bed.api.delete(probe);
}
