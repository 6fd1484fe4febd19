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

/** A change in the cluster, which is the input of `Shim.react`. */
export type Change =
  /** A pod was added or has changed. */
  | { readonly kind: "pod"; readonly pod: PodFacts }
  /** A pod was deleted, or has finished and no longer matters. */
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
  /**
   * A PodGroup was deleted. Its key is `namespace/name`, and then `/format` unless it is native.
   */
  | { readonly kind: "podGroupGone"; readonly key: string }
  | { readonly kind: "priorityClass"; readonly priorityClass: PriorityClassFacts }
  /** A new queue configuration, valid or not; null: there is none any more. */
  | { readonly kind: "queues"; readonly request: Configure | null }
  | Keyed<"job", JobFacts>
  /** The levels of a KAI Topology. */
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
  /** The action that was refused. */
  readonly action: Action;
  /** The server's message, or why the binding is out of date. */
  readonly reason: string;
  /** Bindings of the same gang that were not sent because of it. */
  readonly unsent: readonly Action[];
  /** The other bindings of its gang were sent too, and may succeed. @internal */
  readonly isGangSent?: boolean;
  /** The binding was not refused, but is out of date: the pod no longer fits its node. */
  readonly isOutdated?: boolean | undefined;
}
