import type { Caps } from "./caps.js";
import type { Evictions } from "./evictions.js";
import type { LifeCycle, LifeEvent } from "./life-cycle.js";
import type { Timing } from "./timing.js";

/** The name of a predefined set of scheduling options. */
export type ProfileName = "classic" | "modern" | "batch";

/** On a gang's timeout, Hard fails the application and Soft continues without the gang. */
export type GangStyle = "Hard" | "Soft";

/** The options in which profiles differ. Code checks an option, never the profile name. */
export interface Choices {
  /** When a gang may place its first placeholder. Source: G-20. */
  readonly startGate: "off" | "quota" | "fit";
  /**
   * Whether real asks of an Accepted gang wait until no placeholder ask is pending. Source: G-21.
   */
  readonly realAsksWaitForPlaceholders: boolean;
  /**
   * Which placeholders of its task group defer a member's normal placement: any unconsumed one, or
   * only one that it could replace now. Source: G-31.
   */
  readonly membersWaitFor: "unconsumed-placeholder" | "free-placeholder";
  /** When the node of a placeholder replacement is chosen. Source: G-36, G-41s. */
  readonly takeoverNode: "at-confirmation" | "before-release";
  /** When a terminal state that awaits confirmations is reported. Source: A-05. */
  readonly announce: "with-releases" | "when-clean";
  /** Whether an application's first replacement is a `run` event. Source: G-40. */
  readonly firstTakeoverRuns: boolean;
  /** Whether a gang whose placeholders are all placed runs at once. Source: G-25. */
  readonly completeGangRuns: boolean;
  /** How the placeholder timeout detects an incomplete gang. Source: G-51. */
  readonly incompleteGang: "by-state" | "by-pending-placeholders";
  /** The style of a gang that names none, or an unknown one. */
  readonly defaultStyle: GangStyle;
  /** Whether `gangSchedulingStyle` is honoured. Source: A-07. */
  readonly heedsStyle: boolean;
  /** Whether asks are released by a message of their own or like allocations. */
  readonly askReleases: "apart" | "as-releases";
  /** Whether "release everything" takes the asks as well. Source: G-60. */
  readonly releaseAllTakesAsks: boolean;
  /** Whether a recovered allocation emits `newAllocation`. Source: G-85. */
  readonly echoesRecovered: boolean;
  /** Whether losing the last placeholder completes a waiting application early. Source: G-65. */
  readonly completesEarly: boolean;
  /** Whether removing an application emits a terminal state. Source: G-73. */
  readonly tellsRemoval: boolean;
  /** Whether rejected applications leave a record. Source: A-06. */
  readonly keepsRejected: boolean;
  /** Whether the creation tag shortens the placeholder timeout. Source: G-84. */
  readonly timeoutFromCreationTag: boolean;
  /** Whether an unschedulable ask reserves a node after `reservationDelay`. Source: C-53. */
  readonly reservesNodes: boolean;
  /**
   * Whether preemption avoids taking a queue below its guarantee. It does not apply to
   * `gangPreemption`, and so not to `batch`. Source: C-150.
   */
  readonly keepsGuarantees: boolean;
  /** Whether victims that break no gang are preferred. */
  readonly sparesGangs: boolean;
  /** Whether `stateaware` differs from `fifo`. Source: G-16. */
  readonly stateAware: boolean;
  /**
   * Whether gangs made of placeholders keep their minimum after the start, and Hard gangs default
   * to `disruption: gang`. Absent: false. Source: B-03 to B-06.
   */
  readonly gangDisruption?: boolean;
  /**
   * Whether the gang planner chooses all victims, instead of YuniKorn's search for one ask on one
   * node. Absent: false. Source: B-12 to B-15.
   */
  readonly gangPreemption?: boolean;
  /**
   * Whether a blocked job delays other work only through its reservation, around which work is
   * backfilled by run-time limits and predictions. Absent: false. Source: B-25, B-31.
   */
  readonly backfill?: boolean;
  /** Whether a partition without a node sort bin-packs, accelerators first. Absent: false. */
  readonly packsAccelerators?: boolean;
  /** Whether a node UPDATE replaces the attributes, which YuniKorn ignores. Absent: false. */
  readonly updatesAttributes?: boolean;
}

/** The resolved options, delays and limits. Part of the state. */
export interface Profile {
  readonly name: ProfileName;
  readonly choices: Choices;
  readonly timing: Timing;
  readonly caps: Caps;
  readonly evictions: Evictions;
}

/** The definition of a profile. */
export interface ProfileTable {
  readonly choices: Choices;
  readonly moves: LifeCycle;
  /** The event of an application that has become idle. */
  readonly idleEvent: LifeEvent;
  /** The event of an application that fails for good. */
  readonly failEvent: LifeEvent;
}
