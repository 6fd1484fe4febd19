import type { MemberEntry } from "../entries.js";

/** The members of one task group, counted against its minimum, and the ranks that they use. */
export class GroupCount {
  /** How many of its members are live, placeholders included. */
  live = 0;
  /** The live allocations that are real members. */
  running = 0;
  /** The most real members that have run at once, less those that have succeeded. */
  peak = 0;
  /**
   * How many members were taken out of the minimum for now. For example, a group has 4
   * placeholders, but only 3 real members ask. When the unused placeholder is released, the minimum
   * becomes 3, and this becomes 1.
   */
  postponed = 0;
  /** Whether it is counted among the groups with a surplus. */
  isAboveMinimum = false;
  /** The pending placeholder asks. */
  readonly placeholders = new Set<MemberEntry>();
  /** The pending real asks. */
  readonly asks = new Set<MemberEntry>();

  private ranks: readonly [real: FreeRanks, placeholder: FreeRanks] | null = null;

  constructor(
    readonly name: string,
    public minimum: number,
  ) {}

  ranksOf(placeholder: boolean): FreeRanks {
    this.ranks ??= [new FreeRanks(), new FreeRanks()];
    return this.ranks[placeholder ? 1 : 0];
  }

  get missing(): number {
    return Math.max(0, this.minimum - this.live);
  }
}

/** The ranks in use in a task group, so that a replacement gets the rank of the lost member. */
class FreeRanks {
  private readonly uses = new Map<number, number>();
  /** All ranks below this one are in use. */
  private floor = 0;

  get lowest(): number {
    while (this.uses.has(this.floor)) this.floor += 1;
    return this.floor;
  }

  /** Counts a member with this rank in (1) or out (-1). */
  count(rank: number, one: 1 | -1): void {
    const uses = (this.uses.get(rank) ?? 0) + one;
    if (uses > 0) this.uses.set(rank, uses);
    else this.uses.delete(rank);
    this.floor = Math.min(this.floor, rank);
  }
}
