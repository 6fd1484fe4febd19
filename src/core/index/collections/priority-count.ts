/** The priority of an application or queue without pending asks: the lowest 32-bit integer. */
export const noPriority = -2147483648;

/** A multiset of priorities that tracks its maximum. */
export class PriorityCount {
  /** The highest priority counted, or `noPriority`. */
  highest = noPriority;
  private highestCount = 0;
  /** The counts of the others. Most applications have one priority, and so need no map. */
  private lower: Map<number, number> | null = null;

  add(priority: number): void {
    if (priority === this.highest) this.highestCount += 1;
    else if (priority < this.highest) this.addLower(priority, 1);
    else {
      if (this.highestCount > 0) this.addLower(this.highest, this.highestCount);
      this.highest = priority;
      this.highestCount = 1;
    }
  }

  remove(priority: number): void {
    if (priority !== this.highest) this.addLower(priority, -1);
    else if (this.highestCount > 1) this.highestCount -= 1;
    else this.dropHighest();
  }

  private addLower(priority: number, change: number): void {
    this.lower ??= new Map();
    const count = (this.lower.get(priority) ?? 0) + change;
    if (count > 0) this.lower.set(priority, count);
    else this.lower.delete(priority);
  }

  private dropHighest(): void {
    this.highest = noPriority;
    for (const priority of this.lower?.keys() ?? [])
      this.highest = Math.max(this.highest, priority);
    this.highestCount = this.lower?.get(this.highest) ?? 0;
    this.lower?.delete(this.highest);
  }
}
