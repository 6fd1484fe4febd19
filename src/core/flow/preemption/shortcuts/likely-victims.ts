import type { QueueEntry } from "../../../index/entries.js";
import type { ListedVictim, VictimList } from "../../../index/preemption/victim-list.js";
import type { Sum } from "../../../model/resources/amounts.js";
import type { VictimRules } from "../units/victim-rules.js";

/**
 * The allocations that remain once the rules have refused whole sizes and priorities. A queue that
 * is 2 GPUs above its fair share may refuse all its jobs of 8, and one question shows that.
 */
export class LikelyVictims {
  /** Whether a list has left out an allocation because of its size. */
  hasRefused = false;
  private knownKey: string | undefined;

  /** @param onRefusal  called when a size is refused */
  constructor(
    private readonly rules: VictimRules,
    readonly victimsIn: (leaf: QueueEntry) => VictimList,
    private readonly onRefusal: () => void,
  ) {}

  listIn(leaf: QueueEntry): ListedVictim[] {
    return this.victimsIn(leaf).victims.filter(this.testFor(leaf));
  }

  hasAnyIn(leaf: QueueEntry): boolean {
    return this.victimsIn(leaf).victims.some(this.testFor(leaf));
  }

  /** Equal for preemptors with the same list in every leaf. Read it before any eviction. */
  get key(): string {
    if (this.knownKey !== undefined) return this.knownKey;
    let key = "";
    for (const [leaf, highest] of this.rules.leaves) {
      key += ` ${leaf.path} ${highest} `;
      for (const size of this.victimsIn(leaf).unitSizes) key += Number(this.refuses(leaf, size));
    }
    this.knownKey = key;
    return key;
  }

  private testFor(leaf: QueueEntry): (victim: ListedVictim) => boolean {
    const mayHaveEnded = this.victimsIn(leaf).changed.size > 0;
    const highest = this.rules.leaves.get(leaf) ?? Number.NEGATIVE_INFINITY;
    const verdicts = new Map<Sum, boolean>();
    return ({ member, priority, unitSize: size }) => {
      const known = size === null ? false : verdicts.get(size);
      if (known === true || priority > highest) return false;
      if (
        mayHaveEnded &&
        member.status !== "held" &&
        (member.node === null || member.released !== null)
      )
        return false;
      if (size === null || known === false) return true;
      const isRefused = this.refuses(leaf, size);
      verdicts.set(size, isRefused);
      this.hasRefused ||= isRefused;
      if (isRefused) this.onRefusal();
      return !isRefused;
    };
  }

  /** Under nested fair shares, a later victim may make a refused size legal. */
  private refuses(leaf: QueueEntry, size: Sum): boolean {
    const { refusesSize, fairShares } = this.rules;
    return !fairShares?.isNested && refusesSize?.(leaf, size) === true;
  }
}
