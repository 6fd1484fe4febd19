import type { LogFault } from "../../sim/logs/input-error.js";
import { readNodes } from "../../sim/logs/kubernetes/manifest-nodes.js";
import { isManifest } from "../../sim/logs/kubernetes/manifests.js";
import { type ClusterPlan, namesNodes, parseCluster } from "../../sim/logs/nodes.js";
import { isOpenbNodes, readOpenbNodes } from "../../sim/logs/openb-nodes.js";
import { isSlurmConf, readSlurmConf } from "../../sim/logs/slurm/slurm-conf.js";
import { exists, readInclude, readText } from "./input-files.js";

/** The cluster of a simulation, as `--nodes` gives it. */
export type NodesLoaded =
  ({ readonly ok: true } & ClusterPlan) | { readonly ok: false; readonly message: string };

/**
 * Reads `64xgpu=8`, or a file: a slurm.conf, the output of `kubectl get nodes -o yaml`, or the node
 * list of Alibaba's GPU trace of 2023.
 */
export function loadNodes(given: string): NodesLoaded {
  if (describesNodes(given)) return loaded("--nodes", parseCluster(given));
  const read = readText(given);
  if (!read.ok) return read;
  const { text } = read;
  if (isSlurmConf(text))
    return loaded(
      given,
      readSlurmConf(text, (path) => readInclude(given, path)),
    );
  const nodes = (isOpenbNodes(text) ? readOpenbNodes : readNodes)(text);
  if (!("message" in nodes)) return loaded(given, { nodes });
  const isKnown = isOpenbNodes(text) || isManifest(text);
  return loaded(given, isKnown ? nodes : { message: `has an unknown format; ${forms}` });
}

const forms =
  "--nodes accepts a slurm.conf, the output of scontrol show nodes or of kubectl get nodes " +
  "-o yaml, the node list of Alibaba's GPU trace, or node types such as 4xgpu=8+2xvcore=64";

function loaded(source: string, cluster: ClusterPlan | LogFault): NodesLoaded {
  if ("message" in cluster) return { ok: false, message: `${source}: ${cluster.message}` };
  const warnings = (cluster.warnings ?? []).map((warning) => `${source}: ${warning}`);
  return { ok: true, ...cluster, warnings };
}

/**
 * Whether a `--nodes` value is a description. A file such as `8xh100.json` only starts like one.
 */
export function describesNodes(given: string): boolean {
  return namesNodes(given) && (given.includes("=") || !exists(given));
}
