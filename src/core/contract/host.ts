import type { Allocation } from "../model/application/allocation.js";
import type { MemberShape } from "../model/application/ask.js";
import type { Node, NodeID } from "../model/node/node.js";
import type { Resources } from "../model/resources/resources.js";

/** An ask or allocation, as passed to host callbacks. */
export interface AskedMember extends MemberShape {
  /** What it requests or uses on one node, in base units. */
  readonly resources: Resources;
  /** The result of `assign`; absent until it is allocated, and for tentative placements. */
  readonly devices?: Allocation["devices"];
}

/** A node and its allocations. */
export interface Site {
  /** The `nodeID` with which the shim registered the node. */
  readonly id: NodeID;
  /** The node's labels. */
  readonly attributes: Readonly<Record<string, string>>;
  /** Capacity, as the shim reported it. */
  readonly total: Resources;
  /**
   * The members allocated on this node or holding capacity on it, by arrival, including tentative
   * placements of a gang. Those that the core is trying as victims are left out. The array is
   * replaced on every change.
   */
  readonly members: readonly AskedMember[];
}

/** The nodes of a partition. Replaced in each call, and when a node is added or removed. */
export interface Sites {
  /** The name of the partition to which the nodes belong. */
  readonly partitionName: string;
  /** All nodes of the partition, including draining ones. */
  readonly all: Iterable<Site>;
  /** The nodes whose members changed since this object was created, in order. */
  readonly changed: readonly Site[];
  /**
   * The array `changed` of the previous call, if the nodes are still the same. A host that has read
   * that array to its end need not visit `all` again.
   */
  readonly changedBefore?: readonly Site[] | undefined;
}

/** The placeholder that an ask would replace. */
export interface Replaced {
  /** The allocated placeholder. */
  readonly member: AskedMember;
  /** The placeholder's node. */
  readonly site: Site;
}

/** The node filter and score of one ask. */
export interface Conditions {
  /**
   * A non-empty equivalence key. Asks with equal keys must get equal results on every node: if one
   * is unschedulable, the others are not tried.
   */
  readonly key: string;
  /**
   * Requeue hint: whether placing this member could make a rejected node acceptable. Absent: no
   * placement can.
   */
  readonly heeds?: ((placed: AskedMember) => boolean) | undefined;
  /**
   * True if the filter and the score do not depend on the members of any node, as with selectors
   * and taints. It makes preemption cheaper.
   */
  readonly ignoresMembers?: boolean | undefined;
  /**
   * True if the filter cannot tell apart two members of other jobs that have equal resources and
   * filter keys, as with a rule about devices. If one such ask would shut out a job that has a
   * reservation, its equals are then not tried. `ignoresMembers` implies it.
   */
  readonly ignoresLabels?: boolean | undefined;
  /**
   * Lets the core keep the answers of `refuse` between calls. Filters with equal cache keys, in any
   * call, must refuse the same nodes, so include a version of the host's own data that they read.
   * Changes to a site's attributes or capacity need no new key. Leave it out while a member that is
   * on a node now can affect an answer, for this ask or after others of its gang are placed.
   */
  readonly cacheKey?: string | undefined;
  /** The reason why the ask cannot run on a node; undefined if it can. */
  readonly refuse: (site: Site) => string | undefined;
  /** Higher scores are preferred. Ties follow the node sort policy. */
  readonly score?: ((site: Site) => number) | undefined;
  /**
   * Chooses the devices of a member that has just been allocated, and is among `site.members`. The
   * state stores them: a callback cannot, because it also sees placements that never happen.
   */
  readonly assign?: ((site: Site) => Allocation["devices"]) | undefined;
}

/**
 * The shim's extensions of scheduling, such as node filters and scores. They must be pure
 * functions, and are never stored in the state.
 */
export interface HostCallbacks {
  /**
   * Filters nodes: true, or the reason why the ask cannot run there.
   *
   * @param allocate  true for a new allocation; false for a placeholder replacement or a
   * reservation
   */
  readonly predicate?: (ask: AskedMember, node: Node, allocate: boolean) => true | string;
  /**
   * Returns the index of the last victim that must be evicted for the ask to run on the node, or
   * null if evicting all would not help. Absent: the other callbacks are evaluated without the
   * victims. In `batch` it is shown only the victims chosen so far, and again with more after a
   * null.
   *
   * @param victims  in eviction order
   * @param first  the index up to which victims are needed for their resources; -1: none
   */
  readonly preemptionPredicate?: (
    ask: AskedMember,
    node: Node,
    victims: readonly AskedMember[],
    first: number,
  ) => number | null;
  /**
   * Returns an ask's filter and score, once per attempt rather than per node; null if it has none.
   * The result is used only until the next invocation.
   *
   * @param replaced  null unless the ask replaces a placeholder
   */
  readonly conditionsOf?: (
    ask: AskedMember,
    sites: Sites,
    replaced: Replaced | null,
  ) => Conditions | null;
  /**
   * How many disruption budgets (PodDisruptionBudgets) evicting all of `victims` would violate.
   * Gang-aware preemption prefers victims that violate none.
   */
  readonly budgetViolations?: (victims: readonly AskedMember[]) => number;
}
