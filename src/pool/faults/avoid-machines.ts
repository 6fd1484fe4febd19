// A member of a job may have failed because of its machine, so its retry should run elsewhere. The
// pool puts the machines of the failures into a tag of the retry's ask (`encodeAvoidance`). When
// the scheduler looks for a node, `avoidanceConditions` turns that tag into a filter or a score.
//
// The avoidance is *required*, and so a filter, only if the other machines could hold the job when
// they are idle (`fitsElsewhere`). Otherwise the retry would wait in vain. For example, a gang of
// two members with 8 GPUs each fails on m1. With three machines of 8 GPUs, it waits for m2 and m3.
// With two, it needs m1 again, so the avoidance is only a preference.

import type { Conditions } from "../../core/contract/host.js";
import type { HeldPlace } from "../../core/model/application/held-place.js";
import type { Node } from "../../core/model/node/node.js";
import { flavorOfNode } from "../../core/model/partition/flavor.js";
import type { Partition } from "../../core/model/partition/partition.js";
import { amountOf, minus, type Resources } from "../../core/model/resources/resources.js";
import type { JobSpec } from "../job/job-spec.js";
import { findMismatch } from "../machines/selector.js";

/** The ask tag that holds an `Avoidance` as JSON. */
export const avoidTag = "ganger/avoid";

interface Avoidance {
  /** The machines on which the member has failed, latest last. */
  readonly machines: readonly string[];
  /** True: wait for another machine. False: prefer another, then the least recently failed. */
  readonly required: boolean;
}

/** The filter or the score for a value of `avoidTag`. */
export function avoidanceConditions(tag: string): Pick<Conditions, "refuse" | "score"> {
  const { machines, required }: Avoidance = JSON.parse(tag);
  // Other machines score 0, the oldest failure -1, the next -2, and so on.
  if (!required) return { refuse: () => undefined, score: ({ id }) => -1 - machines.indexOf(id) };
  const reason = "the job has already failed on this machine";
  return { refuse: ({ id }) => (machines.includes(id) ? reason : undefined) };
}

/** The value of `avoidTag` that only prefers other machines. */
export function encodePreference(machines: readonly string[]): string {
  return JSON.stringify({ machines, required: false } satisfies Avoidance);
}

/** What a retry needs of the machines. */
export interface RetryDemand {
  readonly spec: JobSpec;
  /** How many members must run at the same time, including those that are running. */
  readonly members: number;
  /** The machine of each of those members that is running. */
  readonly runningOn: readonly string[];
  /** False once the retry has waited long enough for other machines. */
  readonly mayWait: boolean;
  /** The resources that the retry may use on a machine. Default: all but the withheld devices. */
  readonly sizeOf?: (node: Node) => Resources;
}

/** The value of `avoidTag` for a retry. */
export function encodeAvoidance(
  machines: readonly string[],
  demand: RetryDemand,
  partition: Partition | undefined,
): string {
  const required =
    demand.mayWait &&
    partition !== undefined &&
    fitsElsewhere(new Set(machines), demand, partition);
  return JSON.stringify({ machines, required } satisfies Avoidance);
}

/**
 * Whether a retry merely prefers other machines, and a machine other than that of its last failure
 * is free. The caller then does not have the member's old place held, because the retry would take
 * that place despite any preference.
 *
 * @param avoidance  the retry's value of `avoidTag`
 * @param held  the places that are held for the job's other members, whose machines are not free
 */
export function prefersFreeMachine(
  avoidance: string | undefined,
  spec: JobSpec,
  held: readonly HeldPlace[],
  partition: Partition | undefined,
): boolean {
  if (avoidance === undefined || partition === undefined) return false;
  const { machines, required }: Avoidance = JSON.parse(avoidance);
  // A node's `occupied` counts its withheld devices.
  const isFree = ({ id, schedulable, total, allocated, occupied, attributes }: Node): boolean =>
    schedulable &&
    accepts(spec, attributes, partition) &&
    id !== machines.at(-1) &&
    !held.some(({ nodeID }) => nodeID === id) &&
    Object.entries(spec.each).every(
      ([type, amount]) =>
        amountOf(allocated, type) + amountOf(occupied, type) + amount <= amountOf(total, type),
    );
  return !required && [...partition.nodes.rows()].some(isFree);
}

