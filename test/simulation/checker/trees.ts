// Group trees, straight from their definition: every subset of a few pods is tried.
import type { Demand, Job, Pod } from "./cluster.js";

/** A task group as declared. The gang itself is the group without a name. */
export interface Group {
  name?: string;
  parent?: string;
  minMember?: number;
  minGroups?: number;
  minTotalMembers?: number;
  disruption?: string;
  topology?: { required?: string; preferred?: string };
}

export const isTree = (gang: Job["gang"]) =>
  gang !== undefined &&
  ((gang.minGroups ?? gang.minTotalMembers) !== undefined ||
    gang.taskGroups.some((each) => each.minGroups ?? each.minTotalMembers ?? each.disruption));

export const groupsOf = ({ gang }: Job): Group[] => [gang, ...gang.taskGroups];

/** Whether any members that a gang lacks are new ones, which start together. */
export const isGrowing = (job: Job) => job.gang?.growsTogether === true && !job.hasLost;

/** The groups around a task group, from the gang down to itself. */
export function pathTo(job: Job, name: string | undefined): Group[] {
  const group = name && job.gang.taskGroups.find((each) => each.name === name);
  return group ? [...pathTo(job, group.parent), group] : [job.gang];
}

export const within = (job: Job, group: Group, pods: Pod[]) =>
  pods.filter((pod) => pod.job === job && pathTo(job, pod.group).includes(group));

/** The members that count for a group; undefined if it is not satisfied. */
function countMembers(job: Job, group: Group, pods: Pod[]): number | undefined {
  const children = job.gang.taskGroups.filter(({ parent }) => parent === group.name);
  const counts = children.flatMap((child) => countMembers(job, child, pods) ?? []);
  const own = pods.filter((pod) => pod.job === job && pod.group === group.name).length;
  const total = counts.reduce((sum, count) => sum + count, own);
  const { minMember = 0, minGroups = children.length, minTotalMembers = 0 } = group;
  return own >= minMember && counts.length >= minGroups && total >= minTotalMembers
    ? total
    : undefined;
}

export const isSatisfied = (job: Job, group: Group, pods: Pod[]) =>
  countMembers(job, group, pods) !== undefined;

/** The outermost group around a task group that is preempted only as one unit. */
export const unitGroupOf = (job: Job, name: string | undefined) =>
  job.isIndivisible ? undefined : pathTo(job, name).find(({ disruption }) => disruption === "gang");

/** Whether a group is useless below its minimum. */
export const isWhole = (job: Job, { name }: Group) =>
  job.isIndivisible || unitGroupOf(job, name) !== undefined;

/** The groups that are useless with these pods, and yet have some. */
export const brokenGroups = (job: Job, pods: Pod[]) =>
  groupsOf(job).filter(
    (group) =>
      isWhole(job, group) && within(job, group, pods).length > 0 && !isSatisfied(job, group, pods),
  );

/** Whether a group can only gain members that satisfy it. */
export const startsWhole = (job: Job, group: Group, pods: Pod[]) =>
  !isSatisfied(job, group, pods) &&
  (isWhole(job, group) ||
    (group === job.gang && isGrowing(job)) ||
    within(job, group, pods).length === 0);

/** Whether some pods are all or none of each unit. */
export const keepsUnits = (some: Pod[], all: Pod[]) =>
  some.every(({ job, group }) => {
    const unit = job.isTree && unitGroupOf(job, group);
    return !unit || within(job, unit, all).every((pod) => some.includes(pod));
  });

/** Some pods and the rest of their units, which cannot be evicted without them. */
export const withWholeUnits = (some: Pod[], all: Pod[]) =>
  all.filter((pod) => {
    const unit = unitGroupOf(pod.job, pod.group);
    return unit ? within(pod.job, unit, some).length > 0 : some.includes(pod);
  });

/** The smallest sets of `pods` with which a group is satisfied, the earliest of each task group. */
export function minimalSets(job: Job, group: Group, pods: Pod[], beside: Pod[]): Pod[][] {
  let sets: Pod[][] = [[]];
  for (const name of new Set(pods.map((pod) => pod.group))) {
    const own = pods.filter((pod) => pod.group === name);
    sets = sets.flatMap((set) => [set, ...own.map((_, i) => [...set, ...own.slice(0, i + 1)])]);
  }
  const enough = sets.filter((set) => isSatisfied(job, group, [...beside, ...set]));
  const contains = (set: Pod[], other: Pod[]) => other.every((pod) => set.includes(pod));
  return enough.filter((set) => !enough.some((other) => other !== set && contains(set, other)));
}

/** Each choice of each subgang, and the first ask of each task group that starts one by one. */
export function demandsOfTree(job: Job, pending: Pod[], running: Pod[]): Demand[] {
  const subgangOf = (pod: Pod) =>
    pathTo(job, pod.group).find((group) => startsWhole(job, group, running));
  return [...new Set(pending.map(subgangOf))].flatMap((subgang) => {
    const asks = pending.filter((pod) => subgangOf(pod) === subgang);
    if (subgang)
      return minimalSets(job, subgang, asks, running).map((set) => ({ job, asks: set, subgang }));
    return asks
      .filter((pod) => asks.find(({ group }) => group === pod.group) === pod)
      .map((pod) => ({ job, asks: [pod] }));
  });
}

/** The pods of a tree that have to be evicted together with one. */
export function unitInTree(pod: Pod, pods: Pod[]): Pod[] {
  const { job, group } = pod;
  const forced = unitGroupOf(job, group);
  if (forced) return within(job, forced, pods);
  let unit = [pod];
  let hasLostPart = true;
  for (const each of job.isIndivisible ? pathTo(job, group).reverse() : []) {
    const left = pods.filter((other) => !unit.includes(other));
    // Above a satisfied group, the loss matters only if it breaks a `minTotalMembers`.
    const isAffected = hasLostPart || isSatisfied(job, each, pods);
    hasLostPart = isAffected && !isSatisfied(job, each, left);
    if (hasLostPart) unit = within(job, each, pods);
  }
  return unit;
}

/** The pods of its own job with which a pod has to share a rack because of a task group. */
export const rackMatesOf = ({ job, group }: Pod, pods: Pod[]) =>
  (job.gang ? pathTo(job, group) : [])
    .filter(({ name, topology }) => name && topology?.required)
    .map((each) => within(job, each, pods));
