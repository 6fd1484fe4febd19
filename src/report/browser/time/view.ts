import type { NodeBars } from "../nodes/node-bars.js";
import { Rows } from "../nodes/rows.js";

/** The shortest period that can be shown, in ms. */
const minimum = 1000;

/** The period that all charts show, and the nodes that the node chart shows. */
export class View {
  from = 0;
  to: number;
  readonly rows: Rows;
  private readonly listeners: (() => void)[] = [];
  private isDue = false;

  /**
   * @param end  the length of the run, in ms
   * @param calendarStartAt  the timestamp of time 0; null if the run has no dates
   */
  constructor(
    readonly end: number,
    readonly calendarStartAt: number | null,
    { nodes, mostStacked }: NodeBars,
  ) {
    this.to = end;
    this.rows = new Rows(nodes, mostStacked);
  }

  get isWhole(): boolean {
    return this.from <= 0 && this.to >= this.end && this.rows.isWhole;
  }

  /** Subscribes to changes, at most once per frame. */
  onChange(listener: () => void): void {
    this.listeners.push(listener);
  }

  /** Shows a period, clamped to the run. */
  show(from: number, to: number): void {
    const length = Math.min(Math.max(to - from, minimum), this.end);
    this.from = Math.min(Math.max(from, 0), this.end - length);
    this.to = this.from + length;
    if (this.isDue) return;
    this.isDue = true;
    requestAnimationFrame(() => {
      this.isDue = false;
      for (const listener of this.listeners) listener();
    });
  }

  /**
   * Zooms around a fixed point.
   *
   * @param factor  multiplies the visible duration
   * @param at  the fixed point, from 0 (left) to 1 (right)
   * @param y  likewise from top to bottom. Without it, nodes only come into view, and never leave it.
   */
  zoom(factor: number, at = 0.5, y?: number): void {
    if (y !== undefined || factor > 1) this.rows.zoom(factor, y ?? 0.5);
    const length = this.to - this.from;
    const point = this.from + at * length;
    const next = Math.max(length * factor, minimum);
    this.show(point - at * next, point + (1 - at) * next);
  }

  /** Pans by fractions of the visible duration and nodes; positive is later and further down. */
  pan(part: number, down = 0): void {
    this.rows.pan(down);
    const by = part * (this.to - this.from);
    this.show(this.from + by, this.to + by);
  }

  showAll(): void {
    this.rows.show(0, this.rows.count);
    this.show(0, this.end);
  }
}
