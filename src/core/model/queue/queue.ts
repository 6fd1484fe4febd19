// How the state stores a queue: its `QueueSettings`, which come from the configuration, and the
// totals and histories that change as jobs run (`Queue`). All these types are frozen data.
//
// With a guarantee of 8 GPUs and a `max` of 16, a queue may run 16, but can lose 8 of them to
// preemption.
//
// A *dynamic* queue is not in the configuration. It is created for a submitted job, and deleted
// when empty. Names such as `fairshare.weight` are queue properties in the file queues.yaml, whose
// format is that of Apache YuniKorn.

import type { Millis } from "../../base/time.js";
import type { Quota } from "../resources/quota.js";
import type { Resources } from "../resources/resources.js";
import type { Acl } from "./acl.js";
import type { Limit } from "./limit.js";
import type { PastUsage } from "./past-usage.js";
import type { QueuePreemption } from "./properties.js";
import type { QueueState } from "./queue-state.js";
import type { QueueTemplate } from "./template.js";

/**
 * How a leaf orders its applications:
 * - `fifo`: by submission time;
 * - `fair`: the one that uses least comes first;
 * - `stateaware`: like `fifo`, but the profile `classic` starts one application at a time;
 * - `due`: by submission time plus ten times the run-time limit, which adds at most 24 hours.
 */
export type ApplicationSortPolicy = "fifo" | "fair" | "stateaware" | "due";

/**
 * The priority that a queue has among its siblings: that of its highest pending ask plus its offset
 * (`default`), or only the offset (`fence`).
 */
export type PriorityPolicy = "default" | "fence";

/** Queue settings that YuniKorn does not have. Each is absent unless its property turns it on. */
export interface BatchSettings {
  /**
   * `preemption.withinqueue`: asks may preempt lower priorities of the same leaf. Default: false.
   */
  readonly preemptsWithinQueue?: boolean;
  /**
   * `preemption.withinqueue: newer`: a job that has waited for an hour may also preempt later jobs
   * of equal priority. Default: false.
   */
  readonly preemptsNewer?: boolean;
  /**
   * `preemption.consolidation`: the work of this queue may be moved to other nodes so that a
   * waiting job fits; either any job (`always`), or one within its guarantee. Default: it is never
   * moved.
   */
  readonly consolidation?: "guaranteed" | "always";
  /**
   * `preemption.minruntime`: how long the work of this queue runs before it can be preempted, in
   * ms. Default: the scheduler's `evictions.minimumRunMs`.
   */
  readonly minimumRunMs?: Millis;
  /**
   * `preemption.maxgraceperiod`: the longest, in ms, that this queue's victims may take to stop,
   * that its gangs may stay below their minimum, and that capacity is held for its expected
   * members. Default: no cap, but a dynamic queue has that of its parent.
   */
  readonly maxGracePeriodMs?: Millis;
  /**
   * `preemption.lostworkbudget`: how much of the cluster's capacity this queue's jobs may waste by
   * optional evictions, in percent. Optional are those for a fair share, for an older job and by
   * consolidation. The figure is multiplied by 0.8 for each level below root, so that a queue
   * leaves some of its parent's budget to its siblings. Default: 1, but a dynamic queue has the
   * figure of its parent.
   */
  readonly lostWorkPercent?: number;
  /**
   * `preemption.neverpreempt: guaranteed`: work with `neverPreempt` must fit in the guarantee.
   * Default: false.
   */
  readonly confinesNeverPreempt?: boolean;
  /**
   * `submit.namespaces`: the Kubernetes namespaces that may submit to the subtree. `*` is all, and
   * `$own` is the namespace that the leaf belongs to. Default: as the parent, or else all.
   */
  readonly submitNamespaces?: readonly string[];
  /**
   * `submit.localqueues`: the LocalQueues that lead to this leaf, as `namespace/name`. Only shims
   * read it. Default: none.
   */
  readonly localQueues?: readonly string[];
  /**
   * `fairshare.weight`: its part of the capacity beyond guarantees, relative to the weights of its
   * siblings. Default: 1.
   */
  readonly fairShareWeight?: number;
  /** `fairshare.reclaim`: a child below its fair share may preempt one above it. Default: false. */
  readonly reclaimsFairShare?: boolean;
  /**
   * `fairshare.halflife`: past usage counts in the order of its children, and halves in this time,
   * in ms. Default: off.
   */
  readonly fairShareHalfLifeMs?: Millis;
}

