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

/** Whether a queue's priority is its own offset alone or what its applications want plus that. */
export type PriorityPolicy = "default" | "fence";

/** Queue settings that YuniKorn does not have. Each is absent unless its property turns it on. */
export interface BatchSettings {
  /** `preemption.withinqueue`: asks may preempt lower priorities of the same leaf. */
  readonly preemptsWithinQueue?: boolean;
  /** `preemption.neverpreempt: guaranteed`: never-preemptible work must fit in the guarantee. */
  readonly confinesNeverPreempt?: boolean;
  /** `fairshare.weight`: its part of the capacity beyond guarantees, relative to its siblings. */
  readonly fairShareWeight?: number;
  /** `fairshare.reclaim`: a child below its fair share may preempt a child above it. */
  readonly reclaimsFairShare?: boolean;
  /** `fairshare.halflife`: past usage counts in the order of its children, with this half-life. */
  readonly fairShareHalfLifeMs?: Millis;
}

/** What is set for one queue, with everything inherited filled in. */
export interface QueueSettings extends BatchSettings {
  /** Lower case, `root.lab.batch`. */
  readonly path: string;
  readonly name: string;
  /** Null for root. */
  readonly parent: string | null;
  /** Only leaves hold applications. */
  readonly kind: "leaf" | "parent";
  /** False for a queue that a placement rule made: it goes when it is empty. Source: Q-68. */
  readonly managed: boolean;
  /** Null: no ceiling. Root has none of its own: its ceiling is the cluster. */
  readonly max: Quota | null;
  /** How long it may stay above its ceiling; 0: for ever, as every dynamic one. Source: Q-114. */
  readonly quotaPreemptionDelay: Millis;
  /** Null: nothing is promised. */
  readonly guaranteed: Quota | null;
  readonly applicationSortPolicy: ApplicationSortPolicy;
  /** Whether priorities come before everything else. */
  readonly prioritySort: boolean;
  readonly priorityPolicy: PriorityPolicy;
  readonly priorityOffset: number;
  /** Whether others may take from here, and how far up its own asks may look. Source: C-152. */
  readonly preemptionPolicy: QueuePreemption;
  /** How old an ask has to be before others go for it. Source: C-154. */
  readonly preemptionDelay: Millis;
  /** After how many asks that found no node an application of a leaf pauses; 0: never. */
  readonly backoff: number;
  /** For how long. Source: Q-90. */
  readonly backoffDelay: Millis;
  /** Who may submit here and below. Source: Q-127. */
  readonly submitAcl: Acl;
  /** Who may administer this queue and all below, and so submit there. */
  readonly adminAcl: Acl;
  /** How many applications may run below at once; 0: no ceiling. Source: Q-91. */
  readonly maxApplications: number;
  /** Its own template for leaves made below; null: that of the queue above. Source: Q-98. */
  readonly template: QueueTemplate | null;
  /** What single users and groups may have here and below. Source: Q-184. */
  readonly limits: readonly Limit[];
}

/** A queue of the tree with its totals. */
export interface Queue {
  readonly path: string;
  readonly settings: QueueSettings;
  readonly state: QueueState;
  /** Invariant I-05: everything placed by the applications below, placeholders included. */
  readonly allocated: Resources;
  /** Invariant I-04: everything that applications below still want. */
  readonly pending: Resources;
  /** What of that was told to go for others and is still there. Source: C-225. */
  readonly preempting: Resources;
  /** How many of a leaf were told to go for others since an instant; null: that is not counted. */
  readonly evictions: { readonly since: Millis; readonly count: number } | null;
  /** Invariant I-25: how many applications below are running. */
  readonly running: number;
  /** The history of its weighted children, least recently changed first. */
  readonly pastUsage?: readonly PastUsage[];
}
