import { type dice, range } from "../batch/support/cluster.js";
import { hour, minute, type Scenario } from "./scenario.js";

/** Lets pods of other schedulers come and go. Some are so large that a job no longer fits. */
export function addForeignPods(
  { nodes, events }: Scenario,
  { int, pick }: ReturnType<typeof dice>,
): void {
  for (const _ of range(int(2, 6))) {
    const { id, size } = pick(...nodes);
    const type = pick(...Object.keys(size).filter((each) => each !== "share"));
    events.push({
      at: int(0, 90 * minute),
      kind: "occupy",
      node: id,
      size: { [type]: Math.ceil(size[type] / pick(1, 2, 8, 8)) },
      lasts: pick(minute, 20 * minute, 3 * hour, undefined),
    });
  }
}
