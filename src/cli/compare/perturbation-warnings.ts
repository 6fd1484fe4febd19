import { renderSome } from "../../query/render-amount.js";
import type { RunResult } from "../../report/result.js";
import { exactSeed } from "./execute-run.js";

/** Warns about compared seeds whose runs did not all get the same perturbed workload. */
export function warnOfPerturbation(
  results: readonly RunResult[],
  seeds: readonly number[],
): string[] {
  const seedsOf = (isPerturbed: boolean): Set<number> =>
    new Set(
      results.filter(({ perturbed = false }) => perturbed === isPerturbed).map(({ seed }) => seed),
    );
  const [exact, perturbed] = [seedsOf(false), seedsOf(true)];
  const mixed = seeds.filter((seed) => exact.has(seed) && perturbed.has(seed)).map(String);
  if (mixed.length > 0) {
    const which = `${mixed.length === 1 ? "seed" : "seeds"} ${renderSome(mixed, 10)}`;
    return [
      `the workloads differ: exact runs are paired with perturbed runs for ${which}; ` +
        "repeat those runs, all with or all without --exact",
    ];
  }
  const isNarrow = seeds.length > 1 && seeds.some((seed) => seed !== exactSeed && exact.has(seed));
  return isNarrow ? ["unperturbed runs make the intervals too narrow"] : [];
}
