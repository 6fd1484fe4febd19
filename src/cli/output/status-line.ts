import type { Io } from "../io.js";

const eraseLine = "\r\x1b[K";

/** A self-overwriting line on stderr, which a subclass draws only if `isTerminal`. */
export abstract class StatusLine {
  private isShown = false;

  constructor(protected readonly io: Io) {}

  protected get isTerminal(): boolean {
    return this.io.stderr.isTTY === true;
  }

  protected draw(text: string): void {
    this.isShown = true;
    this.io.stderr.write(`${eraseLine}${text}`);
  }

  clear(): void {
    if (this.isShown) this.io.stderr.write(eraseLine);
    this.isShown = false;
  }
}
