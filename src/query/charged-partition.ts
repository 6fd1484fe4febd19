import { withFlavorCharges } from "../core/model/flavor-charges.js";
import type { Partition } from "../core/model/partition/partition.js";

const known = new WeakMap<Partition, Partition>();

/**
 * Returns a partition whose totals also show the usage per flavor, such as `gpu@fast`. The result
 * is cached for each row, because callers often ask about every queue.
 */
export function chargedPartition(partition: Partition): Partition {
  if (partition.flavors === undefined) return partition;
  const charged = known.get(partition) ?? withFlavorCharges(partition);
  known.set(partition, charged).set(charged, charged);
  return charged;
}
