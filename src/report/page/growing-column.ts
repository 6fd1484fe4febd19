const initialLength = 1024;

/** A growable array of doubles. */
export class GrowingColumn {
  private values = new Float64Array(initialLength);
  private end = 0;

  push(value: number): void {
    if (this.end === this.values.length) {
      const larger = new Float64Array(2 * this.end);
      larger.set(this.values);
      this.values = larger;
    }
    this.values[this.end++] = value;
  }

  /** Adds to the last number. */
  raise(by: number): void {
    this.values[this.end - 1] = (this.values[this.end - 1] ?? 0) + by;
  }

  /** A view of the current content. */
  take(): Float64Array {
    return this.values.subarray(0, this.end);
  }
}
