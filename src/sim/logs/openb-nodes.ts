import { resourcesOf } from "../../core/model/resources/resources.js";
import { RowTally } from "../row-account.js";
import { atMostInAll, modelLabel, type NodePlan } from "../workload.js";
import { Cells, cellError, textIn } from "./cells.js";
import { findColumn, getColumn } from "./columns.js";
import { findHeader, hasColumns, openTable, type Row } from "./csv.js";
import { forEachDataRow } from "./data-rows.js";
import { catchInputError, InputError, type LogFault } from "./input-error.js";
import { refuseRowsAbove } from "./titles.js";

const header = ["sn", "cpu_milli", "memory_mib", "gpu", "model"];
const mebibyte = 2 ** 20;

/** A row of a list of Alibaba's GPU trace of 2023. */
export interface OpenbRow {
  readonly line: number;
  /** Empty if the value or the column is missing. */
  text(column: string): string;
  /** Throws unless the value is a non-negative integer. */
  count(column: string): number;
}

/** Whether a text is the node list of Alibaba's GPU trace of 2023. */
export function isOpenbNodes(text: string): boolean {
  return hasColumns(text, header);
}

/**
 * Reads the node list of Alibaba's GPU trace of 2023. Each GPU is 1000 `gpu`, because pods can
 * share one. Never throws.
 */
export function readOpenbNodes(text: string): readonly NodePlan[] | LogFault {
  const nodes = new Map<string, NodePlan>();
  const error = catchInputError(() =>
    forEachOpenbRow(text, header, new RowTally(), (row) => {
      const [id, model] = [row.text("sn"), row.text("model")];
      if (id === "" || nodes.has(id)) throw new InputError("a node needs a unique name", row.line);
      if (nodes.size === atMostInAll.nodes) throw new InputError(`has over ${nodes.size} nodes`);
      const capacity = resourcesOf([
        ["vcore", row.count("cpu_milli")],
        ["memory", row.count("memory_mib") * mebibyte],
        ["gpu", row.count("gpu") * 1000],
      ]);
      nodes.set(id, {
        id,
        capacity,
        ...(model === "" ? {} : { attributes: { [modelLabel]: model } }),
      });
    }),
  );
  if (error !== undefined) return { message: error.message };
  return nodes.size > 0 ? [...nodes.values()] : { message: "there are no nodes" };
}

/** Visits the rows of a node or pod list whose header has these names. Throws `InputError`. */
export function forEachOpenbRow(
  text: string,
  names: readonly string[],
  tally: RowTally,
  visit: (row: OpenbRow) => void,
): void {
  const table = openTable(text, findHeader(text, names));
  const cells = new Cells(table, []);
  const countIn = (row: Row, name: string): number => {
    const column = getColumn(table.header, name, name);
    const count = cells.integer(row, column) ?? -1;
    if (count < 0 || count >= 1e9) throw cellError(row, column, "from 0 to 999999999");
    return count;
  };
  refuseRowsAbove(table, (row) => countIn(row, "cpu_milli") + countIn(row, "memory_mib") > 0);
  forEachDataRow(table, tally, (row) =>
    visit({
      line: row.line,
      text: (name) => textIn(row, findColumn(table.header, name)),
      count: (name) => countIn(row, name),
    }),
  );
}
