import type { Configure } from "../../core/contract/input.js";
import type { JobOutcome } from "../../host/scheduler-events.js";
import type { PodGroupFacts } from "../objects/declarations/read-pod-group.js";
import type { PodFacts } from "../objects/pods/read-pod.js";
import type { Budget } from "../objects/read-budget.js";
import type { JobFacts } from "../objects/read-job.js";
import type { NamespaceFacts } from "../objects/read-namespace.js";
import type { NodeFacts } from "../objects/read-node.js";
import type { PriorityClassFacts } from "../objects/read-priority-class.js";
import type { Action } from "./action.js";
import type { DeviceChange } from "./devices/device-cache.js";
import type { Keyed, StorageChange } from "./storage.js";

/** A change in the cluster. */
export type Change =
  | { readonly kind: "pod"; readonly pod: PodFacts }
  | {
      readonly kind: "podGone";
      readonly uid: string;
      /** Set if it has ended by itself. @internal */
      readonly outcome?: JobOutcome | undefined;
    }
  | { readonly kind: "node"; readonly node: NodeFacts }
  | { readonly kind: "nodeGone"; readonly name: string }
  | { readonly kind: "namespace"; readonly namespace: NamespaceFacts }
  | { readonly kind: "namespaceGone"; readonly name: string }
  | { readonly kind: "podGroup"; readonly podGroup: PodGroupFacts }
  /** `namespace/name`, followed by `/format` unless the group is native. */
  | { readonly kind: "podGroupGone"; readonly key: string }
  | { readonly kind: "priorityClass"; readonly priorityClass: PriorityClassFacts }
  /** A new queue configuration, valid or not; null: there is none any more. */
  | { readonly kind: "queues"; readonly request: Configure | null }
  | Keyed<"job", JobFacts>
  | Keyed<"hierarchy", readonly string[]>
  | Keyed<"budget", Budget>
  /** Whether a ResourceQuota limits pods or their resources. */
  | Keyed<"resourceQuota", boolean>
  | StorageChange
  | DeviceChange
  | Denial;

/** The API server has refused an action, for example by an admission policy. */
export interface Denial {
  readonly kind: "denied";
  readonly action: Action;
  readonly reason: string;
  /** Bindings of the same gang that were not sent because of it. */
  readonly unsent: readonly Action[];
  /** The other bindings of its gang were sent too, and may succeed. @internal */
  readonly isGangSent?: boolean;
  /** The binding was not refused, but is out of date: the pod no longer fits its node. */
  readonly isOutdated?: boolean | undefined;
}
