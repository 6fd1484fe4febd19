import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { dump, load } from "js-yaml";
import type { Json } from "./api.js";
import { getSources } from "./programs.js";

const leaderWorkerSetLabel = '.metadata.labels["leaderworkerset.sigs.k8s.io/name"]';

/** A pod with this annotation stays Terminating once deleted, as if its kubelet had stopped. */
export const stoppedKubeletKey = "example.com/kubelet-stopped";

/**
 * Writes a file that tells KWOK how pods live, and returns its path. They run at once, and those of
 * a Job end after seconds.
 */
export async function writeStages(folder: string): Promise<string> {
  const sources = await getSources("kwok", "sigs.k8s.io/kwok");
  const [deletion, ...others] = await Promise.all(
    [
      "pod/fast/pod-delete.yaml",
      "node/fast/node-initialize.yaml",
      "node/heartbeat-with-lease/node-heartbeat-with-lease.yaml",
      "pod/fast/pod-ready.yaml",
      "pod/general/pod-complete.yaml",
    ].map(async (stage) => load(await readFile(join(sources, "kustomize/stage", stage), "utf8"))),
  );
  const file = join(folder, "stages.yaml");
  const stages = [...others, ...splitDeletion(deletion)];
  await writeFile(file, stages.map((stage) => dump(stage)).join("---\n"));
  return file;
}

/**
 * Deleted pods go at once, except those of a LeaderWorkerSet. Its controller restarts a group only
 * if it sees a pod terminate, and misses one that goes faster than a real kubelet would remove it.
 */
function splitDeletion(stage: Json): Json[] {
  const variant = (name: string, operator: string, more: Json): Json => {
    const all = [
      ...stage.spec.selector.matchExpressions,
      { key: leaderWorkerSetLabel, operator },
      { key: `.metadata.annotations["${stoppedKubeletKey}"]`, operator: "DoesNotExist" },
    ];
    const spec = { ...stage.spec, selector: { matchExpressions: all }, ...more };
    return { ...stage, metadata: { name }, spec };
  };
  return [
    variant("pod-delete", "DoesNotExist", {}),
    variant("pod-delete-slowly", "Exists", { delay: { durationMilliseconds: 500 } }),
  ];
}
