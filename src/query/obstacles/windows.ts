import { optional } from "../../core/base/optional.js";
import { isFailure } from "../../core/flow/cycle/failure.js";
import { tryDemand } from "../../core/flow/cycle/try-demand.js";
import { during, noSpan, spanOf } from "../../core/flow/member/open-nodes.js";
import { blockingReservations } from "../../core/flow/reservation/backfill.js";
import { distrusts } from "../../core/flow/reservation/run-time.js";
import type { Demand } from "../../core/index/asks/demand.js";
import type { Span } from "../../core/index/nodes/windows.js";
import type { ReservationEntry } from "../../core/index/reservations/reservation-entry.js";
import type { View } from "../../core/ledger/view.js";
import type { Obstacle } from "../../core/model/obstacle.js";

/** The pending reason of a demand that would fit but for windows. Source: K-16. */
export function describeWindows(view: View, demand: Demand): Obstacle | undefined {
  const { app } = demand;
  const { windows } = app.partition;
  const { from, until } = spanOf(app, view.now);
  const fits = (span: Span, blocking: readonly ReservationEntry[] = []): boolean =>
    !isFailure(during(view, span, () => tryDemand(view, demand, blocking)));
  if (!windows.startsBefore(until) || !fits(noSpan)) return undefined;
  const opensAt = windows.listAfter(from, "ends").find((at) => fits(spanOf(app, at))) ?? null;
  const holders = blockingReservations(view, demand);
  const backfillUntil = [
    ...windows.listAfter(from, "starts"),
    ...holders.map(({ startAt }) => startAt),
  ]
    .filter((at) => at > from && at < until)
    .sort((a, b) => b - a)
    .find((at) =>
      fits(
        { from, until: at },
        holders.filter((entry) => entry.startAt < at || distrusts(entry, app)),
      ),
    );
  return { kind: "window", opensAt, ...optional("backfillUntil", backfillUntil) };
}
