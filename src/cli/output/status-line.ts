import type { Io } from "../io.js";

const eraseLine = "\r\x1b[K";

/** A self-overwriting line on stderr. Silent unless stderr is a terminal. */
export class StatusLine {
  private isShown = false;

  constructor(private readonly io: Io) {}

  get isTerminal(): boolean {
    return this.io.stderr.isTTY === true;
  }

  show(text: string): void {
    if (!this.isTerminal) return;
    this.isShown = true;
    this.io.stderr.write(`${eraseLine}${text}`);
  }

  clear(): void {
    if (this.isShown) this.io.stderr.write(eraseLine);
    this.isShown = false;
  }
}
