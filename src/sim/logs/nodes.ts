import { optional } from "../../core/base/optional.js";
import type { Millis } from "../../core/base/time.js";
import type { Resources } from "../../core/model/resources/resources.js";
import { DomainNumbering, findNestingError, levelsOf } from "../domains.js";
import { someAmounts } from "../scenario/scalars.js";
import { atMostInAll, modelLabel, type NodePlan } from "../workload.js";
import type { LogFault } from "./input-error.js";
import { partitionAttributes } from "./partitions.js";

/** Nodes, and what else their source says about the cluster. */
export interface ClusterPlan {
  /** The nodes that can run jobs. */
  readonly nodes: readonly NodePlan[];
  /** The `MaxTime` in ms of each Slurm partition that has one, by its name in lower case. */
  readonly partitionLimits?: ReadonlyMap<string, Millis>;
  /** The `PriorityTier` of every Slurm partition, even of one whose nodes are all down. */
  readonly partitionTiers?: ReadonlyMap<string, number>;
  /** The node attributes that describe the topology, such as `rack`, widest level first. */
  readonly topologyLevels?: readonly string[];
  /** The nodes that were left out and the settings that are not simulated, one line each. */
  readonly warnings?: readonly string[];
}

interface NodeKind {
  readonly count: number;
  readonly capacity: Resources;
  readonly model?: string | undefined;
  readonly partitions?: readonly string[];
  /** The number of nodes per domain, by topology level. */
  readonly domains?: Readonly<Record<string, number>>;
}

/** The error message for a workload without nodes. */
export function missingNodes(example: string): string {
  return `does not describe the cluster; add --nodes, such as ${example}`;
}

/** The nodes of all kinds, called `node-1`, `node-2`, ... with numbers of equal length. */
export function numberNodes(kinds: readonly NodeKind[]): readonly NodePlan[] {
  const total = kinds.reduce((sum, { count }) => sum + count, 0);
  const digits = String(total).length;
  const numbering = new DomainNumbering();
  let last = 0;
  return kinds.flatMap(({ count, capacity, model, partitions = [], domains = {} }) =>
    Array.from({ length: count }, (_, index) => {
      last += 1;
      const node = { id: `node-${String(last).padStart(digits, "0")}`, capacity };
      const attributes = {
        ...partitionAttributes(partitions),
        ...numbering.next(domains, index),
        ...optional(modelLabel, model),
      };
      return Object.keys(attributes).length === 0 ? node : { ...node, attributes };
    }),
  );
}

/** Whether a `--nodes` value describes nodes rather than naming a file. */
export function namesNodes(text: string): boolean {
  return /^\s*[0-9]+\s*x/.test(text);
}

/**
 * Parses nodes such as `64xgpu=8,memory=512Gi`, with more kinds after a `+`. `partition=NAME` puts
 * them in a Slurm partition, and `rack:4` gives every 4 nodes their own value of the attribute
 * `rack`. `model=NAME` names their GPU model. Never throws.
 */
export function parseNodes(text: string): readonly NodePlan[] | LogFault {
  const cluster = parseCluster(text);
  return "message" in cluster ? cluster : cluster.nodes;
}

/** Like `parseNodes`, with the topology levels. */
export function parseCluster(text: string): ClusterPlan | LogFault {
  const kinds: NodeKind[] = [];
  for (const part of text.split("+")) {
    const kind = parseKind(part);
    if (kind === undefined) {
      return { message: `nodes are written like 64xgpu=8,memory=512Gi, not '${part.trim()}'` };
    }
    const message = findNestingError(kind.domains ?? {});
    if (message !== undefined) return { message };
    kinds.push(kind);
  }
  const total = kinds.reduce((sum, { count }) => sum + count, 0);
  if (total > atMostInAll.nodes) {
    return {
      message: `${total} nodes are too many, at most ${atMostInAll.nodes} can be simulated`,
    };
  }
  return { nodes: numberNodes(kinds), topologyLevels: levelsOf(kinds) };
}

function parseKind(text: string): NodeKind | undefined {
  const [, count = "0", items = ""] = /^\s*([0-9]{1,9})\s*x(.*)$/s.exec(text) ?? [];
  const amounts: [string, string][] = [];
  const domains: [string, number][] = [];
  const partitions: string[] = [];
  let model: string | undefined;
  for (const item of items.split(",")) {
    const [key = "", value, extra] = item.split("=").map((word) => word.trim());
    const [, level, size] = /^([a-z][\w./-]*):([1-9]\d{0,5})$/i.exec(key) ?? [];
    if (value === undefined && level !== undefined) domains.push([level, Number(size)]);
    else if (value === undefined || extra !== undefined) return undefined;
    else if (key === "partition" && /\D/.test(value)) partitions.push(value);
    else if (key === "model" && /\D/.test(value)) model = value;
    else amounts.push([key, value]);
  }
  const { data: capacity } = someAmounts.safeParse(Object.fromEntries(amounts));
  if (capacity === undefined || Number(count) === 0) return undefined;
  return {
    count: Number(count),
    capacity,
    model,
    partitions,
    domains: Object.fromEntries(domains),
  };
}
