import type { Table } from "../base/table.js";
import { flavorOfNode, otherFlavor, withFlavorCharge } from "./partition/flavor.js";
import type { Partition } from "./partition/partition.js";
import { pathToRoot } from "./queue/tree.js";
import { usageKey } from "./queue/usage.js";
import { sumOf } from "./resources/amounts.js";
import type { Resources } from "./resources/resources.js";

/**
 * A partition with types such as `gpu@fast` in its capacity, and in the usage of its queues, users
 * and groups. Rows do not store them, so this reads every node and allocation.
 */
export function withFlavorCharges(partition: Partition): Partition {
  if (partition.flavors === undefined) return partition;
  const nodes = [...partition.nodes.rows()];
  const flavors = new Map(
    nodes.map(({ id, attributes }) => [id, flavorOfNode(partition, attributes)]),
  );
  const chargeOn = (nodeID: string, resources: Resources): Resources =>
    withFlavorCharge(partition, resources, flavors.get(nodeID) ?? otherFlavor);
  const usages = [...partition.applications.rows()].flatMap(
    ({ submission, group, allocations }) => {
      if (allocations.size === 0) return [];
      const used = sumOf(
        [...allocations.rows()].map(({ nodeID, resources }) => chargeOn(nodeID, resources)),
      );
      return pathToRoot(submission.queue).map((path) => ({
        path,
        user: submission.user,
        group,
        used,
      }));
    },
  );
  const charge = <Row>(
    table: Table<Row>,
    keyOf: (usage: (typeof usages)[number]) => string,
  ): Table<Row> => {
    const edit = table.edit();
    for (const [key, parts] of Map.groupBy(usages, keyOf)) {
      const row = table.get(key);
      if (row !== undefined)
        edit.set(key, { ...row, allocated: sumOf(parts.map(({ used }) => used)) });
    }
    return edit.done();
  };
  return {
    ...partition,
    total: sumOf(nodes.map(({ id, total }) => chargeOn(id, total))),
    queues: charge(partition.queues, ({ path }) => path),
    users: charge(partition.users, ({ user, path }) => usageKey(user, path)),
    groups: charge(partition.groups, ({ group, path }) =>
      group === null ? "" : usageKey(group, path),
    ),
  };
}
