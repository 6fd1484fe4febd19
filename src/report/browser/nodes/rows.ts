/** The least row height at which all detail is visible. */
const minFullRow = 22;
/** The height at which one of many bands is visible. Eight fit the least row. */
const fullBand = minFullRow / 8;
const maxHeight = 560;
const minHeight = 110;

/** The visible range of nodes. */
export class Rows {
  top = 0;
  bottom: number;
  /** The height of the plot, in CSS pixels. */
  readonly height: number;
  private readonly minimum: number;

  /** @param mostStacked  the most bands that lie above each other in a row */
  constructor(
    readonly count: number,
    mostStacked: number,
  ) {
    const fullRow = Math.min(Math.max(minFullRow, Math.round(mostStacked * fullBand)), maxHeight);
    this.bottom = Math.max(1, count);
    this.height = Math.min(Math.max(count * fullRow, minHeight), maxHeight);
    this.minimum = Math.min(this.bottom, this.height / fullRow);
  }

  /** Whether all nodes are shown. */
  get isWhole(): boolean {
    return this.bottom - this.top >= this.count;
  }

  /** Zooms around a point, from 0 (top) to 1 (bottom). */
  zoom(factor: number, at: number): void {
    const shown = this.bottom - this.top;
    const next = Math.max(shown * factor, this.minimum);
    const top = this.top + at * (shown - next);
    this.show(top, top + next);
  }

  /** Pans by a fraction of the visible range. */
  pan(part: number): void {
    const by = part * (this.bottom - this.top);
    this.show(this.top + by, this.bottom + by);
  }

  /** Pans just enough to show a node. */
  reveal(node: number): void {
    const shown = this.bottom - this.top;
    if (node < this.top) this.show(node, node + shown);
    if (node + 1 > this.bottom) this.show(node + 1 - shown, node + 1);
  }

  /** Shows a range, clamped to the cluster. One that is too small grows around its middle. */
  show(top: number, bottom: number): void {
    const all = Math.max(1, this.count);
    const shown = Math.min(Math.max(bottom - top, this.minimum), all);
    this.top = Math.min(Math.max(0, (top + bottom - shown) / 2), all - shown);
    this.bottom = this.top + shown;
  }
}
