import type { GangMinimum } from "../../core/model/application/gang.js";

type Member = { readonly group: { readonly name: string } };

/**
 * Compares the members of a gang with its minimum, as the scheduler does: a member counts from its
 * placement until it is lost or chosen as a victim, and also after it has succeeded.
 */
export class Minimum {
  private readonly groups = new Map<string, { needed: number; readonly present: Set<Member> }>();

  constructor(groups: readonly GangMinimum[] = []) {
    for (const { name, minMember } of groups) this.raise(name, minMember);
  }

  /** Adds members to the minimum of a task group. */
  raise(name: string, count: number): void {
    const { needed = 0, present = new Set<Member>() } = this.groups.get(name) ?? {};
    this.groups.set(name, { needed: needed + count, present });
  }

  add(member: Member): void {
    this.groups.get(member.group.name)?.present.add(member);
  }

  delete(member: Member): void {
    this.groups.get(member.group.name)?.present.delete(member);
  }

  get isMet(): boolean {
    for (const { needed, present } of this.groups.values()) if (present.size < needed) return false;
    return true;
  }
}
