/** The row height at which all detail is visible. */
const fullRow = 22;
const maxHeight = 560;
const minHeight = 110;

/** The visible range of nodes. */
export class Rows {
  top = 0;
  bottom: number;
  /** The height of the plot, in CSS pixels. */
  readonly height: number;
  private readonly minimum: number;

  constructor(readonly count: number) {
    this.bottom = Math.max(1, count);
    this.height = Math.min(Math.max(count * fullRow, minHeight), maxHeight);
    this.minimum = Math.min(this.bottom, this.height / fullRow);
  }

  /** Whether all nodes are shown. */
  get isWhole(): boolean {
    return this.bottom - this.top >= Math.max(1, this.count);
  }

  /** Zooms around a point, from 0 (top) to 1 (bottom). */
  zoom(factor: number, at: number): void {
    const shown = this.bottom - this.top;
    const next = Math.min(Math.max(shown * factor, this.minimum), Math.max(1, this.count));
    this.show(this.top + at * (shown - next), next);
  }

  /** Pans by a fraction of the visible range. */
  pan(part: number): void {
    const shown = this.bottom - this.top;
    this.show(this.top + part * shown, shown);
  }

  /** Pans just enough to show a node. */
  reveal(node: number): void {
    const shown = this.bottom - this.top;
    if (node < this.top) this.show(node, shown);
    if (node + 1 > this.bottom) this.show(node + 1 - shown, shown);
  }

  /** Shows all nodes. */
  showAll(): void {
    this.show(0, Math.max(1, this.count));
  }

  private show(top: number, shown: number): void {
    this.top = Math.min(Math.max(0, top), Math.max(1, this.count) - shown);
    this.bottom = this.top + shown;
  }
}
