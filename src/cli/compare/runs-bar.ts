import { renderPercent } from "../../query/render-amount.js";
import { renderShortDuration } from "../../report/short-duration.js";
import type { Io } from "../io.js";
import { StatusLine } from "../output/status-line.js";

const width = 30;
const intervalMs = 200;

/** A terminal progress bar for a number of runs. */
export class RunsBar extends StatusLine {
  private readonly startedAt: number;
  private shown = { done: -1, at: 0 };

  constructor(
    io: Io,
    private readonly runs: number,
  ) {
    super(io);
    this.startedAt = io.now();
    this.show(0);
  }

  /**
   * Shows the finished runs and the estimated time left.
   *
   * @param worked  `done` plus the finished parts of the runs in progress
   */
  show(done: number, worked: number = done): void {
    if (!this.isTerminal) return;
    const at = this.io.now();
    if (done === this.shown.done && at - this.shown.at < intervalMs) return;
    this.shown = { done, at };
    const part = worked / this.runs;
    const bar = "#".repeat(Math.round(width * part)).padEnd(width, "-");
    const left = ((at - this.startedAt) / part) * (1 - part);
    // The start of a run is mostly loading, which says little about the rest.
    const rest = worked < 0.05 ? "" : `, about ${renderShortDuration(left)} left`;
    this.draw(`[${bar}] ${renderPercent(part)}, ${done} of ${this.runs} runs${rest}`);
  }
}
