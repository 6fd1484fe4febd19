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
  /** Empty if the nodes cannot hold the request. */
  readonly groups: readonly MemberSeen[];
  readonly tags: MemberPlan["tags"];
  readonly byRunTime: Map<Millis, readonly MemberPlan[]>;
}

/** Divides the requests of jobs into members that fit a set of nodes. Equal jobs share a result. */
export class Packer {
  private readonly capacity: ClusterCapacity;
  private readonly cache = new Map<Resources, Map<number, Packed>>();

  /** @param tags  restrict the members to these nodes */
  constructor(
    nodes: readonly NodePlan[],
    private readonly tags?: MemberPlan["tags"],
  ) {
    this.capacity = clusterCapacityOf(nodes);
  }

  /** The task groups of a job; none if the nodes can never hold it. */
  pack(job: LoggedJob): readonly MemberPlan[] {
    const ofSize = this.cache.getOrInsertComputed(job.size, () => new Map<number, Packed>());
    // Positive: the number of members. Negative: the node count. Zero: whole nodes.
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

  /** Whether there are enough nodes to give each member its own. */
  canSpread(groups: readonly MemberSeen[]): boolean {
    const usable = this.capacity.kinds.filter(({ capacity }) =>
      groups.every(({ size }) => nodesNeeded(size, capacity) <= 1),
    );
    return usable.reduce((sum, { nodes }) => sum + nodes, 0) >= memberCount({ groups });
  }

  /** Why `pack` found no task groups. */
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

  /** A job that ran on several nodes needs as many. Large members need no constraint for that. */
  private tagsFor(
    { members, nodeCount = 0 }: LoggedJob,
    groups: readonly MemberSeen[],
  ): MemberPlan["tags"] {
    if (members !== null || nodeCount < 2 || !this.canSpread(groups)) return this.tags;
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

  private divide({ size, members, nodeCount }: LoggedJob): readonly MemberSeen[] {
    if (members !== null) {
      return this.findMisfit("", members, size) ? [] : [{ name: "worker", members, size }];
    }
    const kinds = this.capacity.kinds
      .map((kind) => ({ ...kind, needed: nodesNeeded(size, kind.capacity) }))
      .filter(({ needed }) => Number.isFinite(needed))
      .sort((a, b) => a.needed - b.needed);
    const whole = kinds.find(({ needed, nodes }) => needed <= nodes);
    if (nodeCount === undefined && whole !== undefined) {
      const node = resourcesOf(typesOf(size).map((type) => [type, amountOf(whole.capacity, type)]));
      return [{ name: "worker", members: whole.needed, size: whole.needed === 1 ? size : node }];
    }
    const counts = kinds.map(({ needed }) => Math.max(needed, nodeCount ?? 0));
    // Smaller members can fill nodes of mixed sizes.
    for (const count of [1, 2, 4, 8].flatMap((factor) => counts.map((each) => each * factor))) {
      const groups = splitEvenly(size, count);
      const total = groups.reduce((sum, group) => sum + group.members, 0);
      if (groups[0] !== undefined && !this.findMisfit("", total, groups[0].size)) return groups;
    }
    return [];
  }
}

function nodesNeeded(size: Resources, capacity: Resources): number {
  const ratios = typesOf(size).map((type) => amountOf(size, type) / amountOf(capacity, type));
  return Math.ceil(Math.max(...ratios));
}

/**
 * Splits a total into members, largest first, that differ by at most one core or device. Memory is
 * rounded up to equal numbers of bytes.
 */
function splitEvenly(total: Resources, count: number): MemberSeen[] {
  const shares = typesOf(total).map((type) => {
    const amount = amountOf(total, type);
    const step = type === "vcore" && amount % 1000 === 0 ? 1000 : 1;
    const steps = type === "memory" ? Math.ceil(amount / count) * count : amount / step;
    return { type, step, least: Math.floor(steps / count), extras: steps % count };
  });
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
