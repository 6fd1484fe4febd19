import type { Millis } from "../../core/base/time.js";
import type { Partition } from "../../core/model/partition/partition.js";
import type { OutcomeListener } from "../../host/scheduler-events.js";
import type { Warnings } from "../../protocol/warnings.js";
import type { StartForecast } from "../../query/forecast/start-forecast.js";
import type { AvoidingGangs } from "../faults/avoiding-gangs.js";
import type { Quarantine } from "../faults/quarantine.js";
import type { Launcher } from "../launcher.js";
import type { WithheldDevices } from "../machines/withheld-devices.js";
import type { ConcurrencyLimits } from "../registry/concurrency-limits.js";
import type { Dependencies } from "../registry/dependencies.js";
import type { CrashGuard } from "../store/crash-guard.js";
import type { Outbox } from "../store/outbox.js";
import type { Timers } from "../timers.js";
import type { JobController } from "./job-controller.js";

/** What job controllers need from their pool. */
export interface JobContext {
  /** Whether the scheduler's profile accepts `updateApplication`, as `batch` does. */
  readonly canUpdate: boolean;
  readonly timers: Timers;
  readonly outbox: Outbox;
  readonly launcher: Pick<
    Launcher<unknown>,
    "launch" | "abort" | "followLimit" | "gracePeriodMs" | "canAttach"
  >;
  readonly crashGuard: CrashGuard;
  readonly avoidingGangs: AvoidingGangs;
  readonly quarantine: Quarantine;
  readonly withheld: WithheldDevices;
  readonly dependencies: Dependencies;
  readonly concurrency: ConcurrencyLimits;
  /** The jobs that wait or have failed. Each controller keeps its own entry. */
  readonly waitingOrFailed: Set<JobController>;
  readonly warnings: Warnings;
  readonly warn: (message: string) => void;
  /** The scheduler's current record of the pool's queues, nodes and applications. */
  readonly partition: () => Partition | undefined;
  /** Since when a machine's agent has been silent; undefined if it is reachable. */
  readonly unreachableSince: (machine: string) => Millis | undefined;
  /** How long a machine may be silent before it is removed; 0 if that is unknown. */
  readonly heartbeatTimeoutOf: (machine: string) => Millis;
  /** Clauses that name the machines and devices that take no work. */
  readonly outOfService: () => readonly { readonly clause: string; readonly remedy: string }[];
  /** These learn of each job that succeeds or fails. */
  readonly outcomeListeners: readonly OutcomeListener[];
  /** Why the scheduler has not placed a job, in short. */
  readonly pendingReason: (id: string) => string | undefined;
  /** When a waiting job is likely to start. */
  readonly startOf: (id: string) => StartForecast | undefined;
  /** Why the scheduler has not placed a job, in full. */
  readonly explain: (id: string) => string | undefined;
  readonly onEnded: (job: JobController) => void;
  readonly onRejected: (job: JobController) => void;
}
