import type { Millis } from "../../core/base/time.js";
import type { MemberName } from "../../core/model/application/claim.js";
import type { GangMinimum } from "../../core/model/application/gang.js";
import type { HostRefusal, Obstacle } from "../../core/model/obstacle.js";
import type { AccountName } from "../../core/model/queue/account-name.js";
import type { Quantity, Resources, ResourceType } from "../../core/model/resources/resources.js";

/** Why one ask waits, and what would help it. */
export interface Explanation {
  readonly partitionName: string;
  readonly applicationID: string;
  readonly allocationKey: string;
  readonly queuePath: string;
  /** The time of the state that is explained. `explain` always sets it. */
  readonly now?: Millis;
  /** The first thing in its way; null: nothing, so `advance` has yet to come to it. */
  readonly obstacle: Obstacle | null;
  /** The queue, or the limit of a user or group there, that blocks; null: none does. */
  readonly level: AccountName | null;
  /**
   * What its queue has left of the type that is short, where only the limit of a user or group is
   * in the way; null: something else is.
   */
  readonly left: { readonly resource: ResourceType; readonly amount: Quantity } | null;
  readonly nodes: NodeTally;
  /** Who has most of what it needs at that level, or on the nodes; five at most. */
  readonly holders: readonly Holder[];
  readonly turn: Turn;
  /** Each would help alone. */
  readonly remedies: readonly Remedy[];
  /** Allocations with no expected end, because of which it gets no reservation; ten at most. */
  readonly longRunning?: readonly MemberName[];
  /** Why it does not preempt, although it is within the guarantee of its queue. */
  readonly noPreemption?: "not-allowed" | "no-victims";
}

/** How the nodes of a partition suit one ask: each is counted once. */
export interface NodeTally {
  readonly total: number;
  /** They take nothing new. */
  readonly draining: number;
  /** They could not hold it even when they are empty. */
  readonly tooSmall: number;
  readonly full: number;
  /** They have room, and it is kept for others. */
  readonly kept: number;
  /** They have room, and the host refuses them. */
  readonly refused: readonly HostRefusal[];
  /** They would take it now. */
  readonly suitable: number;
}

/** An application that holds something where an ask finds too little. */
export interface Holder {
  readonly applicationID: string;
  readonly queuePath: string;
  readonly user: string;
  /** All that it has. */
  readonly resources: Resources;
}

/** Why somebody goes before somebody else. */
export type TurnKey =
  | "priority"
  | "share"
  | "age"
  | "demand"
  | "name"
  | "reservation"
  | "repair"
  | "minimum"
  | "sort-key"
  | "due";

/** One that goes before, and by which key. */
export interface Rival {
  /** The id of an application, or the path of a queue. */
  readonly name: string;
  readonly by: TurnKey;
}

/** Whose turn comes before that of an ask. */
export interface Turn {
  /** The next call of `advance` begins with it. */
  readonly isNext: boolean;
  /** How many applications of its queue go first. */
  readonly ahead: number;
  /** Those of them that go first of all, in order; ten at most. */
  readonly applications: readonly Rival[];
  /** Queues that are offered room before its own, or before one above; ten at most for each. */
  readonly queues: readonly Rival[];
}

/** Something that somebody can change. */
export type Change =
  | {
      readonly kind: "raise-max";
      readonly at: AccountName;
      readonly resource: ResourceType;
      readonly by: Quantity;
      readonly to: Quantity;
    }
  | { readonly kind: "raise-max-applications"; readonly at: AccountName; readonly to: number }
  /** New nodes that have at least that free. */
  | {
      readonly kind: "add-nodes";
      readonly count: number;
      readonly shape: Resources;
      /** The topology domain that they must be in. */
      readonly attributes?: Readonly<Record<string, string>>;
    }
  /** The only node on which it can run has to be there, with that capacity at least. */
  | { readonly kind: "provide-node"; readonly nodeID: string; readonly shape: Resources }
  | { readonly kind: "end-application"; readonly applicationID: string }
  | { readonly kind: "wait"; readonly until: Millis }
  /** The queue, or `root` for the whole partition, has to be active again. */
  | { readonly kind: "start-queue"; readonly path: string }
  /** The rest of its gang has to be asked for. */
  | {
      readonly kind: "submit-asks";
      readonly missing: Resources;
      readonly members?: readonly GangMinimum[];
    }
  /** These asks of its application have to be withdrawn, or placed. */
  | { readonly kind: "withdraw-asks"; readonly allocationKeys: readonly string[] }
  /** The shim has to confirm that these are gone, which were told to go. */
  | { readonly kind: "confirm-releases"; readonly releases: readonly MemberName[] }
  /** Its application ends, so it has to be submitted again. */
  | { readonly kind: "submit-again" };

/** The least that helps an ask, of one kind where that is possible. */
export interface Remedy {
  /** All of them are needed. */
  readonly changes: readonly Change[];
  /** False: the obstacle goes, and there may be another one behind it. */
  readonly isEnough: boolean;
}
