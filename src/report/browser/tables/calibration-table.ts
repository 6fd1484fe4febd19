import { calibrationRows } from "../../metrics/calibration.js";
import type { Summary } from "../../summary.js";
import { make } from "../dom.js";
import { renderCount, renderQueue, renderTime } from "../format.js";
import { plainTable } from "./plain-table.js";

/** Shows recorded and simulated waits side by side, if the log records any. */
export function fillCalibration(host: HTMLElement, { queues, total }: Summary): void {
  if (total.calibration === undefined) return;
  const titles = [
    "",
    "jobs",
    ...["mean", "median", "p95"].flatMap((name) => [`recorded ${name}`, `simulated ${name}`]),
  ];
  const rows = calibrationRows(total.calibration, queues).map((row) => [
    renderQueue(row.name),
    renderCount(row.jobs),
    ...(["mean", "p50", "p95"] as const).flatMap((figure) =>
      [row.recorded, row.simulated].map((side) => renderTime(side[figure])),
    ),
  ]);
  const hint = "A large gap suggests limits, outages or policies that the simulation lacks.";
  host.append(make("p", { class: "hint" }, hint), plainTable(titles, rows));
  host.hidden = false;
}
