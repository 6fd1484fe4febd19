/** The ranks in use in a task group, so that a replacement gets the rank of the lost member. */
export class FreeRanks {
  private readonly uses = new Map<number, number>();
  /** No lower rank is free. */
  private floor = 0;

  get lowest(): number {
    while (this.uses.has(this.floor)) this.floor += 1;
    return this.floor;
  }

  count(rank: number, one: 1 | -1): void {
    const uses = (this.uses.get(rank) ?? 0) + one;
    if (uses > 0) this.uses.set(rank, uses);
    else this.uses.delete(rank);
    this.floor = Math.min(this.floor, rank);
  }
}
