import type { PropertiesDraft } from "../draft.js";
import type { Warn } from "../issue.js";
import type { Visit } from "./visit.js";

/** Warns of fair-share properties on a queue where they have no effect. Source: B-34, B-35. */
export function warnOfMisplacedProperties({ queue, parent, isLeaf }: Visit, warn: Warn): void {
  const ignore = (properties: PropertiesDraft | undefined, name: string, advice: string): void => {
    const place = properties?.get(name)?.place;
    if (place !== undefined) warn("WARN_PROPERTY_NAME", place, `${name} has no effect ${advice}`);
  };
  if (parent === null)
    ignore(queue.properties, "fairshare.weight", "on root; set it on the child queues");
  for (const name of ["fairshare.reclaim", "fairshare.halflife"]) {
    if (isLeaf) ignore(queue.properties, name, "on a leaf; set it on the parent queue");
    ignore(queue.template?.properties, name, "in a child template; set it on the queue itself");
  }
}
