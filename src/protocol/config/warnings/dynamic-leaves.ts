import type { PartitionConfig } from "../../../core/model/config.js";
import { findUninherited } from "../../../core/model/uninherited.js";
import type { Place, Warn } from "../issue.js";
import { above, type Visit } from "./visit.js";

/** Warns once of each written property that dynamic leaves do not inherit. */
export function warnOfDynamicLeaves(
  partition: PartitionConfig,
  visits: ReadonlyMap<string, Visit>,
  warn: Warn,
): void {
  const reported = new Set<Place>();
  for (const { name, path } of findUninherited(partition)) {
    const visit = visits.get(path);
    const lineage = visit ? [visit, ...above(visit)] : [];
    const [place] = lineage.flatMap(({ queue }) => queue.properties.get(name)?.place ?? []);
    if (place === undefined || reported.has(place)) continue;
    reported.add(place);
    const problem = `dynamic queues below ${path} do not inherit ${name}`;
    // A new template would replace the inherited one whole, with its quotas.
    const owner = lineage.find(({ queue }) => queue.template)?.path ?? path;
    const copy =
      owner === path ? "" : ` of ${owner}, or in a full copy of that template in ${path}`;
    warn("WARN_PROPERTY_NAME", place, `${problem}; set it in childtemplate.properties${copy}`);
  }
}
