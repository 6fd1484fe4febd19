import { Gatekeeper } from "../../core/flow/cycle/gatekeeper.js";
import { isStop, type Stop } from "../../core/flow/cycle/stop.js";
import { tryAsk } from "../../core/flow/cycle/try-ask.js";
import { tryDemand } from "../../core/flow/cycle/try-demand.js";
import { courseOf, needsNodesAtOnce, usesStartGate } from "../../core/index/course.js";
import { heedsNobody } from "../../core/index/door.js";
import type { MemberEntry } from "../../core/index/entries.js";
import type { View } from "../../core/ledger/view.js";
import { demandFor } from "../obstacles/describe-stop.js";
import { firstOfGang, ObstacleFinder } from "../obstacles/find-obstacle.js";

/** What blocks an ask or its gang if it is tried first; undefined: nothing. */
export function attempt(view: View, ask: MemberEntry): Stop | undefined {
  if (ask.bundle !== null && courseOf(ask.bundle) === "takeover") {
    return new ObstacleFinder(view).mayReplace(ask.bundle) ? undefined : refused;
  }
  const demand = demandFor(ask);
  const atGate =
    demand.isGang && usesStartGate(ask.app)
      ? new Gatekeeper(view).ask(firstOfGang(ask.app))
      : undefined;
  // The gate `quota` admits a gang as soon as one placeholder fits, but the job needs all of them.
  const isDecided = atGate !== undefined && (isStop(atGate) || needsNodesAtOnce(demand));
  const outcome = isDecided ? atGate : demand.isGang ? tryDemand(view, demand) : tryAsk(view, ask);
  return isStop(outcome) ? outcome : undefined;
}

/** Only the host can block a placeholder replacement. */
const refused: Stop = { at: "host", heeds: heedsNobody };

/** Whether an ask waits for the start of its gang. */
export function isWithGang({ bundle }: MemberEntry): boolean {
  return bundle !== null && courseOf(bundle) === "gang";
}
