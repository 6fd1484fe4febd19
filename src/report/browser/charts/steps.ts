import { bisect } from "../../../core/base/bisect.js";

/** A value that changes at discrete times and is constant between them; 0 before the first. */
export class Steps {
  /** The area under the steps up to each change. */
  private readonly areas: Float64Array;

  /** @param at  ascending times; `values[i]` holds from `at[i]` */
  constructor(
    readonly at: Float64Array,
    readonly values: Float64Array,
  ) {
    let area = 0;
    this.areas = at.map((time, i) => {
      area += (values[i - 1] ?? 0) * (time - (at[i - 1] ?? time));
      return area;
    });
  }

  /** Accumulates changes, keyed by time. */
  static fromChanges(changes: ReadonlyMap<number, number>): Steps {
    const at = Float64Array.from(changes.keys()).sort();
    let value = 0;
    const values = at.map((time) => {
      value += changes.get(time) ?? 0;
      return value;
    });
    return new Steps(at, values);
  }

  /** The mean from `from` until just before `to`. */
  mean(from: number, to: number): number {
    const index = this.indexAt(from);
    if ((this.at[index + 1] ?? to) >= to) return this.values[index] ?? 0;
    return (this.areaUntil(to) - this.areaUntil(from)) / (to - from);
  }

  /** The area under the steps before a time. */
  areaUntil(time: number): number {
    const i = this.indexAt(time);
    return (this.areas[i] ?? 0) + (this.values[i] ?? 0) * (time - (this.at[i] ?? time));
  }

  /** The times of the changes after `from`, up to `to`. */
  changesIn(from: number, to: number): Float64Array {
    return this.at.subarray(this.indexAt(from) + 1, this.indexAt(to) + 1);
  }

  /** The last change at or before a time; -1 if there is none. */
  private indexAt(time: number): number {
    return bisect(0, this.at.length, (i) => (this.at[i] ?? 0) <= time) - 1;
  }
}

const maxSteps = 600;

/**
 * Puts several series on common times for drawing. If there are too many changes to draw, each
 * step is the mean of its interval, which preserves the area.
 */
export function alignSteps(
  series: readonly Steps[],
  from: number,
  to: number,
): { readonly at: Float64Array; readonly values: Float64Array[] } {
  const changes = series.map((steps) => steps.changesIn(from, to));
  const times = changes.some(({ length }) => length > maxSteps)
    ? Array.from({ length: maxSteps }, (_, i) => from + ((to - from) * i) / maxSteps)
    : changes.flatMap((each) => [...each]);
  const at = Float64Array.from(new Set([from, ...times, to])).sort();
  return {
    at,
    values: series.map((steps) => at.map((time, i) => steps.mean(time, at[i + 1] ?? to))),
  };
}
