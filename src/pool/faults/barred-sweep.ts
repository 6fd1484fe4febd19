import type { Node } from "../../core/model/node/node.js";
import { minus, type Resources } from "../../core/model/resources/resources.js";
import type { JobContext } from "../job/job-context.js";
import type { JobController } from "../job/job-controller.js";
import type { JobSpec } from "../job/job-spec.js";
import type { Attempt } from "../job/member.js";
import { deviceName } from "../machines/withheld-devices.js";
import { fitsElsewhere } from "./avoid-machines.js";
import { type FailingPlaces, type Hardware, isStreak } from "./failing-places.js";
import { sweepOf } from "./sweeps.js";

/** Jobs that are submitted within this time belong to one backlog, as those of a shell loop do. */
export const backlogMs = 20_000;

/**
 * A sweep that stays off the hardware on which it keeps failing. A bar on broken hardware saves the
 * remaining runs, but if the script has a bug, a bar only makes them wait. If the sweep keeps
 * failing on GPU 3, either may be the case, so it stays off GPU 3. If it also fails on GPU 0, the
 * script is the likely cause, and the remaining runs may fail there. It stays off GPU 0 too only
 * with a sign that the script is not to blame:
 * - Other users fail on GPU 0 too.
 * - The whole machine may be broken, which would explain both GPUs.
 * - The sweep works on a third GPU.
 */
export class BarredSweep {
  /** The hardware that the sweep stays off, oldest first, each with the failure that added it. */
  readonly places = new Map<Hardware, Attempt>();
  /** The sweep's own latest error. That of the hardware may be another user's. */
  error = "";
  /** The same error without the output of a member. */
  publicError = "";

  /**
   * @param id  a `sweepOf` or an `allSweepsOf`
   * @param lastFailed  stands for the size of its jobs
   */
  constructor(
    readonly id: string,
    public lastFailed: JobSpec,
    private readonly context: Pick<JobContext, "partition" | "withheld">,
    private readonly failing: FailingPlaces,
  ) {}

  includes(spec: JobSpec): boolean {
    return sweepOf(spec).startsWith(this.id);
  }

  /**
   * Whether an active job keeps the bar in force. If all sweeps of a user are barred, that user's
   * jobs count only while they wait, since unrelated ones may have run all along.
   */
  goesOnWith({ spec, attempts, remaining }: JobController): boolean {
    return attempts.size < remaining ? this.includes(spec) : sweepOf(spec) === this.id;
  }

  /** Gives the sweep back the hardware that it has no reason to avoid, or cannot do without. */
  review(listRunning: () => Attempt[]): void {
    const kept: Hardware[] = [];
    let first: Attempt | undefined;
    let isWorking: boolean | undefined;
    for (const [hardware, failure] of this.places) {
      // `first` is the oldest failure that needs an explanation. Quarantined hardware is taken to
      // be broken, so a failure there is no sign of a bug.
      if (!hardware.isQuarantined) first ??= failure;
      const mayBeBroken =
        hardware.isQuarantined ||
        // This holds for all devices of that attempt, since any of them may be the broken one.
        failure === first ||
        hardware.failures.some(({ spec }) => spec.user !== failure.spec.user) ||
        this.mayBeMachine(hardware, first ?? failure);
      // This reads the attempts of all jobs, so it runs at most once, and only if it is needed.
      if (!mayBeBroken) isWorking ??= this.worksElsewhere(first ?? failure, listRunning());
      // The job must fit without all the kept hardware together, or it would wait in vain. So the
      // older bars take precedence.
      if ((mayBeBroken || isWorking) && this.fitsWithout([...kept, hardware])) kept.push(hardware);
      else this.places.delete(hardware);
    }
  }

  /**
   * Whether a broken machine would explain both failures, and another machine could tell. A success
   * on this hardware, of a member that was placed after `first`, shows that the machine works.
   */
  private mayBeMachine({ name, machine }: Hardware, first: Attempt): boolean {
    const hasWorked = (this.failing.lastSuccesses.get(name)?.placedAt ?? -1) > first.placedAt;
    return (
      machine === first.machine && !hasWorked && this.fitsWithout([{ machine, device: undefined }])
    );
  }

  /**
   * Whether a job of the sweep runs, or has succeeded, on hardware without a streak of failures.
   * Runs from before the backlog of `since` do not count, because the script may have changed. Nor
   * do runs that ended before `since` was placed. A run on hardware with a streak may be a trial
   * that is about to fail.
   */
  private worksElsewhere(since: Attempt, running: readonly Attempt[]): boolean {
    return [...running, ...this.failing.lastSuccesses.values()].some(
      (it) =>
        this.includes(it.spec) &&
        it.placedAt >= since.spec.submittedAt - backlogMs &&
        (it.endedAt ?? Infinity) >= since.placedAt &&
        !this.failing.of(it).some(({ failures }) => isStreak(failures)),
    );
  }

  /** Whether a job of the sweep would fit the idle pool without this hardware. */
  private fitsWithout(avoided: readonly Pick<Hardware, "machine" | "device">[]): boolean {
    const [spec, partition] = [this.lastFailed, this.context.partition()];
    const sizeOf = ({ id, total }: Node): Resources => {
      // A suspect device is closed only to the sweeps that are barred from it, so it counts as lost
      // only if it is in `avoided`.
      const closed = [...this.context.withheld.on(id).values()].filter(
        (it) => it.cause !== "suspect",
      );
      const barred = avoided.flatMap(({ machine, device }) => (machine === id && device) || []);
      // A device may be both closed and barred, and must be subtracted only once.
      const lost = new Map([...closed, ...barred].map((it) => [deviceName(id, it), it.resource]));
      return [...lost.values()].reduce((rest, type) => minus(rest, { [type]: 1 }), total);
    };
    const machines = new Set(avoided.flatMap(({ machine, device }) => (device ? [] : machine)));
    // Independent members can run one after another, so only one has to fit.
    const demand = { spec, members: spec.gang ? spec.members : 1, runningOn: [], mayWait: false };
    return partition !== undefined && fitsElsewhere(machines, { ...demand, sizeOf }, partition);
  }
}
