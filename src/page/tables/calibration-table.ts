import type { Summary } from "../../report/summary.js";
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
  const rows = [total, ...(queues.length > 1 ? queues : [])].flatMap((each) => {
    const { queue, displayName = queue, calibration } = each;
    if (calibration === undefined) return [];
    const { jobs, recorded, simulated } = calibration;
    const waits = (["mean", "p50", "p95"] as const).flatMap((name) => [
      recorded[name],
      simulated[name],
    ]);
    const cells = [renderCount(jobs), ...waits.map((ms) => renderTime(ms))];
    return [[renderQueue(displayName), ...cells]];
  });
  const hint = "A large gap suggests limits, outages or policies that the simulation lacks.";
  host.append(make("p", { class: "hint" }, hint), plainTable(titles, rows));
  host.hidden = false;
}
