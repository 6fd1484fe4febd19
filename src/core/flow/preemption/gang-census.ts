import type { ApplicationEntry, MemberEntry } from "../../index/entries.js";

/** Lazily counts the allocated members of each task group. */
export class GangCensus {
  private readonly known = new Map<ApplicationEntry, ReadonlyMap<string, number>>();

  /**
   * Whether evicting a member would break a complete gang.
   *
   * @param gone  the number of earlier victims in its task group
   */
  isBrokenWithout({ app, shape }: MemberEntry, gone: number): boolean {
    const { partition, groups, life } = app;
    const group = groups.get(shape.taskGroupName ?? "");
    if (!partition.choices.sparesGangs || group === undefined || life.timedOut) return false;
    const standing = this.standingIn(app);
    const isWhole = [...groups.values()].every(
      ({ name, count }) => (standing.get(name) ?? 0) >= count,
    );
    return isWhole && (standing.get(group.name) ?? 0) - gone <= group.count;
  }

  private standingIn(app: ApplicationEntry): ReadonlyMap<string, number> {
    const known = this.known.get(app);
    if (known !== undefined) return known;
    const standing = new Map<string, number>();
    for (const { place, released, shape } of app.members.values()) {
      const stays = released === null || released === "PLACEHOLDER_REPLACED";
      if (place !== "allocated" || !stays) continue;
      const name = shape.taskGroupName ?? "";
      standing.set(name, (standing.get(name) ?? 0) + 1);
    }
    this.known.set(app, standing);
    return standing;
  }
}
