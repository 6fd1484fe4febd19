import { podTags } from "../../constraints/index.js";
import { clusterCapacityOf } from "../fit.js";
import { show } from "../scenario/messages.js";
import type { NodePlan } from "../workload.js";
import { type LoggedJob, once } from "./job-log.js";
import { Packer } from "./packer.js";

const prefix = "slurm-partition/";

/** The attributes of a node that is in these Slurm partitions. */
export function partitionAttributes(names: Iterable<string>): Record<string, string> {
  return Object.fromEntries([...names].map((name) => [`${prefix}${name.toLowerCase()}`, "true"]));
}

/** Whether a node attribute marks membership of a Slurm partition. */
export function isPartitionAttribute(key: string): boolean {
  return key.startsWith(prefix);
}

/** Restricts each job of a log to the nodes of its Slurm partition. */
export class Partitions {
  private readonly members = new Map<string, NodePlan[]>();
  private readonly packers = new Map<string, Packer>();
  private readonly anywhere: Packer;
  private readonly unknown = new Set<string>();

  constructor(private readonly nodes: readonly NodePlan[]) {
    this.anywhere = new Packer(nodes);
    for (const node of nodes) {
      for (const key of Object.keys(node.attributes ?? {})) {
        if (key.startsWith(prefix)) once(this.members, key, () => []).push(node);
      }
    }
  }

  /** The packer for the nodes that a job may use. */
  packerFor({ partition, queue }: LoggedJob): Packer {
    return once(this.packers, partition ?? queue, (list) => {
      const keys = list.split(",").map((name) => `${prefix}${name}`);
      const allowed = new Set(keys.flatMap((key) => this.members.get(key) ?? []));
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
