import { must } from "../../base/fail.js";
import type { Millis } from "../../base/time.js";
import type { Horizon } from "../../model/partition/reservation.js";
import { type Amounts, addTo, type Sum } from "../../model/resources/amounts.js";
import type { Domain, MemberEntry, NodeEntry, PartitionEntry } from "../entries.js";
import { freeOn } from "../nodes/capacity.js";
import { blockSize, type KeyedSum, type NodePool, slotsIn } from "../nodes/node-pool.js";
import { expectedEndOf, hasFixedEnd } from "./expected-ends.js";

/** From a time on, a node has capacity for so many more members. */
export interface Opening {
  readonly at: Millis;
  readonly slots: number;
  readonly node: NodeEntry;
}

/** Whether a forecast may count on a node. */
export type NodeTest = (node: NodeEntry) => boolean;

/** The time of capacity that is free already. */
export const atOnce = Number.NEGATIVE_INFINITY;

const never = Number.POSITIVE_INFINITY;

/** So many forecasts are kept, the most recently used. No result depends on it. */
const maxForecasts = 32;

/** The forecast of a partition for members of one size, brought up to date. */
export function slotForecastOf(
  { nodeIndex, reservations: { slotForecasts } }: PartitionEntry,
  size: KeyedSum,
  horizon: Horizon,
): SlotForecast {
  const key = `${size.key} ${horizon.timeoutMs} ${horizon.limitsOnly}`;
  const known = slotForecasts.get(key);
  const { everywhere } = nodeIndex;
  const forecast = known?.everywhere === everywhere ? known : new SlotForecast(everywhere, size);
  slotForecasts.delete(key);
  const [oldest] = slotForecasts.keys();
  if (oldest !== undefined && slotForecasts.size >= maxForecasts) slotForecasts.delete(oldest);
  slotForecasts.set(key, forecast);
  forecast.update(nodeIndex, horizon);
  return forecast;
}

/**
 * When each node will have capacity for members of one size, as running work ends. With 8 GPUs, of
 * which 2 are free and 3 each are released at 10:00 and 11:00, a node has openings for members of
 * 4 GPUs at 10:00 and at 11:00. A gang of n such members fits at the n-th opening of the cluster,
 * or of one domain.
 *
 * A node is read again only after it has changed, or once one of its expected ends has passed.
 * Questions scan flat arrays of times, block by block, and visit only the nodes that open early
 * enough to matter.
 */
export class SlotForecast {
  /** These are by ordinal. Openings are in order of time. */
  private readonly openings: (readonly Opening[])[];
  private readonly firstAt: Float64Array;
  /** The planning times for which the openings of a node hold. */
  private readonly validFrom: Float64Array;
  private readonly validUntil: Float64Array;
  /** These are by block of ordinals: the earliest opening, and the times for which all hold. */
  private readonly blockFirstAt: Float64Array;
  private readonly blockValidFrom: Float64Array;
  private readonly blockValidUntil: Float64Array;
  private version = -1;
  private plannedAt: Millis = 0;

  constructor(
    readonly everywhere: Domain,
    private readonly size: Sum,
  ) {
    const { length } = everywhere.nodes;
    this.openings = everywhere.nodes.map(() => []);
    this.firstAt = new Float64Array(length);
    this.validFrom = new Float64Array(length);
    this.validUntil = new Float64Array(length);
    const blocks = Math.ceil(length / blockSize);
    this.blockFirstAt = new Float64Array(blocks);
    this.blockValidFrom = new Float64Array(blocks);
    this.blockValidUntil = new Float64Array(blocks);
  }

  update({ version, versions, blockVersions }: NodePool<NodeEntry>, horizon: Horizon): void {
    const { plannedAt } = horizon;
    const { blockValidFrom, blockValidUntil, version: read } = this;
    if (version === read && plannedAt === this.plannedAt) return;
    for (let block = 0; block < blockVersions.length; block++) {
      const isValid =
        (blockVersions[block] ?? 0) <= read &&
        (blockValidFrom[block] ?? 0) <= plannedAt &&
        plannedAt <= (blockValidUntil[block] ?? 0);
      if (!isValid) this.updateBlock(block, versions, horizon);
    }
    this.version = version;
    this.plannedAt = plannedAt;
  }

  /** When `count` members fit in a domain; infinite if that is not before `before`. */
  timeFor(count: number, { ordinals }: Domain, allows: NodeTest, before: Millis = never): Millis {
    // The earliest openings so far, in order of time, and no more than `count` members need.
    const earliest: Opening[] = [];
    let [slots, bound] = [0, before];
    for (
      let i = this.nextOpen(ordinals, 0, bound);
      i >= 0;
      i = this.nextOpen(ordinals, i + 1, bound)
    ) {
      const ordinal = ordinals[i] ?? 0;
      if ((this.firstAt[ordinal] ?? never) >= bound || !allows(this.nodeAt(ordinal))) continue;
      for (const opening of this.openings[ordinal] ?? []) {
        if (opening.at >= bound) break;
        insertByTime(earliest, opening);
        slots += opening.slots;
        for (let last = earliest.at(-1); last && slots >= count; last = earliest.at(-1)) {
          bound = last.at;
          if (slots - last.slots < count) break;
          slots -= last.slots;
          earliest.pop();
        }
      }
    }
    return slots >= count ? bound : never;
  }

