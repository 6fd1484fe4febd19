import type { MemberEntry, NodeEntry } from "../../index/entries.js";
import type { NoEviction } from "../../model/obstacle.js";
import type { QuotaAmounts } from "../../model/resources/share.js";

/** A plan for a single ask, unlike a `Nomination`, which covers a whole demand. */
export interface Eviction {
  readonly ask: MemberEntry;
  readonly node: NodeEntry;
  /** Empty if enough allocations on its required node are already terminating. */
  readonly victims: readonly MemberEntry[];
}

/** Why a search for victims failed, in the detail that explanations need. */
export type NoVictims =
  | NoEviction
  /** Victims have not had their minimum run time. A timer repeats the search when one has. */
  | "too-young"
  /** A member lacks `allowPreemptOther`. */
  | "not-allowed"
  /** Its queue is stopped. */
  | "stopped"
  /** It waits for its own application: for members, placeholders or earlier victims. */
  | "not-ready"
  /** It lacks an application slot, which no eviction frees. */
  | "no-slot"
  /** It would not fit the empty cluster. */
  | "infeasible"
  /** It fits without an eviction. */
  | "fits";

/** The coarser cause that `obstacles` reports. */
export function summarizeCause(cause: NoVictims): NoEviction {
  if (cause === "too-young") return "later";
  return cause === "guarantee" || cause === "short" || cause === "later" ? cause : "no-help";
}

/** Victims that bring a queue back to its maximum. */
export interface QuotaEviction {
  /** What is to be freed. */
  readonly amount: QuotaAmounts;
  readonly victims: readonly MemberEntry[];
  /** The victims that may be evicted now. */
  readonly ready: readonly MemberEntry[];
  /** Whether further victims have to wait, for example because of an eviction limit. */
  readonly isPostponed: boolean;
}
