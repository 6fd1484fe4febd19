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

/** The first line of a trace: what the scheduler was made from. */
export interface TraceHeader {
  /** The version of the format. */
  readonly format: 1;
  readonly config: SchedulerConfig;
  /** That of the configuration's text. Without it, the same text is no "nothing new" later. */
  readonly checksum?: string | null;
  readonly profile: ProfileName;
  /** What replaces single choices of the profile. */
  readonly choices?: Partial<Choices>;
  /** What replaces single delays of the profile. */
  readonly timing?: Partial<Timing>;
  /** What replaces single bounds of what outsiders can invent, and of what is remembered. */
  readonly caps?: Partial<Caps>;
  /** What replaces single bounds of what may be taken from those who run. */
  readonly evictions?: Partial<Evictions>;
  /** What the simulator was seeded with, where one wrote the trace. */
  readonly seed?: number;
}

/** Decodes which generation of behaviour is meant. */
export const profileName = z.enum({
  classic: "classic",
  modern: "modern",
  batch: "batch",
} satisfies { [Name in ProfileName]: Name });

const flag = z.boolean().optional();
const count = int53.pipe(z.number().min(0)).optional();

/** Decodes what replaces choices of a profile. */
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

/** Decodes what replaces its delays. */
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

/** Decodes what replaces its bounds of what outsiders can invent, and of what is remembered. */
export const caps = strict({
  resourceTypes: count,
  queueLevels: count,
  newQueues: count,
  dynamicQueues: count,
  taskGroups: count,
  finishedRecords: count,
  rejectedRecords: count,
} satisfies Fields<Caps>) satisfies z.ZodType<Partial<Caps>>;

/** Decodes what replaces its bounds of what may be taken from those who run. */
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
} satisfies Fields<TraceHeader>) satisfies z.ZodType<TraceHeader, unknown>;
