import type { Millis } from "../../base/time.js";
import type { Sum } from "../../model/resources/amounts.js";
import type { VictimCost } from "../../policy/victim-order/unit-order.js";
import type { ApplicationEntry, Domain, MemberEntry } from "../entries.js";
import type { KeyedSum } from "../nodes/node-pool.js";

/** An allocation with its cost, and what is needed to price and count it without visiting it. */
export interface ListedVictim extends VictimCost {
  lostWork: number;
  readonly member: MemberEntry;
  /** The ordinal of its node; -1 for a held place without one. */
  readonly ordinal: number;
  readonly size: Sum;
  /** The size of its unit; null: that depends on the other victims. */
  readonly unitSize: KeyedSum | null;
  /**
   * The work that is lost per ms of its run time; NaN for a held place, which is priced separately.
   */
  readonly share: number;
  /** Its start, or a later checkpoint. */
  readonly since: Millis;
  /**
   * When it has run for as long as it has waited. Until then, it may be protected from evictions
   * for a fair share.
   */
  readonly turnEndsAt: Millis;
  /** Its application has been listed again since. */
  isReplaced: boolean;
}

/** Bounds the ended applications that a list retains while no preemptor reads it. */
const minChangeLimit = 64;

/**
 * The allocations of a leaf by cost. Changes only name the application, which the next search lists
 * again, so a round of searches costs what has changed since the last.
 */
export class VictimList {
  /** Cheapest first at the time `at`. Some may have ended, unless `changed` is empty. */
  victims: ListedVictim[] = [];
  /**
   * The victims, cheapest first without regard to priorities and opt-outs; null: not sorted yet.
   */
  behindFence: ListedVictim[] | null = null;
  /** The different sizes of their units. */
  unitSizes: readonly (Sum | null)[] = [];
  /** When `victims` was sorted; null: a change may have reordered them. */
  at: Millis | null = null;
  readonly byApplication = new Map<ApplicationEntry, readonly ListedVictim[]>();
  /** The applications whose victims are out of date. */
  readonly changed: Set<ApplicationEntry>;
  /** Those of them whose gang has changed since the list was last read. */
  readonly changedGangs = new Set<ApplicationEntry>();

  /** @param everywhere  the nodes that the ordinals refer to */
  constructor(
    readonly everywhere: Domain,
    applications: Iterable<ApplicationEntry>,
  ) {
    this.changed = new Set(applications);
  }
}

/**
 * Records that an application's entries in its leaf's victim list are out of date. A list that has
 * collected too many changes is dropped.
 *
 * @param kind  `order`: the change may add victims or reorder them; `gang`: it does so if any are
 *   left
 */
export function markVictimsChanged(app: ApplicationEntry, kind?: "order" | "gang"): void {
  const { queue } = app;
  const { victims: list } = queue;
  if (list === null) return;
  const holdsNothing = app.realCount + app.placeholderCount === 0 && app.heldPlaces === null;
  if (holdsNothing && !list.byApplication.has(app)) return;
  list.changed.add(app);
  if (kind === "gang") list.changedGangs.add(app);
  if (kind === "order") list.at = null;
  if (list.changed.size > minChangeLimit + list.byApplication.size) queue.victims = null;
}
