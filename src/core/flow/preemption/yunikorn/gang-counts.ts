import type { ApplicationEntry, MemberEntry } from "../../../index/entries.js";

/** Lazily counts the allocated members of each task group. */
export class GangCounts {
  private readonly known = new Map<ApplicationEntry, ReadonlyMap<string, number>>();

  /**
   * Whether evicting a member would break a complete gang.
   *
   * @param evicted  the number of earlier victims in its task group
   */
  isBrokenWithout({ app, shape }: MemberEntry, evicted: number): boolean {
    const { partition, groups, life } = app;
    const group = groups.get(shape.taskGroupName ?? "");
    if (!partition.choices.sparesGangs || group === undefined || life.timedOut) return false;
    const live = this.liveCountsOf(app);
    const isWhole = [...groups.values()].every(({ name, count }) => (live.get(name) ?? 0) >= count);
    return isWhole && (live.get(group.name) ?? 0) - evicted <= group.count;
  }

  private liveCountsOf(app: ApplicationEntry): ReadonlyMap<string, number> {
    return this.known.getOrInsertComputed(app, () => {
      const live = new Map<string, number>();
      for (const { status, released, shape } of app.members.values()) {
        const isLive = released === null || released === "PLACEHOLDER_REPLACED";
        if (status !== "allocated" || !isLive) continue;
        const name = shape.taskGroupName ?? "";
        live.set(name, (live.get(name) ?? 0) + 1);
      }
      return live;
    });
  }
}
