import { renderPercent } from "../../query/render-amount.js";
import { renderSpan } from "../../report/render-summary.js";
import type { Progress } from "../../sim/run/simulate.js";
import { StatusLine } from "./status-line.js";

const intervalMs = 100;

/** Shows the progress of a simulation on a terminal. */
export class ProgressLine extends StatusLine {
  private shownAt = Number.NEGATIVE_INFINITY;

  show({ now: at, settled, jobs }: Progress): void {
    if (!this.isTerminal) return;
    const now = this.io.now();
    if (now - this.shownAt < intervalMs) return;
    this.shownAt = now;
    const percent = renderPercent(settled / Math.max(1, jobs));
    this.draw(`${percent}  ${settled} of ${jobs} jobs done  at ${renderSpan(at)}`);
  }
}
