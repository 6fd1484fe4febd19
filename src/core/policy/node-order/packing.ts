import type { Amounts, Sum } from "../../model/resources/amounts.js";

/** The dominant share of a size, relative to the cluster's capacity. */
export function shareOf({ types, amounts }: Sum, cluster: Amounts): number {
  let largest = 0;
  types.forEach((type, i) => {
    const total = cluster[type] ?? 0;
    if (total > 0) largest = Math.max(largest, (amounts[i] ?? 0) / total);
  });
  return largest;
}
