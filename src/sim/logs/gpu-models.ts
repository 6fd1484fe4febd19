import { hasAccelerators } from "../main-resource.js";
import { textIn } from "./cells.js";
import type { Column } from "./columns.js";
import type { Row } from "./csv.js";
import type { LoggedJob } from "./job-log.js";
import type { Partitions } from "./partitions.js";
import { findGpuType } from "./slurm/tres.js";

const slurmColumn = /^(?:alloc|req)[tg]res$/i;
const modelColumn = /^(?:gpu|accelerator)[ _-]?(?:type|model)$/i;

/** Returns a function that finds a row's GPU model: in `gres/gpu:h100=4`, or in its own column. */
export function gpuModelReader({ fields }: Row): (row: Row) => string | undefined {
  const columns = fields.flatMap((name, index): Column[] =>
    slurmColumn.test(name) || modelColumn.test(name) ? [{ field: "", name, index, unit: "" }] : [],
  );
  const models = new Map<string, string>();
  return (row) => {
    for (const column of columns) {
      const text = textIn(row, column);
      const isSlurm = slurmColumn.test(column.name);
      const model = isSlurm ? findGpuType(text) : text;
      if (model) return models.getOrInsertComputed(model, () => model.toLowerCase());
    }
    return undefined;
  };
}

/** The GPU models that count as one resource, because jobs of several may use the same nodes. */
export function pooledModels(jobs: readonly LoggedJob[], partitions: Partitions): string[] {
  const pools = new Map<object, Set<string>>();
  for (const job of jobs) {
    const usesGpus = job.gpuModel && hasAccelerators(job.size);
    if (usesGpus)
      pools
        .getOrInsertComputed(partitions.packerFor(job), () => new Set<string>())
        .add(job.gpuModel);
  }
  return [...new Set([...pools.values()].flatMap((pool) => (pool.size > 1 ? [...pool] : [])))];
}
