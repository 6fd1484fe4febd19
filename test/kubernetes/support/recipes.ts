import { readFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import type { Json } from "../bed/api.js";
import { manifests } from "./installed-cluster.js";
import { annotated, merge } from "./objects.js";

/** Keeps the simulated pod of a Job from succeeding after a few seconds. */
export const longRunning: Json = annotated({
  "pod-complete.stage.kwok.x-k8s.io/delay": "1h",
  "pod-complete.stage.kwok.x-k8s.io/jitter-delay": "1h",
});

/** Reads a manifest of the operators guide, with every occurrence of its name replaced. */
function readRecipe(file: string, from: string, name: string): Json {
  const text = readFileSync(join(manifests, "operators", file), "utf8");
  return load(text.replaceAll(new RegExp(`: ${from}\\b(?![./])`, "g"), `: ${name}`));
}

/** The guide's RayCluster: a head and three workers of one core each. */
export function rayCluster(name = "ray", workerGroup: Json = {}): Json {
  const cluster = readRecipe("ray-cluster.yaml", "ray", name);
  const workerGroupSpecs = [merge(cluster.spec.workerGroupSpecs[0], workerGroup)];
  return merge(cluster, { spec: { workerGroupSpecs } });
}

/**
 * The guide's JobSet: two Jobs with two pods of one core each.
 *
 * @param job  merged into the spec of its Jobs
 */
export function jobSet(name = "train", job: Json = {}): Json {
  const set = readRecipe("job-set.yaml", "train", name);
  const template = { spec: merge({ template: longRunning }, job) };
  const replicatedJobs = [merge(set.spec.replicatedJobs[0], { template })];
  return merge(set, { spec: { replicatedJobs } });
}

/** The guide's MPIJob: a launcher and three workers of one core each. */
export function mpiJob(spec: Json = {}): Json {
  const mpiReplicaSpecs = { Launcher: { template: longRunning } };
  return merge(
    readRecipe("mpi-job.yaml", "solve", "solve"),
    { spec: { mpiReplicaSpecs } },
    { spec },
  );
}

/** The guide's LeaderWorkerSet: two groups with three pods of one core each. */
export function leaderWorkerSet(name = "serve", spec: Json = {}): Json {
  return merge(readRecipe("leader-worker-set.yaml", "serve", name), { spec });
}