  /** How many members fit in a domain at a time. */
  slotsAt(time: Millis, { ordinals }: Domain, allows?: NodeTest): number {
    let slots = 0;
    for (
      let i = this.nextOpen(ordinals, 0, time);
      i >= 0;
      i = this.nextOpen(ordinals, i + 1, time)
    ) {
      const ordinal = ordinals[i] ?? 0;
      if (allows?.(this.nodeAt(ordinal)) === false) continue;
      for (const opening of this.openings[ordinal] ?? []) {
        if (opening.at > time) break;
        slots += opening.slots;
      }
    }
    return slots;
  }

  /** The nodes of a domain that have capacity at a time, each with its slots and last opening. */
  *openAt(time: Millis, { ordinals }: Domain, allows: NodeTest): Generator<Opening> {
    for (
      let i = this.nextOpen(ordinals, 0, time);
      i >= 0;
      i = this.nextOpen(ordinals, i + 1, time)
    ) {
      const ordinal = ordinals[i] ?? 0;
      if (!allows(this.nodeAt(ordinal))) continue;
      let sum: Opening | undefined;
      for (const opening of this.openings[ordinal] ?? []) {
        if (opening.at > time) break;
        sum = sum === undefined ? opening : { ...opening, slots: sum.slots + opening.slots };
      }
      if (sum !== undefined) yield sum;
    }
  }

  /** The next position in a domain whose node opens by a time; -1 if there is none. */
  private nextOpen(ordinals: Int32Array, from: number, time: Millis): number {
    const { firstAt, blockFirstAt } = this;
    const isEverywhere = ordinals === this.everywhere.ordinals;
    for (let i = from; i < ordinals.length; i++) {
      if (isEverywhere && i % blockSize === 0 && (blockFirstAt[i / blockSize] ?? never) > time)
        i += blockSize - 1;
      else if ((firstAt[ordinals[i] ?? 0] ?? never) <= time) return i;
    }
    return -1;
  }

  private updateBlock(block: number, versions: Float64Array, horizon: Horizon): void {
    const { plannedAt } = horizon;
    const { firstAt, validFrom, validUntil } = this;
    const end = Math.min(firstAt.length, (block + 1) * blockSize);
    let first = never;
    let from = -never;
    let until = never;
    for (let i = block * blockSize; i < end; i++) {
      const isValid =
        (versions[i] ?? 0) <= this.version &&
        (validFrom[i] ?? 0) <= plannedAt &&
        plannedAt <= (validUntil[i] ?? 0);
      if (!isValid) this.read(this.nodeAt(i), horizon);
      first = Math.min(first, firstAt[i] ?? never);
      from = Math.max(from, validFrom[i] ?? 0);
      until = Math.min(until, validUntil[i] ?? 0);
    }
    this.blockFirstAt[block] = first;
    this.blockValidFrom[block] = from;
    this.blockValidUntil[block] = until;
  }

  private nodeAt(ordinal: number): NodeEntry {
    return must(this.everywhere.nodes[ordinal], "an ordinal has a node");
  }

  private read(node: NodeEntry, horizon: Horizon): void {
    const { plannedAt } = horizon;
    const ends: { readonly at: Millis; readonly size: Sum }[] = [];
    let validUntil = never;
    for (const member of node.schedulable ? node.members : []) {
      const at = plannedEndOf(member, horizon);
      if (at === never) continue;
      insertByTime(ends, { at, size: member.size });
      const isFixed = member.status === "allocated" && hasFixedEnd(member, plannedAt);
      validUntil = Math.min(validUntil, isFixed ? Math.max(plannedAt, at - 1) : plannedAt);
    }
    const released: Amounts = [];
    const free = (type: number): number => freeOn(node, type) + (released[type] ?? 0);
    const openings: Opening[] = [];
    let known = node.schedulable ? slotsIn(free, this.size) : 0;
    if (known > 0) openings.push({ at: atOnce, slots: known, node });
    for (const { at, size } of ends) {
      addTo(released, size);
      const slots = slotsIn(free, this.size) - known;
      if (slots > 0) openings.push({ at, slots, node });
      known += slots;
    }
    const { ordinal } = node;
    this.openings[ordinal] = openings;
    this.firstAt[ordinal] = openings[0]?.at ?? never;
    this.validFrom[ordinal] = plannedAt;
    this.validUntil[ordinal] = validUntil;
  }
}

/** When a member leaves its node. A held place is expected to end as if its member started now. */
export function plannedEndOf(member: MemberEntry, horizon: Horizon): Millis {
  if (member.status === "allocated") return expectedEndOf(member, horizon);
  return member.status === "held"
    ? expectedEndOf({ ...member, placedAt: horizon.plannedAt }, horizon)
    : never;
}

function insertByTime<Item extends { readonly at: Millis }>(sorted: Item[], item: Item): void {
  let at = sorted.length;
  for (; at > 0; at--) {
    const earlier = sorted[at - 1];
    if (earlier === undefined || earlier.at <= item.at) break;
    sorted[at] = earlier;
  }
  sorted[at] = item;
}
