import { renderPercent } from "../../query/render-amount.js";
import { renderSpan } from "../../report/render-summary.js";
import type { Progress } from "../../sim/run/simulate.js";
import type { Io } from "../io.js";
import { StatusLine } from "./status-line.js";

const intervalMs = 100;

/** Shows the progress of a simulation on a terminal. */
export class ProgressLine {
  private readonly line: StatusLine;
  private shownAt = Number.NEGATIVE_INFINITY;

  constructor(private readonly io: Io) {
    this.line = new StatusLine(io);
  }

  show({ now: at, settled, jobs }: Progress): void {
    if (!this.line.isTerminal) return;
    const now = this.io.now();
    if (now - this.shownAt < intervalMs) return;
    this.shownAt = now;
    const percent = renderPercent(settled / Math.max(1, jobs));
    this.line.show(`${percent}  ${settled} of ${jobs} jobs done  at ${renderSpan(at)}`);
  }

  clear(): void {
    this.line.clear();
  }
}