/**
 * Whether the machines outside `avoided` would hold the members if they were idle. It adds up the
 * slots of each domain, node by node, until one domain has enough. Only whole segments count: with
 * segments of 4, two racks with 6 slots each hold 8 members. A job without a topology has one
 * domain, and segments of 1.
 *
 * @param isAllOpen  also counts unschedulable machines and withheld devices
 */
export function fitsElsewhere(
  avoided: ReadonlySet<string>,
  { spec, members, runningOn, sizeOf = (node) => minus(node.total, node.occupied) }: RetryDemand,
  partition: Partition,
  isAllOpen = false,
): boolean {
  const { required, segment } = spec.topology ?? {};
  // While its peers run, a replacement must return to its segment's domain. Only the scheduler
  // knows which that is, so assume that it does not fit.
  if (segment !== undefined && runningOn.length > 0) return false;
  // Running members have fixed the gang's domain. Without any, every domain is a candidate.
  const sibling = partition.nodes.get(runningOn[0] ?? "");
  const gangDomain = sibling && domainOf(sibling, required, partition);
  const segmentSize = segment?.size ?? 1;
  // By domain, the slots that form whole segments.
  const usableSlots = new Map<string, number>();
  // By segment domain, the slots that do not fill a segment yet.
  const leftoverSlots = new Map<string, number>();
  for (const node of partition.nodes.rows()) {
    const domain = domainOf(node, required, partition);
    const segmentDomain = domainOf(node, segment?.required, partition);
    if (domain === undefined || segmentDomain === undefined || (gangDomain ?? domain) !== domain)
      continue;
    const isSelected = accepts(spec, node.attributes, partition);
    const isUsable = (isAllOpen || node.schedulable) && isSelected && !avoided.has(node.id);
    // A machine that the retry cannot use still counts for the members that run on it.
    const nodeSlots = isUsable
      ? countSlots(isAllOpen ? node.total : sizeOf(node), spec.each)
      : runningOn.filter((id) => id === node.id).length;
    const slots = nodeSlots + (leftoverSlots.get(domain + segmentDomain) ?? 0);
    const usable = (usableSlots.get(domain) ?? 0) + slots - (slots % segmentSize);
    if (usable >= members) return true;
    usableSlots.set(domain, usable);
    leftoverSlots.set(domain + segmentDomain, slots % segmentSize);
  }
  return false;
}

/**
 * Whether a machine with these labels matches the job's selector, and is of a flavor that at least
 * one of its task groups accepts.
 */
function accepts(spec: JobSpec, labels: Node["attributes"], partition: Partition): boolean {
  const hasFlavor = (spec.taskGroups ?? [spec]).some(
    ({ flavors = spec.flavors }) => flavors?.includes(flavorOfNode(partition, labels)) ?? true,
  );
  return hasFlavor && findMismatch(spec.selector, labels) === undefined;
}

/** How many members of a size fit an idle machine. */
export function countSlots(total: Resources, each: Resources): number {
  const needed = Object.entries(each).filter(([, amount]) => amount > 0);
  // A part lies on one device, so two devices take only two parts of 0.6.
  const slotsOf = (have: number, amount: number): number =>
    amount < 1 ? have * Math.floor(1 / amount) : Math.floor(have / amount);
  return Math.min(...needed.map(([type, amount]) => slotsOf(amountOf(total, type), amount)));
}

/**
 * Identifies a node's domain at a level, by its labels from the widest level down, since two blocks
 * may each have a rack "r1". Returns undefined if the node lacks one of those labels. Without a
 * level, all nodes share the domain "".
 */
function domainOf(node: Node, level: string | undefined, partition: Partition): string | undefined {
  if (level === undefined) return "";
  const levels = partition.topologyLevels ?? [];
  const keys = levels.includes(level) ? levels.slice(0, levels.indexOf(level) + 1) : [level];
  const path = keys.map((key) => node.attributes[key]);
  return path.includes(undefined) ? undefined : JSON.stringify(path);
}
