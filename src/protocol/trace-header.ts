import * as z from "zod";
import type { SchedulerConfig } from "../core/model/config.js";
import type { Caps } from "../core/model/profile/caps.js";
import type { Evictions } from "../core/model/profile/evictions.js";
import type { Choices, ProfileName } from "../core/model/profile/profile.js";
import type { Timing } from "../core/model/profile/timing.js";
import { atMost } from "./at-most.js";
import { type Fields, strict } from "./input/records.js";
import { int53, text } from "./input/scalars.js";
import { schedulerConfig } from "./trace-config.js";

/** The first line of a trace: the start options of the scheduler. */
export interface TraceHeader {
  /** The version of the format. */
  readonly format: 1;
  /** The partitions and queues at the start. */
  readonly config: SchedulerConfig;
  /** The checksum of the configuration's text, by which an unchanged reload is recognized. */
  readonly checksum?: string | null;
  /** The named set of scheduling options that the scheduler ran with. */
  readonly profile: ProfileName;
  /** Overrides of profile options. */
  readonly choices?: Partial<Choices>;
  /** Overrides of delays and timeouts. */
  readonly timing?: Partial<Timing>;
  /** Overrides of size and retention limits. */
  readonly caps?: Partial<Caps>;
  /** Overrides of preemption limits. */
  readonly evictions?: Partial<Evictions>;
  /** The seed, if the simulator wrote the trace. */
  readonly seed?: number;
  /** The calendar time of time 0, in ms since 1970, if the simulated workload has dates. */
  readonly calendarStartAt?: number;
}

/** Decodes a profile name. */
export const profileName = z.enum({
  classic: "classic",
  modern: "modern",
  batch: "batch",
} satisfies { [Name in ProfileName]: Name });

const flag = z.boolean().optional();
const count = int53.pipe(z.number().min(0)).optional();

/** Decodes overrides of profile options. */
export const choices = strict({
  startGate: z.enum(["off", "quota", "fit"]).optional(),
  realAsksWaitForPlaceholders: flag,
  membersWaitFor: z.enum(["unconsumed-placeholder", "free-placeholder"]).optional(),
  takeoverNode: z.enum(["at-confirmation", "before-release"]).optional(),
  announce: z.enum(["with-releases", "when-clean"]).optional(),
  firstTakeoverRuns: flag,
  completeGangRuns: flag,
  incompleteGang: z.enum(["by-state", "by-pending-placeholders"]).optional(),
  defaultStyle: z.enum(["Hard", "Soft"]).optional(),
  heedsStyle: flag,
  askReleases: z.enum(["apart", "as-releases"]).optional(),
  releaseAllTakesAsks: flag,
  echoesRecovered: flag,
  completesEarly: flag,
  tellsRemoval: flag,
  keepsRejected: flag,
  timeoutFromCreationTag: flag,
  reservesNodes: flag,
  keepsGuarantees: flag,
  sparesGangs: flag,
  stateAware: flag,
  gangDisruption: flag,
  gangPreemption: flag,
  backfill: flag,
  packsAccelerators: flag,
  updatesAttributes: flag,
} satisfies Fields<Choices>) satisfies z.ZodType<Partial<Choices>>;

/** Decodes overrides of delays and timeouts. */
export const timing = strict({
  placeholderTimeout: count,
  starting: count,
  waiting: count,
  reservationDelay: count,
  reservationWaitTimeout: count,
  preemptionRetry: count,
  preemptionAgain: count,
  gangPatienceMs: count,
  gangClaimTimeoutMs: count,
  expiry: count,
} satisfies Fields<Timing>) satisfies z.ZodType<Partial<Timing>>;

/** Decodes overrides of size and retention limits. */
export const caps = strict({
  resourceTypes: count,
  queueLevels: count,
  newQueues: count,
  dynamicQueues: count,
  taskGroups: count,
  finishedRecords: count,
  rejectedRecords: count,
} satisfies Fields<Caps>) satisfies z.ZodType<Partial<Caps>>;

/** Decodes overrides of preemption limits. */
export const evictions = strict({
  perCall: count,
  perQueueAndMinute: count,
  minimumRunMs: count,
} satisfies Fields<Evictions>) satisfies z.ZodType<Partial<Evictions>>;

/** Decodes the first line of a trace. */
export const traceHeader = strict({
  format: z.literal(1),
  config: schedulerConfig,
  checksum: text(atMost.id).nullable().optional(),
  profile: profileName,
  choices: choices.optional(),
  timing: timing.optional(),
  caps: caps.optional(),
  evictions: evictions.optional(),
  seed: int53.optional(),
  calendarStartAt: int53.pipe(z.number().min(-1e15).max(1e15)).optional(),
} satisfies Fields<TraceHeader>) satisfies z.ZodType<TraceHeader, unknown>;
