import type { MemberEntry, NodeEntry, QueueEntry } from "../../../index/entries.js";
import { freeOn } from "../../../index/nodes/capacity.js";
import { headroomAt } from "../../../index/queues/headroom.js";
import { type Amounts, addTo, type Size, takeFrom } from "../../../model/resources/amounts.js";

/** An ask's shortfall per resource type during victim selection. */
export class Lack {
  private readonly amounts: Amounts = [];

  /** @param site null if victims on any node help */
  private constructor(
    size: Size,
    private readonly site: NodeEntry | null,
    roomFor: (type: number) => number,
  ) {
    addTo(this.amounts, size);
    for (const type of size.types) this.amounts[type] = (this.amounts[type] ?? 0) - roomFor(type);
  }

  /** The shortfall on a node, counting the given resources as free. */
  static on(node: NodeEntry, { size }: MemberEntry, coming: Amounts = []): Lack {
    return new Lack(size, node, (type) => freeOn(node, type) + (coming[type] ?? 0));
  }

  /** The largest shortfall among the ask's queues. Each victim relieves them equally. */
  static onWay({ app, size }: MemberEntry): Lack {
    return new Lack(size, null, (type) => {
      let least = Number.POSITIVE_INFINITY;
      for (let queue: QueueEntry | null = app.queue; queue !== null; queue = queue.parent) {
        least = Math.min(least, headroomAt(queue, type));
      }
      return least;
    });
  }

  get isMet(): boolean {
    return this.amounts.every((amount) => amount <= 0);
  }

  /** Whether evicting a member reduces the shortfall. */
  isHelpedBy({ size }: MemberEntry): boolean {
    return size.types.some((type) => (this.amounts[type] ?? 0) > 0);
  }

  remove({ size, node }: MemberEntry): void {
    if (this.site === null || this.site === node) takeFrom(this.amounts, size);
  }

  putBack({ size, node }: MemberEntry): void {
    if (this.site === null || this.site === node) addTo(this.amounts, size);
  }
}

/** State that tracks tentative evictions. */
interface Trial {
  remove(member: MemberEntry): void;
  putBack(member: MemberEntry): void;
}

/** Drops unnecessary victims, starting with the most expensive ones at the end. */
export function withoutSpare(
  victims: readonly MemberEntry[],
  trials: readonly Trial[],
  isEnough: () => boolean,
): readonly MemberEntry[] {
  const needed = [...victims].reverse().filter((victim) => {
    for (const trial of trials) trial.putBack(victim);
    if (isEnough()) return false;
    for (const trial of trials) trial.remove(victim);
    return true;
  });
  return needed.reverse();
}
