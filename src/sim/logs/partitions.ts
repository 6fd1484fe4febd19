import { podTags } from "../../constraints/index.js";
import { constraintTagIn, readPod } from "../../constraints/tags.js";
import { amountOf } from "../../core/model/resources/resources.js";
import { clusterCapacityOf } from "../fit.js";
import { show } from "../scenario/messages.js";
import type { MemberPlan, NodePlan, Workload } from "../workload.js";
import { type LoggedJob, once } from "./job-log.js";
import { Packer } from "./packer.js";

const prefix = "slurm-partition/";

/** A partition's name as a table's reader spells it. */
export function foldPartition(name: string): string {
  return name.normalize("NFKC").toLowerCase();
}

/** The attributes of a node that is in these Slurm partitions. */
export function partitionAttributes(names: Iterable<string>): Record<string, string> {
  return Object.fromEntries([...names].map((name) => [`${prefix}${foldPartition(name)}`, "true"]));
}

/** Whether a node attribute marks membership of a Slurm partition. */
export function isPartitionAttribute(key: string): boolean {
  return key.startsWith(prefix);
}

/** The names of a node's Slurm partitions. */
export function partitionsOf({ attributes = {} }: NodePlan): string[] {
  return Object.keys(attributes)
    .filter(isPartitionAttribute)
    .map((key) => key.slice(prefix.length));
}

/** The nodes of each Slurm partition. */
export function nodesByPartition(nodes: readonly NodePlan[]): ReadonlyMap<string, NodePlan[]> {
  const members = new Map<string, NodePlan[]>();
  for (const node of nodes)
    for (const name of partitionsOf(node)) once(members, name, () => []).push(node);
  return members;
}

/** The parts of a workload that confine jobs to partitions. A recording has none of them. */
interface PartitionedJobs extends Pick<Workload, "resource" | "sharedLeaves"> {
  readonly nodes?: readonly NodePlan[];
  readonly jobs: readonly {
    readonly queue: string;
    readonly groups: readonly Pick<MemberPlan, "name" | "tags">[];
  }[];
}

/** For each queue whose jobs are all confined to Slurm partitions, the capacity of their nodes. */
export function partitionCapacities({
  nodes = [],
  jobs,
  resource,
  sharedLeaves,
}: PartitionedJobs): ReadonlyMap<string, number> {
  const capacities = new Map<string, number>();
  if (nodesByPartition(nodes).size === 0) return capacities;
  const constraints = new Map<string, Set<string | undefined>>();
  for (const { queue, groups } of jobs) {
    for (const path of [queue, sharedLeaves?.[queue] ?? queue]) {
      once(constraints, path, () => new Set<string | undefined>()).add(
        constraintTagIn(groups[0]?.tags ?? {}),
      );
    }
  }
  for (const [queue, texts] of constraints) {
    const lists = [...texts].map(requiredPartitions);
    if (lists.some(({ length }) => length === 0)) continue;
    const keys = lists.flat();
    const allowed = nodes.filter(({ attributes }) => keys.some((key) => attributes?.[key]));
    capacities.set(
      queue,
      allowed.reduce((sum, { capacity }) => sum + amountOf(capacity, resource), 0),
    );
  }
  return capacities;
}

/** The partition attributes in a constraint that `packerFor` wrote. */
function requiredPartitions(constraint: string | undefined): string[] {
  const affinity = readPod(constraint).constraints?.affinity?.nodeAffinity;
  const terms = affinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [];
  return terms
    .flatMap((term) => term.matchExpressions?.[0]?.key ?? [])
    .filter(isPartitionAttribute);
}

/** Restricts each job of a log to the nodes of its Slurm partition. */
export class Partitions {
  private readonly members: ReadonlyMap<string, readonly NodePlan[]>;
  private readonly packers = new Map<string, Packer>();
  private readonly anywhere: Packer;
  private readonly unknown = new Set<string>();

  constructor(private readonly nodes: readonly NodePlan[]) {
    this.anywhere = new Packer(nodes);
    this.members = nodesByPartition(nodes);
  }

  /** The packer for the nodes that a job may use. */
  packerFor({ partition, queue }: LoggedJob): Packer {
    return once(this.packers, partition ?? queue, (list) => {
      const keys = list.split(",").map((name) => `${prefix}${name}`);
      const allowed = new Set(list.split(",").flatMap((name) => this.members.get(name) ?? []));
      if (allowed.size === 0 && (partition !== undefined || this.members.size > 0)) {
        this.unknown.add(list);
      }
      if (allowed.size === 0 || allowed.size === this.nodes.length) return this.anywhere;
      const nodeSelectorTerms = keys.map((key) => ({
        matchExpressions: [{ key, operator: "Exists" }],
      }));
      const nodeAffinity = {
        requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms },
      };
      return new Packer([...allowed], podTags({ constraints: { affinity: { nodeAffinity } } }));
    });
  }

  /** Warns about the partitions of jobs that have no nodes of their own. */
  warnings(): string[] {
    const { size } = this.unknown;
    const matters =
      this.members.size > 0 || (size > 1 && clusterCapacityOf(this.nodes).kinds.length > 1);
    if (size === 0 || !matters) return [];
    const names = [...this.unknown].slice(0, 10).map(show).join(", ");
    const remedy = "define them in slurm.conf, or as in --nodes 4xvcore=64,partition=NAME";
    return [`jobs may use any node, because these partitions have no nodes: ${names}; ${remedy}`];
  }
}
