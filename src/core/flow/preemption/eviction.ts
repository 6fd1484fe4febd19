import type { MemberEntry, NodeEntry } from "../../index/entries.js";

/** The victims for an ask, and its nominated node. */
export interface Eviction {
  readonly ask: MemberEntry;
  readonly node: NodeEntry;
  /** Empty if enough allocations on its required node are already terminating. */
  readonly victims: readonly MemberEntry[];
}

/**
 * Why an ask cannot preempt: no guarantee covers it, no candidate helps, all candidates do not
 * suffice, or an eviction limit applies. Source: C-94.
 */
export type NoEviction = "guarantee" | "no-help" | "short" | "later";
