import type { dice } from "../batch/support/cluster.js";
import { parentOf, type QueueSpec, type Scenario } from "./scenario.js";

/** Leaves some leaves out of the configuration, so that placement rules create them. */
export function addDynamicQueues(
  { queues, jobs, events, streamsUntil }: Scenario,
  { pick, oneIn }: ReturnType<typeof dice>,
): void {
  const reloaded = events.flatMap((event) => (event.kind === "reload" && event.queue) || []);
  const isLeaf = ({ path }: QueueSpec) => queues.every((other) => parentOf(other.path) !== path);
  for (const parent of queues) {
    const leaves = queues.filter((each) => parentOf(each.path) === parent.path && isLeaf(each));
    if (leaves.length === 0) continue;
    const model = pick(...leaves);
    // The parent's quotas, a reload and the load of a long seed are sized for a leaf as it is.
    const mayChange = ({ path }: QueueSpec) =>
      !(parent.guaranteed || parent.max || streamsUntil) && reloaded.every((q) => q.path !== path);
    for (const leaf of leaves) {
      const isEqual = JSON.stringify(settingsOf(leaf)) === JSON.stringify(settingsOf(model));
      if (isEqual || (mayChange(leaf) && oneIn(2)))
        queues[queues.indexOf(leaf)] = { path: leaf.path, isDynamic: true, ...settingsOf(model) };
    }
  }
  // A reload that names a dynamic queue configures it, while its jobs keep running.
  for (const queue of reloaded) queue.isDynamic = false;
  for (const job of jobs) if (oneIn(2)) job.isPlacedByTags = true;
}

/** All that a template can state. */
function settingsOf({ guaranteed, max, maxApplications, properties }: QueueSpec) {
  return { guaranteed, max, maxApplications, properties };
}
