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

/** The machines that a retry stays away from. */
interface Avoidance {
  /** In order of failure, latest last. */
  readonly machines: readonly string[];
  /** True: wait for another machine. False: prefer another, then the least recently failed. */
  readonly required: boolean;
}

/** The filter or the score for a value of `avoidTag`. */
export function avoidanceConditions(tag: string): Pick<Conditions, "refuse" | "score"> {
  const { machines, required }: Avoidance = JSON.parse(tag);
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
  /** The members that must run at the same time, including those that are running. */
  readonly members: number;
  /** The machine of each of them that is running. */
  readonly runningOn: readonly string[];
  /** False once it has waited long enough for other machines. */
  readonly mayWait: boolean;
  /** What it may use of a machine. Default: all but the withheld devices. */
  readonly sizeOf?: (node: Node) => Resources;
}

/** The value of `avoidTag`. A retry waits for other machines only if they could hold it. */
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
 * Whether a retry merely prefers other machines, and one of them is free. Its capacity is then not
 * held, because the scheduler puts a held place before any preference.
 *
 * @param avoidance  the retry's value of `avoidTag`
 * @param held  the places that are held for the job's other members
 */
export function prefersFreeMachine(
  avoidance: string | undefined,
  spec: JobSpec,
  held: readonly HeldPlace[],
  partition: Partition | undefined,
): boolean {
  if (avoidance === undefined || partition === undefined) return false;
  const { machines, required }: Avoidance = JSON.parse(avoidance);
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
 * Whether the machines outside `avoided` would hold the members if they were idle.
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
  // A replacement is confined to its segment's domain, which only the scheduler knows.
  if (segment !== undefined && runningOn.length > 0) return false;
  const sibling = partition.nodes.get(runningOn[0] ?? "");
  const gangDomain = sibling && domainOf(sibling, required, partition);
  const segmentSize = segment?.size ?? 1;
  const usableSlots = new Map<string, number>();
  const leftoverSlots = new Map<string, number>();
  for (const node of partition.nodes.rows()) {
    const domain = domainOf(node, required, partition);
    const segmentDomain = domainOf(node, segment?.required, partition);
    if (domain === undefined || segmentDomain === undefined || (gangDomain ?? domain) !== domain)
      continue;
    const isSelected = accepts(spec, node.attributes, partition);
    const isUsable = (isAllOpen || node.schedulable) && isSelected && !avoided.has(node.id);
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

function accepts(spec: JobSpec, labels: Node["attributes"], partition: Partition): boolean {
  const hasFlavor = (spec.taskGroups ?? [spec]).some(
    ({ flavors = spec.flavors }) => flavors?.includes(flavorOfNode(partition, labels)) ?? true,
  );
  return hasFlavor && findMismatch(spec.selector, labels) === undefined;
}

/** How many members of a size fit an idle machine. */
export function countSlots(total: Resources, each: Resources): number {
  const needed = Object.entries(each).filter(([, amount]) => amount > 0);
  return Math.min(...needed.map(([type, amount]) => Math.floor(amountOf(total, type) / amount)));
}

/** The path of the node's domain at a level; undefined if the node lacks a label of the path. */
function domainOf(node: Node, level: string | undefined, partition: Partition): string | undefined {
  if (level === undefined) return "";
  const levels = partition.topologyLevels ?? [];
  const keys = levels.includes(level) ? levels.slice(0, levels.indexOf(level) + 1) : [level];
  const path = keys.map((key) => node.attributes[key]);
  return path.includes(undefined) ? undefined : JSON.stringify(path);
}
