import { sumOf } from "../sums.js";

/** A mean difference between runs that are paired by seed. */
export interface Difference {
  readonly mean: number;
  /** Half the width of the 95 % confidence interval; null for a single pair. */
  readonly margin: number | null;
  /** True if the interval includes zero, or there is none. */
  readonly mayBeChance: boolean;
}

/** The mean and Student's t interval of one or more paired differences. */
export function differenceOf(differences: readonly number[]): Difference {
  const count = differences.length;
  const mean = sumOf(differences) / count;
  if (count < 2) return { mean, margin: null, mayBeChance: true };
  const squares = sumOf(differences.map((each) => (each - mean) ** 2));
  const margin = tQuantile(count - 1) * Math.sqrt(squares / (count - 1) / count);
  return { mean, margin, mayBeChance: mean === 0 || Math.abs(mean) <= margin };
}

/** The 97.5 % quantiles of Student's t, from one degree of freedom on. */
const quantiles = [
  12.706, 4.303, 3.182, 2.776, 2.571, 2.447, 2.365, 2.306, 2.262, 2.228, 2.201, 2.179, 2.16, 2.145,
  2.131, 2.12, 2.11, 2.101, 2.093, 2.086, 2.08, 2.074, 2.069, 2.064, 2.06, 2.056, 2.052, 2.048,
  2.045, 2.042,
];

/** Looks up a quantile. Beyond the table, it is accurate to two decimals. */
function tQuantile(freedom: number): number {
  return quantiles[freedom - 1] ?? 1.96 + 2.4 / freedom;
}