/** The effective settings of a queue, including inherited ones. */
export interface QueueSettings extends BatchSettings {
  /** The full path in lower case, such as `root.lab.batch`. */
  readonly path: string;
  /** The last part of the path. */
  readonly name: string;
  /** The path of the queue above; null for root. */
  readonly parent: string | null;
  /** A leaf holds applications, and a parent holds queues. */
  readonly kind: "leaf" | "parent";
  /** True for a configured queue; false for a dynamic one, which is deleted when empty. */
  readonly managed: boolean;
  /**
   * The quota of the subtree. Default: null, which is unlimited. Root is limited by the cluster's
   * capacity instead.
   */
  readonly max: Quota | null;
  /**
   * How long the queue may exceed `max` before its work is preempted, in ms, if the partition
   * enables that. Default, and always for a dynamic queue: 0, which means indefinitely.
   */
  readonly quotaPreemptionDelay: Millis;
  /** The guarantee of the subtree. Default: null, which is none. */
  readonly guaranteed: Quota | null;
  /** How a leaf orders its applications. Default: `fifo`. */
  readonly applicationSortPolicy: ApplicationSortPolicy;
  /**
   * Whether priority decides first in the order of its children or applications. If not, it only
   * breaks ties. Default: true.
   */
  readonly prioritySort: boolean;
  /** With `fence`, the priorities of its asks count only inside the queue. Default: `default`. */
  readonly priorityPolicy: PriorityPolicy;
  /** Added to the queue's priority when it is compared with its siblings. Default: 0. */
  readonly priorityOffset: number;
  /**
   * `disabled` protects its allocations from preemption, and `fence` lets its asks find victims
   * only within its subtree. Default: `default`, which does neither.
   */
  readonly preemptionPolicy: QueuePreemption;
  /** How long an ask waits before it preempts, in ms. Default: 30 seconds. */
  readonly preemptionDelay: Millis;
  /**
   * After how many asks without a node an application is skipped for `backoffDelay`. Default: 0,
   * which means never.
   */
  readonly backoff: number;
  /** How long an application in backoff is skipped, in ms. Default: 30 seconds. */
  readonly backoffDelay: Millis;
  /** The users that may submit to the subtree, besides those of its ancestors. Default: none. */
  readonly submitAcl: Acl;
  /** The administrators of the subtree, which may also submit to it. Default: none. */
  readonly adminAcl: Acl;
  /** The most applications that may run in the subtree. Default: 0, which is unlimited. */
  readonly maxApplications: number;
  /**
   * The settings of dynamic leaves below it. Default: null, for the nearest ancestor's template.
   */
  readonly template: QueueTemplate | null;
  /** The quotas of single users and groups in the subtree. Default: none. */
  readonly limits: readonly Limit[];
  /**
   * The settings of a dynamic queue that an application's tags have set. A changed template leaves
   * these alone. Absent: none.
   * @hidden
   */
  readonly tagged?: readonly BoundName[];
}

/** The settings that the tags of an application can give a dynamic queue. @hidden */
export const boundNames = ["max", "guaranteed", "maxApplications"] as const;

/** One of `boundNames`. @hidden */
export type BoundName = (typeof boundNames)[number];

/** A queue of the tree with its totals. */
export interface Queue {
  /** The full path in lower case, such as `root.lab.batch`. */
  readonly path: string;
  /** Its quota, guarantee and policies, from the configuration or from a template. */
  readonly settings: QueueSettings;
  /** Active, Stopped, or Draining once it has been removed from the configuration. @hidden */
  readonly state: QueueState;
  /** The sum of all allocations in the subtree, including placeholders. */
  readonly allocated: Resources;
  /** The sum of all pending asks in the subtree. */
  readonly pending: Resources;
  /**
   * The part of `allocated` that belongs to victims of preemption which are still stopping.
   * @hidden
   */
  readonly preempting: Resources;
  /**
   * For the limit on a leaf's victims per minute: when the current minute began, and how many it
   * has lost since. Null if that is not tracked.
   * @hidden
   */
  readonly evictions: { readonly since: Millis; readonly count: number } | null;
  /**
   * The debt against its budget (`lostWorkPercent`): the work that its jobs have destroyed by
   * optional evictions. The debt shrinks as time passes. Absent: none.
   * @hidden
   */
  readonly lostWork?: {
    /** When the debt was last updated. */
    readonly at: Millis;
    /** The debt at that time, in ms of the whole cluster: half the cluster for 2 ms is 1. */
    readonly clusterMs: number;
    /**
     * Only on root: the debts of deleted dynamic queues, and `until` when each lasts. A queue that
     * is created again takes its debt back.
     */
    readonly deleted?: readonly {
      readonly path: string;
      readonly at: Millis;
      readonly clusterMs: number;
      readonly until: Millis;
    }[];
  };
  /** How many applications in the subtree are running. @hidden */
  readonly running: number;
  /**
   * The usage history of its children, for their fair-share order; least recently changed first.
   * @hidden
   */
  readonly pastUsage?: readonly PastUsage[];
  /**
   * Keeps a leaf with a small fair share from waiting for ever. `at` is when the leaf was last
   * served, as by starting its first job while another waited. A job that waits long enough after
   * `at` is *aged*, and reserves capacity ahead of fair shares. `agedApplication` is the aged job
   * that now runs. Absent: the leaf has not been served since it was last empty.
   * @hidden
   */
  readonly served?: { readonly at: Millis; readonly agedApplication?: string };
}
