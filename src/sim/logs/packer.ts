// A job log usually gives only a job's total request, such as 100 cores, but the scheduler places
// members, each on one node. `Packer` divides the total into members that the nodes can hold.
// Members of one size form a task group. The rule depends on what the log says:
//
// 1. It gives the number of members, and the size of each. These are used as they are.
// 2. It gives only the total. A job that fits a node is one member, and a larger job takes whole
//    nodes: on 64-core nodes, 100 cores become 2 members of 64. If no single kind of node has
//    enough nodes for that, the total is split as in 3.
// 3. It gives the total and a node count. The total is split evenly: 100 cores on 3 nodes become 1
//    member of 34 and 2 members of 33. If those do not fit, more and smaller members are tried.
//
// A log can have millions of jobs but has few distinct requests, so the results are cached and
// shared.

import type { Millis } from "../../core/base/time.js";
import {
  amountOf,
  type Resources,
  renderResources,
  resourcesOf,
  typesOf,
} from "../../core/model/resources/resources.js";
import { distinctNodesTag } from "../distinct-nodes.js";
import { type ClusterCapacity, clusterCapacityOf, findFitError } from "../fit.js";
import type { MemberPlan, MemberSeen, NodePlan } from "../workload.js";
import { memberCount } from "../workload.js";
import { type LoggedJob, minRunTimeMs } from "./job-log.js";

/** The task groups of all jobs with the same request. */
interface Packed {
  /** The task groups without run times. Empty if the nodes cannot hold the request. */
  readonly groups: readonly MemberSeen[];
  readonly tags: MemberPlan["tags"];
  readonly byRunTime: Map<Millis, readonly MemberPlan[]>;
}

/** Each packer serves one set of nodes, such as a Slurm partition. */
export class Packer {
  private readonly capacity: ClusterCapacity;
  /**
   * The results by request, and then by the `splitKey` of `pack`. Equal requests are one object.
   */
  private readonly cache = new Map<Resources, Map<number, Packed>>();

  /**
   * @param tags  the constraints that restrict members to these nodes; undefined for the whole
   *   cluster
   */
  constructor(
    nodes: readonly NodePlan[],
    private readonly tags?: MemberPlan["tags"],
  ) {
    this.capacity = clusterCapacityOf(nodes);
  }

  /** Returns the task groups of a job; none if the nodes can never hold it. */
  pack(job: LoggedJob): readonly MemberPlan[] {
    const ofSize = this.cache.getOrInsertComputed(job.size, () => new Map<number, Packed>());
    // Jobs of one size can still be divided differently, so the key also encodes what the log says:
    // - rule 1: the number of members, which is positive;
    // - rule 2: 0, since there is no node count;
    // - rule 3: `-1 - nodeCount`, which is negative, such as -4 for 3 nodes.
    const splitKey = job.members ?? -1 - (job.nodeCount ?? -1);
    const { groups, tags, byRunTime } = ofSize.getOrInsertComputed(splitKey, () => {
      const groups = this.divide(job);
      return { groups, tags: this.tagsFor(job, groups), byRunTime: new Map() };
    });
    return byRunTime.getOrInsertComputed(Math.max(minRunTimeMs, job.runsForMs), (runsForMs) =>
      groups.map(({ name, members, size }) =>
        tags ? { name, members, size, runsForMs, tags } : { name, members, size, runsForMs },
      ),
    );
  }

  /** Whether there is a node for each member, counting only nodes that can hold any one of them. */
  canSpread(groups: readonly MemberSeen[]): boolean {
    const usable = this.capacity.kinds.filter(({ capacity }) =>
      groups.every(({ size }) => nodesNeeded(size, capacity) <= 1),
    );
    return usable.reduce((sum, { nodes }) => sum + nodes, 0) >= memberCount({ groups });
  }

  /** Says why `pack` found no task groups for a job, for the warning about skipped rows. */
  explain({ size, members }: LoggedJob, id: string): string {
    const types = typesOf(this.capacity.total);
    const missing = typesOf(size).find((type) => !types.includes(type));
    const nodes = this.tags === undefined ? "the nodes" : "the nodes of its partition";
    if (missing !== undefined) {
      return `${id} requests "${missing}", but ${nodes} have only ${types.join(", ")}`;
    }
    const misfit = members === null ? undefined : this.findMisfit(id, members, size);
    return misfit ?? `${id} requests ${renderResources(size)}, which ${nodes} cannot hold`;
  }

