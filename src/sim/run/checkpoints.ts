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

  /** The run time that was kept for the member of a new pod. */
  keptFor(pod: Pod): Millis {
    return this.kept?.get(memberOf(pod)) ?? 0;
  }

  /** Reports the checkpoints after a time, for as long as pods run. Source: K-33. */
  reportAfter(since: Millis): void {
    const { world, intervalMs } = this;
    if (this.isScheduled || intervalMs <= 0 || world.settings.profile !== "batch") return;
    this.isScheduled = true;
    // More frequent reports would not change the lost work that the scheduler counts.
    const stepMs = intervalMs * Math.max(1, Math.floor(leastLostMs / intervalMs));
    world.schedule(Math.max(world.now + 1, Math.ceil(since + stepMs)), () => this.report());
  }

  /** An application has one checkpoint, so it is the oldest of those of its pods. */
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
