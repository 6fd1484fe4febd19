import { findGangDemand } from "../index/asks/eligibility.js";
import { variantsOf } from "../index/asks/variants.js";
import type { ApplicationEntry } from "../index/entries.js";
import { queuesUp } from "../index/queues/find-up.js";
import { addTo, emptySum, type Sum } from "../model/resources/amounts.js";

/**
 * Updates what a waiting gang adds to the demand of its queues beyond its asks: the rest of its
 * `minResources`. A fair share is capped by demand, so a driver could otherwise reclaim only its
 * own size. Like real asks, the rest counts in the flavors that the gang accepts.
 */
export function countUnasked(app: ApplicationEntry): void {
  const unasked = unaskedOf(app);
  if (unasked === app.unasked) return;
  for (const queue of queuesUp(app.queue)) {
    addTo(queue.unasked, app.unasked, -1);
    addTo(queue.unasked, unasked);
  }
  app.unasked = unasked;
}

function unaskedOf(app: ApplicationEntry): Sum {
  if (app.pendingCount === 0 || !app.gangState?.minResources.types.length) return emptySum;
  const demand = findGangDemand(app);
  if (demand?.remainder === undefined) return emptySum;
  const flavors = variantsOf(demand).flatMap(({ flavor }) => flavor ?? []);
  return app.partition.flavors.charge(demand.remainder, flavors);
}
