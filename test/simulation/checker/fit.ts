// Whether asks fit, by trying every assignment of them to nodes.
import {
  type Cluster,
  type Demand,
  type Job,
  type Node,
  type Pod,
  sumOf,
  typesOf,
} from "./cluster.js";
import { charge } from "./flavors.js";
import { rackMatesOf } from "./trees.js";

export const deviceSize = 1000;

export const needsOneRack = ({ gang, filters }: Job) =>
  gang?.topology?.required || filters.together;

export const selects = ({ rack, job, flavor, flavors }: Partial<Pod>, node: Node) =>
  (!flavors || (flavors.includes(node.flavor) && (flavor ?? node.flavor) === node.flavor)) &&
  (rack ?? node.rack) === node.rack &&
  (job.requiredNode ?? node.id) === node.id;

/** Whether a host port or anti-affinity keeps the pods of two jobs off the same node. */
export const conflicts = ({ filters: a }: Job, { filters: b }: Job) =>
  (a.port && b.port) || (a.avoids && a.avoids === b.color) || (b.avoids && b.avoids === a.color);

export const freeOn = (node: Node, pods: Pod[], type: string) =>
  (node.size[type] ?? 0) -
  sumOf(node.foreign ?? [], type) -
  sumOf(pods, type, (pod) => pod.node === node);

/** The quotas and user limits that apply to a job, each with a test for the jobs that it counts. */
export function scopesOf({ queues, user }: Job) {
  const scopes = [];
  for (const queue of queues) {
    const { path, max, maxApplications: slots, limits = [] } = queue;
    const has = (job: Job) => job.queues.includes(queue);
    if (max || slots) scopes.push({ name: path, max, slots, has });
    for (const limit of limits)
      scopes.push({
        name: `${user} in ${path}`,
        max: limit.maxResources,
        slots: limit.maxApplications,
        has: (job: Job) => has(job) && job.user === user,
      });
  }
  return scopes;
}

export function findFullQuota({ job, asks }: Demand, pods: Pod[], types = typesOf(asks)) {
  return scopesOf(job).find(({ max, has }) =>
    types.some((type) => sumOf(asks, type) + sumOf(pods, type, (p) => has(p.job)) > max?.[type]),
  );
}

export function findFullSlots(job: Job, occupants: Job[]) {
  const others = occupants.filter((other) => other !== job);
  return scopesOf(job).find(({ slots, has }) => slots > 0 && others.filter(has).length >= slots);
}

/** Whether a job certainly has a slot. Any other that has started may keep one, or take it back. */
export const hasSlot = ({ jobs }: Cluster, job: Job) =>
  !findFullSlots(
    job,
    [...jobs.values()].filter(({ hasStarted }) => hasStarted),
  );

function canAssign(asks: Pod[], nodes: Node[], pods: Pod[], accepts, last?: Pod): boolean {
  const [ask, ...rest] = asks;
  if (ask === undefined) return true;
  if (ask.isSum) {
    const usable = nodes.filter((node) => !node.isDraining && selects(ask, node));
    const free = (type) => usable.reduce((n, node) => n + Math.max(0, freeOn(node, pods, type)), 0);
    return typesOf([ask]).every((type) => free(type) >= ask.size[type]);
  }
  const isUsable = (node: Node) =>
    !node.isDraining &&
    selects(ask, node) &&
    rackMatesOf(ask, pods)
      .flat()
      .every((mate) => mate.node.rack === node.rack) &&
    !(needsOneRack(ask.job) && pods.some((p) => p.job === ask.job && p.node.rack !== node.rack)) &&
    accepts(ask, node, pods);
  const isEnough = (node: Node) =>
    canAssign(rest, nodes, [...pods, { ...ask, node }], accepts, ask);
  // The copies of a leader can be dozens. The first fixes the rack, and then any node is as good.
  if (ask === last) return nodes.filter(isUsable).slice(0, 1).some(isEnough);
  return nodes.some((node) => isUsable(node) && isEnough(node));
}

function hasCapacity({ size, job }: Pod, node: Node, pods: Pod[]): boolean {
  for (const type in size) if (freeOn(node, pods, type) < size[type]) return false;
  return !pods.some((pod) => pod.node === node && conflicts(job, pod.job));
}

/** Effects do not name devices, so this assumes that each fraction occupies one of its own. */
function hasDevice({ size }: Pod, node: Node, pods: Pod[]): boolean {
  if (!size.share) return true;
  return pods.filter((p) => p.node === node && p.size.share).length < node.size.share / deviceSize;
}

/** Whether a demand certainly fits the nodes and quotas beside `pods`. */
export function fits(demand: Demand, nodes: Node[], pods: Pod[], asks = withRest(demand)): boolean {
  const accepts = (ask, node, all) => hasCapacity(ask, node, all) && hasDevice(ask, node, all);
  if (demand.isDoubtful) return false;
  return !findFullQuota({ ...demand, asks }, pods) && canAssign(asks, nodes, pods, accepts);
}

/** Whether it fits under the most favourable assignment of devices. */
export function mayFit(demand: Demand, nodes: Node[], pods: Pod[]): boolean {
  return !findFullQuota(demand, pods) && canAssign(demand.asks, nodes, pods, hasCapacity);
}

/** Whether one resource type alone keeps a demand from starting. */
export function lacks(demand: Demand, type: string, nodes: Node[], pods: Pod[]): boolean {
  const accepts = ({ size }, node, all) => !size[type] || freeOn(node, all, type) >= size[type];
  return (
    Boolean(findFullQuota(demand, pods, [type])) || !canAssign(demand.asks, nodes, pods, accepts)
  );
}

/** Adds the rest of `minResources`: members of the leader's size if that divides it, or else a sum. */
export function withRest({ job, asks }: Demand): Pod[] {
  const [leader] = asks;
  const total = job.gang?.minResources;
  if (!total || (job.workersAsked !== undefined && !leader.isDriver)) return asks;
  const counts = Object.keys(total).map((type) => total[type] / leader.size[type]);
  if (counts.every((count) => count === Math.floor(counts[0])))
    return Array(counts[0]).fill(leader);
  const rest = Object.keys(total).map((type) => [type, total[type] - (leader.size[type] ?? 0)]);
  return [
    leader,
    { ...leader, size: charge(Object.fromEntries(rest), leader.flavor), isSum: true },
  ];
}
