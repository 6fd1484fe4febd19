const least = 1000;

/** The part of the run that all charts show. */
export class TimeWindow {
  from = 0;
  to: number;
  private readonly listeners: (() => void)[] = [];
  private isDue = false;

  /**
   * @param end  the length of the run, in ms
   * @param calendarStartAt  the timestamp of time 0; null if the run has no dates
   */
  constructor(
    readonly end: number,
    readonly calendarStartAt: number | null,
  ) {
    this.to = end;
  }

  /** Whether nothing of the run is outside. */
  get isWhole(): boolean {
    return this.from <= 0 && this.to >= this.end;
  }

  /** Calls back when it has moved, once a frame at most. */
  onChange(listener: () => void): void {
    this.listeners.push(listener);
  }

  /** Shows a part of the run, or what there is of it. */
  show(from: number, to: number): void {
    const length = Math.min(Math.max(to - from, least), this.end);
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
   * Shows less or more around a point that stays where it is.
   *
   * @param factor  of the length: below 1 it goes closer
   * @param at  that point as a part of what is shown, from 0 to 1
   */
  zoom(factor: number, at = 0.5): void {
    const length = this.to - this.from;
    const point = this.from + at * length;
    const next = Math.max(length * factor, least);
    this.show(point - at * next, point + (1 - at) * next);
  }

  /** Moves by a part of what is shown; later things come from positive ones. */
  pan(part: number): void {
    const by = part * (this.to - this.from);
    this.show(this.from + by, this.to + by);
  }

  /** Shows the whole run. */
  showAll(): void {
    this.show(0, this.end);
  }
}
