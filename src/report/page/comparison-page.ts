import { caveatsOf } from "../comparison/caveats.js";
import { type ChangeTable, changeTables } from "../comparison/change-table.js";
import type { Comparison } from "../comparison/compare-runs.js";
import { eligibleOf } from "../comparison/contender.js";
import { factsOf } from "../comparison/render-comparison.js";
import { type ComparisonTable, figureTables } from "../comparison/tables.js";
import { findingsOf } from "../comparison/verdict.js";

/** The data embedded in the page of a comparison. */
export interface ComparisonPage {
  readonly workload: string;
  readonly facts: readonly string[];
  readonly caveats: readonly string[];
  readonly warnings: readonly string[];
  /** The last one is the conclusion. */
  readonly findings: readonly string[];
  readonly changes: readonly ChangeTable[];
  readonly tables: readonly ComparisonTable[];
}

/** The page has the terminal's verdict and tables, except the percentiles by size class. */
export function comparisonPage(
  comparison: Comparison,
  warnings: readonly string[],
): ComparisonPage {
  const { workload, contenders } = comparison;
  return {
    workload,
    facts: factsOf(comparison),
    caveats: caveatsOf(contenders),
    warnings,
    findings: findingsOf(comparison),
    changes: changeTables(eligibleOf(contenders)[0], contenders),
    tables: figureTables(comparison),
  };
}
