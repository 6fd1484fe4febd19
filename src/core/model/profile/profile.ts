// A profile has options (`Choices`) and a lifecycle for applications.
//
// A *declared* gang states the minimum of each task group, and needs no placeholders.

import type { Caps } from "./caps.js";
import type { Evictions } from "./evictions.js";
import type { LifeCycle, LifeEvent } from "./life-cycle.js";
import type { Timing } from "./timing.js";

/** The name of a predefined set of scheduling options. */
export type ProfileName = "classic" | "modern" | "batch";

/** On a gang's timeout, Hard fails the application and Soft continues without the gang. */
export type GangStyle = "Hard" | "Soft";

/**
 * The options in which profiles differ. Override them with `choices` in `createState`. The code
 * checks an option, never the name of the profile.
 */
export interface Choices {
  /**
   * When a gang may place its first placeholder: as soon as that fits (`off`), once the quotas have
   * room for the whole gang (`quota`), or once the nodes have too (`fit`). Default: `fit` in
   * `batch`, `off` in `modern`, `quota` in `classic`.
   */
  readonly startGate: "off" | "quota" | "fit";
  /**
   * Whether the real asks of an Accepted gang wait until none of its placeholders is pending.
   * Default: true only in `classic`.
   */
  readonly realAsksWaitForPlaceholders: boolean;
  /**
   * Which placeholders of its task group keep a member from being placed like an ordinary ask: any
   * that is pending, placed or still stopping (`unconsumed-placeholder`), or only one that it could
   * replace now. Default: `free-placeholder` in `classic`, otherwise `unconsumed-placeholder`.
   */
  readonly membersWaitFor: "unconsumed-placeholder" | "free-placeholder";
  /**
   * When the node is chosen for a member that replaces a placeholder: before the placeholder's
   * release is requested, or when that is confirmed. Default: `at-confirmation` in `classic`,
   * otherwise `before-release`.
   */
  readonly takeoverNode: "at-confirmation" | "before-release";
  /**
   * When an application's final state is reported if allocations must stop first: with the request
   * to release them, or after the last confirmation. Default: `with-releases` in `classic`,
   * otherwise `when-clean`.
   */
  readonly announce: "with-releases" | "when-clean";
  /**
   * Whether an application's first placeholder replacement advances its state, as an ordinary
   * allocation does. Default: true only in `classic`.
   */
  readonly firstTakeoverRuns: boolean;
  /**
   * Whether a gang becomes Running as soon as all its placeholders are placed. Default: true,
   * except in `classic`.
   */
  readonly completeGangRuns: boolean;
  /**
   * Which gangs the placeholder timeout treats as incomplete: all that are New or Accepted
   * (`by-state`), or only those of them with pending placeholders. Default:
   * `by-pending-placeholders` in `classic`, otherwise `by-state`.
   */
  readonly incompleteGang: "by-state" | "by-pending-placeholders";
  /**
   * The style of a placeholder gang that names none, or an unknown one. Default: `Hard` in
   * `classic`, otherwise `Soft`.
   */
  readonly defaultStyle: GangStyle;
  /**
   * Whether a submission's `gangSchedulingStyle` is honoured. If not, every gang has
   * `defaultStyle`. Default: true, except in `classic`.
   */
  readonly heedsStyle: boolean;
  /**
   * Whether asks are released by messages of their own (`apart`), or by the same ones as
   * allocations. Default: `apart` in `classic`, otherwise `as-releases`.
   */
  readonly askReleases: "apart" | "as-releases";
  /**
   * Whether a release without a key drops an application's asks as well as its allocations.
   * Default: true, except in `classic`.
   */
  readonly releaseAllTakesAsks: boolean;
  /**
   * Whether an allocation that the shim reports as already running is answered with
   * `newAllocation`. Default: true, except in `classic`.
   */
  readonly echoesRecovered: boolean;
  /**
   * Whether an idle application completes as soon as it loses its last placeholder, without waiting
   * for `timing.waiting`. Default: true, except in `classic`.
   */
  readonly completesEarly: boolean;
  /** Whether removing an application emits a final state. Default: true only in `classic`. */
  readonly tellsRemoval: boolean;
  /** Whether a rejected application leaves a record. Default: true, except in `classic`. */
  readonly keepsRejected: boolean;
  /**
   * Whether the time since an application's tag `yunikorn.apache.org/creationTime` counts towards
   * its placeholder timeout, which then survives a restart. Default: true, except in `classic`.
   */
  readonly timeoutFromCreationTag: boolean;
  /**
   * Whether an ask that fits nowhere reserves a whole node after `timing.reservationDelay`.
   * Default: true, except in `batch`.
   */
  readonly reservesNodes: boolean;
  /**
   * Whether preemption avoids taking a queue below its guarantee. It has no effect with
   * `gangPreemption`, and so none in `batch`, nor for a declared gang. Default: true, except in
   * `modern`.
   */
  readonly keepsGuarantees: boolean;
  /**
   * Whether preemption prefers victims that break no gang. It has no effect with `gangPreemption`,
   * and so none in `batch`, nor for a declared gang. Default: true, except in `modern`.
   */
  readonly sparesGangs: boolean;
  /**
   * Whether a queue with the sort policy `stateaware` starts one application at a time. If not,
   * that policy means `fifo`. Default: true only in `classic`.
   */
  readonly stateAware: boolean;
  /**
   * Whether gangs made of placeholders keep their minimum after the start, and Hard gangs default
   * to `disruption: gang`. Default: true only in `batch`.
   */
  readonly gangDisruption?: boolean;
  /**
   * Whether all preemption is planned for whole gangs and evicts whole units, instead of using
   * YuniKorn's search for one ask on one node. Default: true only in `batch`.
   */
  readonly gangPreemption?: boolean;
  /**
   * Whether a blocked job delays other work only through its reservation, around which work is
   * backfilled by run-time limits and predictions. Default: true only in `batch`.
   */
  readonly backfill?: boolean;
  /**
   * Whether a partition without a node sort policy fills the fullest nodes first, judged mainly by
   * their accelerators. Default: true only in `batch`.
   */
  readonly packsAccelerators?: boolean;
  /**
   * Whether a node UPDATE replaces the node's attributes, which YuniKorn ignores. Default: true
   * only in `batch`.
   */
  readonly updatesAttributes?: boolean;
}

/** The resolved options, delays and limits. Part of the state. */
export interface Profile {
  /** The profile whose lifecycle and default options apply. Default: `batch`. */
  readonly name: ProfileName;
  /** The scheduling options, with the caller's overrides. */
  readonly choices: Choices;
  /** The delays and timeouts, in ms. */
  readonly timing: Timing;
  /** The limits on what users can create, and on retained records. */
  readonly caps: Caps;
  /** The limits on preemption. */
  readonly evictions: Evictions;
}

/** The definition of a profile. */
export interface ProfileTable {
  /** The default options. */
  readonly choices: Choices;
  /** The state transitions of applications. */
  readonly moves: LifeCycle;
  /** The event of an application that has become idle. */
  readonly idleEvent: LifeEvent;
  /** The event of an application that fails for good. */
  readonly failEvent: LifeEvent;
}
