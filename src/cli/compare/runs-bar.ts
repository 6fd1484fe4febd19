import { renderShortDuration } from "../../report/short-duration.js";
import type { Io } from "../io.js";
import { StatusLine } from "../status-line.js";

const width = 30;

/** A terminal progress bar for a number of runs. */
export class RunsBar {
  private readonly line: StatusLine;
  private readonly startedAt: number;

  constructor(
    private readonly io: Io,
    private readonly runs: number,
  ) {
    this.line = new StatusLine(io);
    this.startedAt = io.now();
    this.show(0);
  }

  /** Shows the finished runs and the estimated time left. */
  show(done: number): void {
    const full = Math.round((width * done) / this.runs);
    const bar = `${"#".repeat(full)}${"-".repeat(width - full)}`;
    const left = ((this.io.now() - this.startedAt) / done) * (this.runs - done);
    const rest = done === 0 ? "" : `, about ${renderShortDuration(left)} left`;
    this.line.show(`[${bar}] ${done} of ${this.runs} runs${rest}`);
  }

  /** Erases the bar. */
  clear(): void {
    this.line.clear();
  }
}
