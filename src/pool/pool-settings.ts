import type { Millis } from "../core/base/time.js";
import type { HostCallbacks } from "../core/contract/host.js";
import type { NewConfig } from "../core/contract/input.js";
import type { StartOptions } from "../core/create-state.js";
import type { Clock } from "../host/clock.js";
import type { SchedulerOptions } from "../host/scheduler.js";
import type { Warnings } from "../protocol/warnings.js";
import type { Workplace } from "./executor.js";
import type { MachineSpec } from "./machines/machines.js";

/** The validated options of a pool. */
export interface PoolSettings<Data> {
  readonly profile: Pick<StartOptions, "profile" | "choices">;
  readonly queues: NewConfig;
  /** `queues` are the default ones, and must not replace others in the store. */
  readonly keepsQueues: boolean;
  readonly topologyLevels: readonly string[] | undefined;
  readonly machines: readonly MachineSpec[] | undefined;
  readonly executor: Workplace<Data>;
  readonly devices: readonly string[];
  readonly callbacks: HostCallbacks;
  readonly clock: Required<Clock>;
  readonly persistence: Pick<SchedulerOptions, "store" | "snapshotEvery">;
  readonly keepEnded: number;
  readonly maxRunTimeMs?: Millis | undefined;
  readonly quarantine?: boolean;
  readonly gracePeriodMs: Millis;
  readonly fail: (error: unknown) => void;
  readonly warn: (message: string) => void;
  readonly warnings: Warnings;
}
