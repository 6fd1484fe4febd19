import type { Millis } from "../base/time.js";
import type { ApplicationID } from "./application/application.js";
import type { MemberName } from "./application/claim.js";
import type { GangMinimum } from "./application/gang.js";
import type { NodeID } from "./node/node.js";
import type { ApplicationState } from "./profile/life-cycle.js";
import type { AccountName } from "./queue/account-name.js";
import type { Quantity, Resources, ResourceType } from "./resources/resources.js";

/** One type of which an account has too little. */
interface Lack {
  readonly at: AccountName;
  readonly resource: ResourceType;
  readonly used: Quantity;
  readonly max: Quantity;
  readonly wanted: Quantity;
  /** Set aside for preemptors, in addition to `used`. */
  readonly nominated?: Quantity;
}

/** The reservation that a pending ask or its gang holds. Source: B-24, B-31. */
interface ReservedStart {
  /** Null: unknown, or as soon as pending releases are confirmed. */
  readonly startAt: Millis | null;
  /** It holds nodes, and `startAt` follows from declared run-time limits. Otherwise an estimate. */
  readonly isFirm: boolean;
  /** The allocations in its way, the last to end first; ten at most. */
  readonly waitsFor: readonly MemberName[];
}

/** Facts that may accompany any kind of pending reason. */
interface Details {
  readonly reservation?: ReservedStart;
  /** A reservation blocks it, but it would start now if its run-time limit ended by this time. */
  readonly backfillUntil?: Millis;
  /** Its gang is degraded, and is released whole at this time unless repaired. Source: B-06. */
  readonly releaseAt?: Millis;
}

/** The first check that a pending ask fails, with its figures. Source: L-01. */
export type Obstacle = Reason & Details;

type Reason =
  /** The queue, or `root` for the whole partition, is stopped. */
  | { readonly kind: "stopped"; readonly path: string }
  /** No node of the partition has any capacity. */
  | { readonly kind: "no-capacity" }
  /** Its application can only end. */
  | { readonly kind: "application-ending"; readonly state: ApplicationState }
  /** So many applications run there, and no more may. */
  | {
      readonly kind: "applications-full";
      readonly at: AccountName;
      readonly running: number;
      readonly max: number;
    }
  /** One application of the queue starts after the other. Source: G-16. */
  | { readonly kind: "another-starts"; readonly path: string }
  /** One gang of the queue is built after the other, as nothing bounds them. Source: L-17. */
  | { readonly kind: "another-gang-builds"; readonly path: string; readonly missing: Resources }
  /** An earlier gang of the queue is held and needs the same. Source: S-23. */
  | { readonly kind: "earlier-gang"; readonly applicationID: ApplicationID }
  /** Not all placeholder asks of its gang are there. Source: L-13. */
  | {
      readonly kind: "gang-incomplete";
      readonly missing: Resources;
      /** For a gang with minimums: how many members of each task group have yet to be asked for. */
      readonly members?: readonly GangMinimum[];
    }
  /** The gang would not fit whole, besides what others are `owed`. Source: G-20. */
  | ({ readonly kind: "start-gate"; readonly owed: Quantity } & Lack)
  /** So many placeholders of its application come first. Source: G-21. */
  | { readonly kind: "placeholders-first"; readonly pending: number }
  /** Placeholders of its task group are on their way out. Source: G-31. */
  | { readonly kind: "confirmation"; readonly taskGroupName: string }
  /** Too many asks of its application found no node, so it pauses. Source: C-24. */
  | { readonly kind: "paused"; readonly until: Millis }
  | ({ readonly kind: "account-full" } & Lack)
  /** No node has room: so many would hold it empty, and this is the most that any has free. */
  | {
      readonly kind: "no-node";
      readonly wanted: Resources;
      /** How many have to find room at once: the whole gang, or one. */
      readonly members: number;
      readonly emptyNodes: number;
      readonly mostFree: Resources;
    }
  /** What it needs there is kept for a gang that has waited for long. Source: L-15. */
  | {
      readonly kind: "kept-for-gang";
      readonly at: AccountName;
      readonly applicationID: ApplicationID;
    }
  /** Room is kept for it there, and so many allocations have to go before. */
  | { readonly kind: "room-kept"; readonly nodeID: NodeID; readonly releases: number }
  /** So many nodes have room, and are kept for others who came first. */
  | {
      readonly kind: "kept-for-others";
      readonly nodes: number;
      /** The application of one of them. */
      readonly applicationID: ApplicationID;
    }
  /** The only node that it can run on is not there. */
  | { readonly kind: "unknown-node"; readonly nodeID: NodeID }
  /** The members of the gang would fit one by one, and not together. Source: L-16. */
  | { readonly kind: "gang-does-not-pack"; readonly members: number }
  /** The planner ran out of steps, so a placement may exist. Source: B-11. */
  | { readonly kind: "search-exhausted"; readonly members: number }
  /** No domain of a required topology level holds the members. Source: B-41. */
  | {
      readonly kind: "no-domain";
      readonly level: string;
      /** The attributes of the closest domain; with `segmentSize`, of the one around the segments. */
      readonly domain: Readonly<Record<string, string>>;
      /** How many of `members` fit there; an upper bound if they differ from each other. */
      readonly fits: number;
      readonly members: number;
      /** Set if the level is required of each segment. */
      readonly segmentSize?: number;
    }
  /** No node has the attribute of a required topology level. Source: B-40. */
  | { readonly kind: "unknown-level"; readonly level: string }
  /** The host refused every node that has room. */
  | { readonly kind: "refused"; readonly reasons: readonly HostRefusal[] }
  /** It would not go if nobody else held anything. Source: L-16. */
  | { readonly kind: "never"; readonly because: Obstacle };

/** Why the host refused, and how many nodes for that reason. */
export interface HostRefusal {
  readonly reason: string;
  readonly nodes: number;
}
