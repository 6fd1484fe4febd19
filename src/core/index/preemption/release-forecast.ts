import type { Millis } from "../../base/time.js";
import type { Amounts, Size } from "../../model/resources/amounts.js";
import type { MemberEntry, NodeEntry } from "../entries.js";
import type { NodeIndex } from "../nodes/node-index.js";

/** What the releases that are awaited at a time will free. */
export interface ReleaseForecast {
  readonly at: Millis;
  /** Copies of the nodes with such releases, as they will be afterwards. */
  readonly nodes: NodeIndex<ForecastNode>;
  readonly byNode: Map<NodeEntry, ForecastNode>;
  /** By how much each total of a quota scope will fall. */
  readonly freed: Map<Amounts, Amounts>;
}

/** A copy of a node whose `allocated` leaves out the awaited releases. */
interface ForecastNode extends NodeEntry {
  /** The node as it is now. */
  readonly original: NodeEntry;
  readonly releasing: readonly MemberEntry[];
  /** Its part of `freed`. */
  readonly charges: readonly (readonly [Amounts, Size])[];
}
