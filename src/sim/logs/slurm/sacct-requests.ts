import { type Cells, cellError, textIn, valueIn } from "../cells.js";
import { type Column, findColumn } from "../columns.js";
import type { Row } from "../csv.js";
import { countGpus, parseCount, parseMemory, parseTres } from "./tres.js";

/** Where a job's resources are, best first: an allocation can exceed the request. */
export const resourceColumns = {
  vcore: ["AllocTRES", "AllocCPUS", "NCPUS", "ReqTRES", "ReqCPUS"],
  memory: ["AllocTRES", "ReqTRES", "ReqMem"],
  gpu: ["AllocTRES", "AllocGRES", "ReqTRES", "ReqGRES"],
} as const;

const nodeColumns = ["AllocTRES", "AllocNodes", "NNodes", "ReqTRES", "ReqNodes"];

/** Reads the total resources and the node count of a job from a row of sacct. */
export class SacctRequests {
  private readonly sources = new Map<string, readonly Column[]>();
  private readonly lists = new Map<string, ReadonlyMap<string, number> | undefined>();

  constructor(
    header: Row,
    private readonly cells: Cells,
  ) {
    for (const [field, names] of Object.entries({ ...resourceColumns, nodes: nodeColumns })) {
      const columns = names.flatMap((name) => findColumn(header, name) ?? []);
      this.sources.set(
        field,
        columns.map((column) => ({ ...column, field })),
      );
    }
  }

  /** The amount of `vcore`, `memory`, `gpu` or `nodes` in the best column that has one, or 0. */
  best(row: Row, field: string): number {
    for (const column of this.sources.get(field) ?? []) {
      const amount = this.find(row, column);
      if (amount === undefined) throw cellError(row, column, "an amount as sacct writes it");
      if (amount > 0) return amount;
    }
    return 0;
  }

  /** The amount in one column; undefined if the cell is not in Slurm's notation. */
  find(row: Row, column: Column): number | undefined {
    const text = textIn(row, column);
    if (text === "") return 0;
    if (text.endsWith("+")) {
      throw cellError(row, column, "a complete value", "run sacct with --parsable2");
    }
    // A spreadsheet may have saved 1024 as `1.024` or `1.024E+03`.
    const number = this.cells.plain(valueIn(row, column), row, column);
    const amount = this.parse(number ? String(Number(number)) : text, row, column);
    return amount !== undefined && amount <= Number.MAX_SAFE_INTEGER ? amount : undefined;
  }

  private parse(text: string, row: Row, { field, name }: Column): number | undefined {
    if (/gres$/i.test(name)) {
      const isPerNode = /^req/i.test(name) && !text.startsWith("PER_JOB");
      const gpus = countGpus(text);
      return gpus && gpus * (isPerNode ? this.best(row, "nodes") || 1 : 1);
    }
    if (text.includes("=")) {
      const amounts = this.lists.getOrInsertComputed(text, parseTres);
      return amounts && (amounts.get(field.endsWith("/gpu") ? "gpu" : field) ?? 0);
    }
    if (field !== "memory") {
      const count = parseCount(text);
      return count && (field === "vcore" ? Math.ceil(count * 1000) : count);
    }
    // Before Slurm 21.08, ReqMem is per CPU (c) or per node (n).
    const bytes = parseMemory(text.replace(/[cn?]$/, ""), /^reqmem$/i.test(name) ? "M" : "");
    if (text.endsWith("c"))
      return bytes && Math.ceil(bytes * (this.best(row, "vcore") / 1000 || 1));
    return text.endsWith("n") ? bytes && bytes * (this.best(row, "nodes") || 1) : bytes;
  }
}
