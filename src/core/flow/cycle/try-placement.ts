import { must } from "../../base/fail.js";
import { gangsUnderRepair } from "../../index/candidates.js";
import { courseOf, demandOf } from "../../index/course.js";
import type { Demand } from "../../index/demand.js";
import type { PartitionEntry, QueueEntry } from "../../index/entries.js";
import type { View } from "../../ledger/view.js";
import { comparePriority, isRepair } from "../reservation/precedence.js";
import { BackfillChoice } from "./backfill-choice.js";
import { type Decision, placedBy } from "./decision.js";
import { GateWalk } from "./gate-walk.js";
import { isStop } from "./stop.js";
import { tryApplication } from "./try-application.js";
import { tryDemand } from "./try-demand.js";
import { tryLine } from "./try-line.js";
import { walkQueues } from "./walk-queues.js";

/**
 * The next ask or gang that fits in free capacity. One that does not fit waits with its equivalence
 * class, and is not tried until what blocked it has changed. Source: C-16, C-17, C-41, L-03.
 */
export function tryPlacement(view: View, partition: PartitionEntry): Decision | undefined {
  const next = walkQueues(partition.root, "placement", (leaf) => tryLeaf(view, partition, leaf));
  const demand =
    next !== undefined && partition.gangs.degraded.size > 0 ? placedBy(next) : undefined;
  return (demand && tryRepairs(view, partition, demand)) ?? next;
}

/** Replacements come before other work of equal or lower priority, in any queue. Source: B-05. */
function tryRepairs(view: View, partition: PartitionEntry, next: Demand): Decision | undefined {
  for (const app of gangsUnderRepair(partition)) {
    if (app === next.app && isRepair(next)) break;
    for (const bundle of [...app.bundles.values()].sort(app.queue.order)) {
      const course = courseOf(bundle);
      if ((course !== "gang" && course !== "placement") || bundle.line?.stays.length !== 0)
        continue;
      const demand = demandOf(bundle);
      if (!isRepair(demand) || comparePriority(demand, next) < 0) continue;
      const outcome = tryDemand(view, demand);
      if (!isStop(outcome)) return outcome;
    }
  }
  return undefined;
}

/** Gangs behind a start gate take their turn among all other asks. */
function tryLeaf(view: View, partition: PartitionEntry, leaf: QueueEntry): Decision | undefined {
  const { lines } = leaf.placement;
  const gate = leaf.gate.isOpen ? new GateWalk(view, partition, leaf) : undefined;
  const isBackfilling = partition.choices.backfill && partition.reservations.all.length > 0;
  const choice = isBackfilling ? new BackfillChoice(view, leaf) : undefined;
  let decision: Decision | undefined;
  for (let line = lines.first; line !== undefined && decision === undefined; line = lines.first) {
    const bundle = must(line.bundles.first, "a line that is listed has an ask");
    if (choice?.isSettledBefore(bundle)) break;
    decision = gate?.tryBefore(bundle);
    if (decision !== undefined) break;
    if (leaf.settings.backoff > 0 && courseOf(bundle) !== "gang")
      decision = tryApplication(view, partition, line);
    else if (choice !== undefined) choice.consider(line, bundle);
    else decision = tryLine(view, line, bundle)?.decision;
  }
  const chosen = choice?.finish();
  return decision ?? chosen ?? gate?.tryBefore(undefined);
}
