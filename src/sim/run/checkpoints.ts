import type { Millis } from "../../core/base/time.js";
import { leastLostMs } from "../../core/model/application/allocation.js";
import { type Pod, type Pods, rankOf } from "./pods.js";
import type { World } from "./world.js";

/** The checkpoints of one job. Each pod saves its work at a fixed interval from its start. */
export class Checkpoints {
  private readonly intervalMs: Millis;
  private isScheduled = false;
  /** The saved run time of each member of an elastic gang. They do not all start at once. */
  private kept: Map<string, Millis> | undefined;

  constructor(
    private readonly applicationID: string,
    private readonly pods: Pods,
    private readonly world: World,
  ) {
    this.intervalMs = world.settings.checkpointIntervalMs ?? 0;
  }

  /** The run time in a pod's latest checkpoint. */
  savedBy({ worksSince, restoredMs }: Pod): Millis {
    if (worksSince === null || this.intervalMs <= 0) return restoredMs;
    return restoredMs + this.latestAfter(worksSince) - worksSince;
  }

  /** Keeps a pod's latest checkpoint for the same member in the job's next attempt. */
  keep(pod: Pod): void {
    this.kept ??= new Map();
    if (!pod.placeholder) this.kept.set(memberOf(pod), this.savedBy(pod));
  }

  keptFor(pod: Pod): Millis {
    return this.kept?.get(memberOf(pod)) ?? 0;
  }

  /**
   * Reports the job's checkpoints after a time to the scheduler, for as long as pods run. When it
   * chooses victims, the scheduler counts the work that would be lost from the latest checkpoint.
   */
  reportAfter(since: Millis): void {
    const { world, intervalMs } = this;
    if (this.isScheduled || intervalMs <= 0 || world.settings.profile !== "batch") return;
    this.isScheduled = true;
    // More frequent reports would not change the lost work that the scheduler counts.
    const stepMs = intervalMs * Math.max(1, Math.floor(leastLostMs / intervalMs));
    world.schedule(Math.max(world.now + 1, Math.ceil(since + stepMs)), () => this.report());
  }

  /** Reports the oldest of the pods' latest checkpoints, because an application has only one. */
  private report(): void {
    this.isScheduled = false;
    let at = Infinity;
    for (const { worksSince } of this.pods)
      if (worksSince !== null) at = Math.min(at, this.latestAfter(worksSince));
    if (at === Infinity) return;
    const { applicationID } = this;
    this.world.send({ kind: "updateApplication", applicationID, checkpointAt: Math.floor(at) });
    this.reportAfter(at);
  }

  private latestAfter(startAt: Millis): Millis {
    return startAt + Math.floor((this.world.now - startAt) / this.intervalMs) * this.intervalMs;
  }
}

function memberOf({ group, key }: Pod): string {
  return `${group.name} ${rankOf(key)}`;
}
