// A job that has lost all its allocations and asks again keeps its application slot, so that later
// jobs do not pass it. If its retry could not start even after the running jobs have ended, as when
// its only node is gone, those jobs would wait for ever. It then waives the slot. It counts again as
// soon as it could start, and so gets the next slot that becomes free. Source: Q-93, L-16.

import type { Demand } from "../../index/asks/demand.js";
import { isRestarting } from "../../index/asks/eligibility.js";
import { variantsOf } from "../../index/asks/variants.js";
import type { ApplicationEntry, PartitionEntry } from "../../index/entries.js";
import { headroomAt } from "../../index/queues/headroom.js";
import { occupiesSlotAt, setSlotWaived } from "../../ledger/count-state.js";
import type { View } from "../../ledger/view.js";
import { during, noSpan } from "../member/open-nodes.js";
import { searchChoices, type Trial } from "../planner/choose-groups.js";
import { isInfeasible } from "../planner/feasibility.js";
import { maxCostlyTrials } from "../planner/tuning.js";
import { demandsOf } from "../reservation/candidate-demands.js";
import { forecastNodes } from "../reservation/forecast.js";
import { horizonFor } from "../reservation/run-time.js";
import type { Decision } from "./decision.js";

/** Finds the restarting applications that fill a `maxapplications` and have no start time. */
export function tryWaivingSlots(view: View, partition: PartitionEntry): Decision | undefined {
  const apps = [...partition.restarting].filter((app) => {
    if (!app.scopes.some((scope) => headroomAt(scope, "slot") <= 0 && occupiesSlotAt(app, scope)))
      return false;
    // A gang has no demand while its members are still being recreated.
    return [...demandsOf(app)].length > 0 && !mayRun(view, app);
  });
  return apps.length > 0 ? { kind: "waiveSlots", apps } : undefined;
}

/** Gives their slots back to the applications that can run again. */
export function restoreWaivedSlots(view: View, partition: PartitionEntry): void {
  for (const app of partition.restarting)
    if (app.life.waivesSlot && mayRun(view, app)) setSlotWaived(app, false);
}

function mayRun(view: View, app: ApplicationEntry): boolean {
  if (!isRestarting(app) || app.held !== null || app.nominatedCount > 0) return true;
  if (app.reservation?.nodes.size) return true;
  const trial: Trial = {
    budget: maxCostlyTrials,
    succeeds: (choice) => variantsOf(choice).some((demand) => hasStartTime(view, demand)),
  };
  return [...demandsOf(app)].some((demand) => searchChoices(view, demand, trial) !== "none");
}

function hasStartTime(view: View, demand: Demand): boolean {
  if (isInfeasible(view, demand)) return false;
  const horizon = { ...horizonFor(view, demand), limitsOnly: false };
  return (
    during(view, noSpan, () => forecastNodes(view, demand, horizon, undefined, true)) !== undefined
  );
}
