import { withFlavorCharges } from "../core/model/flavor-charges.js";
import type { Partition } from "../core/model/partition/partition.js";

const known = new WeakMap<Partition, Partition>();

/** `withFlavorCharges`, computed once for each row: callers often ask about every queue. */
export function chargedPartition(partition: Partition): Partition {
  if (partition.flavors === undefined) return partition;
  const charged = known.get(partition) ?? withFlavorCharges(partition);
  known.set(partition, charged).set(charged, charged);
  return charged;
}
