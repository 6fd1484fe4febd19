import type { AskedMember } from "../core/contract/host.js";
import type { NodeID } from "../core/model/node/node.js";
import type { Constraints, Labels, Taint } from "./constraints.js";
import type { HostPort } from "./host-ports.js";

/** What matters of a pod to itself and to its neighbours. */
export interface Pod {
  /** Absent: `default`. */
  readonly namespace?: string | undefined;
  readonly labels?: Labels | undefined;
  /** Null: none. */
  readonly constraints?: Constraints | null | undefined;
  readonly hostPorts?: readonly HostPort[] | undefined;
  /** What it needs and nobody can give, in words: then every node refuses it. Null: nothing. */
  readonly unsupported?: string | null | undefined;
  /** It is about to end: it does not count where pods are spread. */
  readonly isLeaving?: boolean | undefined;
}

/** What matters of a node. */
export interface Machine {
  readonly labels: Labels;
  readonly taints?: readonly Taint[] | undefined;
}

/**
 * What the caller knows of pods and nodes. It may change between two calls of the core, not within
 * one. Whatever has not changed is answered with the same object: that is how it is noticed.
 */
export interface Book {
  /** The pod that an ask or an allocation, real or placeholder, stands for; null: no matter. */
  podOf(member: AskedMember): Pod | null;
  /** Absent or null: the labels of a node are its attributes, and it has no taint. */
  nodeOf?(nodeID: NodeID): Machine | null;
  /** Pods on a node that the core does not know, such as those of other schedulers. */
  othersOn?(nodeID: NodeID): readonly Pod[];
  /** For terms with a `namespaceSelector`. Absent: a namespace has no labels. */
  labelsOfNamespace?(namespace: string): Labels;
}
