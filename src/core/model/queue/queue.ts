import type { Millis } from "../../base/time.js";
import type { Quota } from "../resources/quota.js";
import type { Resources } from "../resources/resources.js";
import type { Acl } from "./acl.js";
import type { Limit } from "./limit.js";
import type { PastUsage } from "./past-usage.js";
import type { QueuePreemption } from "./properties.js";
import type { QueueState } from "./queue-state.js";
import type { QueueTemplate } from "./template.js";

/** How a leaf orders its applications. */
export type ApplicationSortPolicy = "fifo" | "fair" | "stateaware" | "due";

/** With `fence`, a queue's priority is only its offset; otherwise the offset is added. */
export type PriorityPolicy = "default" | "fence";

/** Queue settings that YuniKorn does not have. Each is absent unless its property turns it on. */
export interface BatchSettings {
  /** `preemption.withinqueue`: asks may preempt lower priorities of the same leaf. */
  readonly preemptsWithinQueue?: boolean;
  /** `preemption.withinqueue: newer`: after an hour, also later jobs of equal priority. */
  readonly preemptsNewer?: boolean;
  /** `preemption.consolidation`: for which jobs the work of this queue may be moved. */
  readonly consolidation?: "guaranteed" | "always";
  /** `preemption.minruntime`: replaces `evictions.minimumRunMs` for the work of this queue. */
  readonly minimumRunMs?: Millis;
  /** `preemption.maxgraceperiod`: caps the grace periods and holds of this queue's work. */
  readonly maxGracePeriodMs?: Millis;
  /** `preemption.lostworkbudget`: the part of the cluster that optional evictions may waste. */
  readonly lostWorkPercent?: number;
  /** `preemption.neverpreempt: guaranteed`: never-preemptible work must fit in the guarantee. */
  readonly confinesNeverPreempt?: boolean;
  /** `submit.namespaces`: the namespaces that may submit to the subtree, `*` or `$own`. */
  readonly submitNamespaces?: readonly string[];
  /** `fairshare.weight`: its part of the capacity beyond guarantees, relative to its siblings. */
  readonly fairShareWeight?: number;
  /** `fairshare.reclaim`: a child below its fair share may preempt a child above it. */
  readonly reclaimsFairShare?: boolean;
  /** `fairshare.halflife`: past usage counts in the order of its children, with this half-life. */
  readonly fairShareHalfLifeMs?: Millis;
}

/** The effective settings of a queue, including inherited ones. */
export interface QueueSettings extends BatchSettings {
  /** Lower case, `root.lab.batch`. */
  readonly path: string;
  readonly name: string;
  /** Null for root. */
  readonly parent: string | null;
  /** Only leaves hold applications. */
  readonly kind: "leaf" | "parent";
  /** False for a dynamic queue, which is deleted when empty. Source: Q-68. */
  readonly managed: boolean;
  /** Null: unlimited. Root is limited by the cluster's capacity instead. */
  readonly max: Quota | null;
  /**
   * How long it may exceed its maximum; 0 (always for dynamic queues): indefinitely. Source: Q-114.
   */
  readonly quotaPreemptionDelay: Millis;
  /** Null: no guarantee. */
  readonly guaranteed: Quota | null;
  readonly applicationSortPolicy: ApplicationSortPolicy;
  /** Whether priorities come before everything else. */
  readonly prioritySort: boolean;
  readonly priorityPolicy: PriorityPolicy;
  readonly priorityOffset: number;
  /**
   * Whether its allocations can be preempted, and where its asks may find victims. Source: C-152.
   */
  readonly preemptionPolicy: QueuePreemption;
  /** How long an ask waits before it preempts. Source: C-154. */
  readonly preemptionDelay: Millis;
  /** The number of unschedulable asks that triggers an application's backoff; 0: never. */
  readonly backoff: number;
  /** The duration of the backoff. Source: Q-90. */
  readonly backoffDelay: Millis;
  /** Allows submission to the subtree. Source: Q-127. */
  readonly submitAcl: Acl;
  /** Allows administration of the subtree, including submission. */
  readonly adminAcl: Acl;
  /** The maximum number of running applications in the subtree; 0: unlimited. Source: Q-91. */
  readonly maxApplications: number;
  /** Its template for dynamic leaves; null: the nearest ancestor's. Source: Q-98. */
  readonly template: QueueTemplate | null;
  /** User and group limits for the subtree. Source: Q-184. */
  readonly limits: readonly Limit[];
  /** The bounds of a dynamic queue that tags have set, so that no template changes them. @hidden */
  readonly tagged?: readonly BoundName[];
}

/** The settings that the tags of an application can give a dynamic queue. @hidden */
export const boundNames = ["max", "guaranteed", "maxApplications"] as const;

/** One of them. @hidden */
export type BoundName = (typeof boundNames)[number];

/** A queue of the tree with its totals. */
export interface Queue {
  readonly path: string;
  readonly settings: QueueSettings;
  /** @hidden */
  readonly state: QueueState;
  /** Invariant I-05: everything placed by the applications below, placeholders included. */
  readonly allocated: Resources;
  /** Invariant I-04: the pending resources of the subtree. */
  readonly pending: Resources;
  /** The resources of victims that are still terminating. Source: C-225. @hidden */
  readonly preempting: Resources;
  /** A leaf's victim count in the current rate-limit window; null if it is not tracked. @hidden */
  readonly evictions: { readonly since: Millis; readonly count: number } | null;
  /**
   * The work that its jobs have wasted by optional evictions and that its budget had not made up
   * for at a time, in ms of the whole cluster. Absent: none.
   * @hidden
   */
  readonly lostWork?: {
    readonly at: Millis;
    readonly clusterMs: number;
    /** On root: the balances of deleted dynamic queues, and when each is made up for. */
    readonly deleted?: readonly {
      readonly path: string;
      readonly at: Millis;
      readonly clusterMs: number;
      readonly until: Millis;
    }[];
  };
  /** Invariant I-25: how many applications below are running. @hidden */
  readonly running: number;
  /** The history of its weighted children, least recently changed first. @hidden */
  readonly pastUsage?: readonly PastUsage[];
  /**
   * For a leaf, the time from which its waiting jobs age, and the aged job that runs. Absent: it
   * has not started its first job while another waited, since it was empty. Source: B-28.
   * @hidden
   */
  readonly served?: { readonly at: Millis; readonly agedApplication?: string };
}
