import { parseColumnPairs } from "../../../src/sim/logs/columns.js";
import { parseCluster } from "../../../src/sim/logs/nodes.js";
import { readTable } from "../../../src/sim/logs/read-table.js";
import { isSlurmConf, readSlurmConf } from "../../../src/sim/logs/slurm/slurm-conf.js";
import type { Workload } from "../../../src/sim/workload.js";

/** Reads a table on nodes given as for `--nodes` or as a slurm.conf. Throws the reader's error. */
export function readLog(
  text: string,
  mapping = "",
  nodes = "4xvcore=64,gpu=8,memory=512Gi",
): Workload & { readonly warnings: readonly string[] } {
  const columns = mapping === "" ? new Map() : parseColumnPairs(mapping);
  const cluster = isSlurmConf(nodes) ? readSlurmConf(nodes) : parseCluster(nodes);
  if ("message" in columns) throw new Error(columns.message);
  if ("message" in cluster) throw new Error(cluster.message);
  const read = readTable(text, { ...cluster, columns });
  if (!read.ok) throw new Error(read.message);
  return { ...read.workload, warnings: read.warnings ?? [] };
}
