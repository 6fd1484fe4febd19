/** Reference counts of the resource types used in a partition. */
export class NamedTypes {
  private readonly uses: number[] = [];
  private named = 0;

  /** @param types the types that are always present */
  constructor(types: readonly number[] = []) {
    this.count(types, 1);
  }

  /** How many types are in use. */
  get size(): number {
    return this.named;
  }

  has(type: number): boolean {
    return (this.uses[type] ?? 0) > 0;
  }

  count(types: readonly number[], one: 1 | -1): void {
    for (const type of types) {
      while (this.uses.length <= type) this.uses.push(0);
      const before = this.has(type);
      this.uses[type] = (this.uses[type] ?? 0) + one;
      this.named += Number(this.has(type)) - Number(before);
    }
  }
}
