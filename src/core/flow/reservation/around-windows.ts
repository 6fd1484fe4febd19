import type { Millis } from "../../base/time.js";
import type { Demand } from "../../index/asks/demand.js";
import { holdsWhenEmpty } from "../../index/nodes/node-pool.js";
import type { Span } from "../../index/nodes/windows.js";
import type { View } from "../../ledger/view.js";
import type { Horizon } from "../../model/partition/reservation.js";
import { noSpan, openNodes, spanOf } from "../member/open-nodes.js";
import { fitsOnlyInSum } from "../planner/assumed-members.js";
import { eligibleNodes } from "../planner/feasibility.js";
import { spareAt } from "./count-forecast.js";
import type { Forecast } from "./forecast.js";
import { maxWindowForecasts } from "./tuning.js";

// With windows, waiting can also make a job fit less. A job of 2 h whose nodes are free at 3:00
// cannot start before a window from 4:00 to 6:00. Between two ends of windows, nodes only close. So
// a forecast on the nodes that are open at one time is a lower bound until the next end. If its own
// nodes are still open at its start, it is the answer. Otherwise the search goes on from that start
// or from the next end that may help, whichever comes first.

/** The earliest start on nodes that stay open for the whole run-time limit of a demand. */
export function forecastAroundWindows(
  demand: Demand,
  horizon: Horizon,
  forecastDuring: (span: Span) => Forecast | undefined,
): Forecast | undefined {
  const { app } = demand;
  // A remainder that fits only in sum may count on any node that was open to its forecast.
  const isInSum = fitsOnlyInSum(demand);
  const staysOpen = ({ placements }: Forecast, assumed: Span, at: Millis): boolean =>
    (isInSum
      ? [...app.partition.windows.nodes].filter(openNodes(demand, assumed))
      : placements.map(({ node }) => node)
    ).every(openNodes(demand, spanOf(app, at)));
  const earliest = forecastDuring(noSpan);
  if (earliest === undefined || staysOpen(earliest, noSpan, earliest.startAt)) return earliest;
  let from = earliest.startAt;
  for (let round = 0; round < maxWindowForecasts && Number.isFinite(from); round++) {
    const assumed = spanOf(app, from);
    const found = forecastDuring(assumed);
    const startAt = Math.max(from, found?.startAt ?? Number.POSITIVE_INFINITY);
    const mayStart = (span: Span, nextEnd: Millis): boolean =>
      nextEnd > startAt || (forecastDuring(span)?.startAt ?? nextEnd) < nextEnd;
    from = Math.min(startAt, app.partition.windows.findEnd(assumed, mayStart) ?? startAt);
    if (found === undefined || from < startAt || !staysOpen(found, assumed, startAt)) continue;
    if (startAt === found.startAt) return found;
    // A growing gang lends no nodes, because it may still start before the window.
    const spare = horizon.growingID === undefined ? spareAt(demand, horizon, startAt) : 0;
    return { ...found, startAt, spare };
  }
  return undefined;
}

/** The first time from `from` on at which enough nodes are open to a demand; undefined: never. */
export function findOpening(view: View, demand: Demand, from: Millis): Millis | undefined {
  const { app, bounds } = demand;
  if (!app.partition.windows.startsBefore(spanOf(app, from).until)) return from;
  const eligible = [...eligibleNodes(view, demand)];
  const fits = (span: Span): boolean => {
    const open = eligible.filter(openNodes(demand, span));
    return bounds.every((bound) => holdsWhenEmpty(open, bound));
  };
  return fits(spanOf(app, from)) ? from : app.partition.windows.findEnd(spanOf(app, from), fits);
}