  /**
   * Returns the constraints of a job's members. A job that the log shows on several nodes must use
   * as many again, so it gets the tag for distinct nodes, provided that there are enough nodes.
   */
  private tagsFor(
    { members, nodeCount = 0 }: LoggedJob,
    groups: readonly MemberSeen[],
  ): MemberPlan["tags"] {
    if (members !== null || nodeCount < 2 || !this.canSpread(groups)) return this.tags;
    // Members that each take over half of a node cannot share one anyway, and need no tag.
    const couldShare = this.capacity.kinds.some(({ capacity }) =>
      groups.some(({ size }) =>
        typesOf(size).every((type) => 2 * amountOf(size, type) <= amountOf(capacity, type)),
      ),
    );
    return couldShare ? { ...this.tags, [distinctNodesTag]: "true" } : this.tags;
  }

  private findMisfit(id: string, members: number, size: Resources): string | undefined {
    return findFitError(id, [{ name: "worker", members, size }], this.capacity);
  }

  /** Divides a request by the three rules at the top of this file. */
  private divide({ size, members, nodeCount }: LoggedJob): readonly MemberSeen[] {
    if (members !== null) {
      return this.findMisfit("", members, size) ? [] : [{ name: "worker", members, size }];
    }
    const kinds = this.capacity.kinds
      .map((kind) => ({ ...kind, needed: nodesNeeded(size, kind.capacity) }))
      .filter(({ needed }) => Number.isFinite(needed))
      .sort((a, b) => a.needed - b.needed);
    // Rule 2, on the kind that needs the fewest nodes, of those that can hold the total alone.
    const whole = kinds.find(({ needed, nodes }) => needed <= nodes);
    if (nodeCount === undefined && whole !== undefined) {
      // A whole node is taken only in the resources that the job requests.
      const node = resourcesOf(typesOf(size).map((type) => [type, amountOf(whole.capacity, type)]));
      return [{ name: "worker", members: whole.needed, size: whole.needed === 1 ? size : node }];
    }
    // Rule 3, and rule 2 without such a kind. Each kind of node suggests a number of members: the
    // nodes needed, or the logged count if that is higher.
    const counts = kinds.map(({ needed }) => Math.max(needed, nodeCount ?? 0));
    // Multiples are tried too, since smaller members can fill nodes of mixed sizes.
    for (const count of [1, 2, 4, 8].flatMap((factor) => counts.map((each) => each * factor))) {
      const groups = splitEvenly(size, count);
      const total = groups.reduce((sum, group) => sum + group.members, 0);
      // The first group has the largest members, so the check counts all members at that size.
      if (groups[0] !== undefined && !this.findMisfit("", total, groups[0].size)) return groups;
    }
    return [];
  }
}

/**
 * Returns how many nodes of a capacity hold a total; Infinity if they lack one of its resources.
 */
function nodesNeeded(size: Resources, capacity: Resources): number {
  const ratios = typesOf(size).map((type) => amountOf(size, type) / amountOf(capacity, type));
  return Math.ceil(Math.max(...ratios));
}

/**
 * Splits a total into `count` members that differ by at most one core or device, and returns them
 * as task groups, largest first. Memory is rounded up to equal numbers of bytes. Members that would
 * get nothing are left out.
 */
function splitEvenly(total: Resources, count: number): MemberSeen[] {
  // Of each resource, every member gets `least` steps, and the first `extras` members one more.
  const shares = typesOf(total).map((type) => {
    const amount = amountOf(total, type);
    // Whole cores stay whole. A core is 1000 `vcore`.
    const step = type === "vcore" && amount % 1000 === 0 ? 1000 : 1;
    const steps = type === "memory" ? Math.ceil(amount / count) * count : amount / step;
    return { type, step, least: Math.floor(steps / count), extras: steps % count };
  });
  // A new group begins at each member index at which some resource drops by a step. For 100 cores
  // on 3 members, `least` is 33 and `extras` is 1, so groups begin at 0 (34 cores) and at 1 (33
  // cores).
  const starts = [...new Set([0, ...shares.map(({ extras }) => extras)])].sort((a, b) => a - b);
  return starts
    .map((from, at) => ({
      name: at === 0 ? "worker" : `worker-${at + 1}`,
      members: (starts[at + 1] ?? count) - from,
      size: resourcesOf(
        shares.map(({ type, step, least, extras }) => [
          type,
          (least + Number(from < extras)) * step,
        ]),
      ),
    }))
    .filter(({ size }) => typesOf(size).length > 0);
}
