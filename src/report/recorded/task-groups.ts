import { ascending } from "../../core/base/order.js";
import { amountOf, type Resources, typesOf } from "../../core/model/resources/resources.js";
import type { JobSeen, MemberSeen } from "../../sim/workload.js";

/** The asks of the current attempt, minus the lost members that will be requested again. */
interface Wanted {
  members: number;
  placeholders: number;
}

/** Infers the task groups of a job from its asks: the largest count in any attempt. */
export class TaskGroups implements Pick<JobSeen, "groups"> {
  private readonly byKind = new Map<string, Wanted & { seen: MemberSeen }>();

  /** The groups, sorted by name. */
  get groups(): readonly MemberSeen[] {
    const seen = [...this.byKind.values()].map((kind) => kind.seen);
    return seen.sort(ascending(({ name }) => name));
  }

  /** Starts another attempt. */
  startOver(): void {
    for (const kind of this.byKind.values()) Object.assign(kind, { members: 0, placeholders: 0 });
  }

  /**
   * Raises the size of each group to what is wanted now. Call it after all events of a call, in
   * which a replacement may be requested before the member that it replaces is gone.
   *
   * @param leaving  the groups of the members that are being preempted, which do not count
   */
  notePeak(leaving: readonly MemberSeen[]): void {
    const byKind = Map.groupBy(leaving, ({ name, size }) => keyOf(name, size));
    for (const [key, kind] of this.byKind) {
      const members = Math.max(kind.members - (byKind.get(key)?.length ?? 0), kind.placeholders);
      if (members > kind.seen.members) kind.seen = { ...kind.seen, members };
    }
  }

  /** Counts an ask. A placeholder and its replacement are one member. */
  ask(name: string, size: Resources, placeholder: boolean): MemberSeen {
    const key = keyOf(name, size);
    const kind = this.byKind.getOrInsertComputed(key, () => ({
      members: 0,
      placeholders: 0,
      seen: { name, size, members: 0 },
    }));
    kind[placeholder ? "placeholders" : "members"] += 1;
    return kind.seen;
  }

  /** Stops counting a member that was lost before it finished. */
  lose({ name, size }: MemberSeen): void {
    const kind = this.byKind.get(keyOf(name, size));
    if (kind !== undefined) kind.members -= 1;
  }

  get wanted(): Readonly<Wanted> {
    const sum = { members: 0, placeholders: 0 };
    for (const { members, placeholders } of this.byKind.values()) {
      sum.members += members;
      sum.placeholders += placeholders;
    }
    return sum;
  }
}

function keyOf(name: string, size: Resources): string {
  return JSON.stringify([name, ...typesOf(size).map((type) => [type, amountOf(size, type)])]);
}
