import type { Millis } from "../../core/base/time.js";
import type { Partition } from "../../core/model/partition/partition.js";
import type { OutcomeListener } from "../../host/scheduler-events.js";
import type { Warnings } from "../../protocol/warnings.js";
import type { StartForecast } from "../../query/forecast/start-forecast.js";
import type { AvoidingGangs } from "../faults/avoiding-gangs.js";
import type { Quarantine } from "../faults/quarantine.js";
import type { Launcher } from "../launcher.js";
import type { WithheldDevices } from "../machines/withheld-devices.js";
import type { Dependencies } from "../registry/dependencies.js";
import type { CrashGuard } from "../store/crash-guard.js";
import type { Outbox } from "../store/outbox.js";
import type { Timers } from "../timers.js";
import type { JobController } from "./job-controller.js";

/** What job controllers need from their pool. */
export interface JobContext {
  /** Whether the profile has `updateApplication`. */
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
  readonly warnings: Warnings;
  readonly warn: (message: string) => void;
  readonly partition: () => Partition | undefined;
  readonly unreachableSince: (machine: string) => Millis | undefined;
  readonly heartbeatTimeoutOf: (machine: string) => Millis;
  /** Clauses that name the machines and devices that take no work. */
  readonly outOfService: () => string[];
  readonly outcomeListeners: readonly OutcomeListener[];
  readonly pendingReason: (id: string) => string | undefined;
  readonly startOf: (id: string) => StartForecast | undefined;
  readonly explain: (id: string) => string | undefined;
  readonly onEnded: (job: JobController) => void;
  readonly onRejected: (job: JobController) => void;
}
