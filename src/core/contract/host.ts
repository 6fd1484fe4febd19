import type { MemberShape } from "../model/application/ask.js";
import type { Node, NodeID } from "../model/node/node.js";
import type { Resources } from "../model/resources/resources.js";

/** The ask that a host is questioned about, or a member that stands somewhere. */
export interface AskedMember extends MemberShape {
  readonly resources: Resources;
}

/** A node, and who stands there. */
export interface Site {
  readonly id: NodeID;
  readonly attributes: Readonly<Record<string, string>>;
  /** Capacity, as the shim reported it. */
  readonly total: Resources;
  /**
   * Who is placed here or has room held here, by arrival; while a gang is planned, also those of it
   * that have their place in the plan. Another list as soon as somebody comes or goes.
   */
  readonly members: readonly AskedMember[];
}

/** The nodes of a partition; another object in each call, and as soon as a node comes or goes. */
export interface Sites {
  readonly partitionName: string;
  /** Those that drain too. */
  readonly all: Iterable<Site>;
  /** Where somebody came or went since this object was first handed out, in that order. */
  readonly changed: readonly Site[];
}

/** A placeholder whose place an ask is to take over. */
export interface Replaced {
  readonly member: AskedMember;
  /** Where it still stands. */
  readonly site: Site;
}

/** What a host says of one ask. */
export interface Conditions {
  /**
   * Not empty. Asks with equal keys fare alike on every node: where one is refused everywhere, the
   * others are not tried.
   */
  readonly key: string;
  /**
   * Whether a node that was refused may be accepted once this member has been placed. Absent:
   * nobody who is placed makes a difference.
   */
  readonly heeds?: ((placed: AskedMember) => boolean) | undefined;
  /** Why the ask may not stand on a node; undefined: it may. */
  readonly refuse: (site: Site) => string | undefined;
  /** How well a node would suit it, best first; equals go in node order. Absent: all the same. */
  readonly score?: ((site: Site) => number) | undefined;
}

/**
 * What only the host can answer. Callbacks are pure functions of their arguments; they stand
 * beside the state and are never stored in it. Source: C-88.
 */
export interface HostCallbacks {
  /**
   * Whether a node's placement conditions accept an ask: true, or the reason why not.
   *
   * @param allocate  true when room is about to be taken; false when a placeholder's is taken over,
   * or a node is to be kept that has none yet
   */
  readonly predicate?: (ask: AskedMember, node: Node, allocate: boolean) => true | string;
  /**
   * Whether an ask could run on a node without some of those who stand there: the place in
   * `victims` of the last one who has to go, or null: not even without them all. Absent: the other
   * callbacks are asked about the node without them. Source: C-90.
   *
   * @param victims  in the order in which they would go
   * @param first    they go up to this place in any case, for their room; -1: none of them
   */
  readonly preemptionPredicate?: (
    ask: AskedMember,
    node: Node,
    victims: readonly AskedMember[],
    first: number,
  ) => number | null;
  /**
   * The conditions of an ask, asked for once when it is tried and not for each node; null: it has
   * none. An answer is used before the next question is asked.
   *
   * @param replaced  null: it takes new room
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
