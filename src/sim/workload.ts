import type { Millis } from "../core/base/time.js";
import type { SchedulerConfig } from "../core/model/config.js";
import type { GangStyle } from "../core/model/profile/profile.js";
import {
  amountOf,
  noResources,
  plus,
  type Quantity,
  type Resources,
  type ResourceType,
  resourcesOf,
  typesOf,
} from "../core/model/resources/resources.js";

/** A machine of the simulated cluster. */
export interface NodePlan {
  readonly id: string;
  readonly capacity: Resources;
  /** Labels, of which the constraints of members speak. Absent: none. */
  readonly attributes?: Readonly<Record<string, string>>;
}

/** Members of one size, as a scheduler sees them. */
export interface MemberSeen {
  /** The name of the task group. */
  readonly name: string;
  readonly members: number;
  readonly size: Resources;
}

/** Members of one size that run equally long. */
export interface MemberPlan extends MemberSeen {
  /** Of a gang it counts from the moment at which every member of the job runs. */
  readonly runsForMs: Millis;
  /** Where members may stand, as `podTags` of `ganger/constraints` says it. Absent: anywhere. */
  readonly tags?: Readonly<Record<string, string>>;
}

/** A job, as a scheduler sees it. */
export interface JobSeen {
  /** Also the application's id. */
  readonly id: string;
  /** The path that is asked for; empty: none, and the placement rules decide. */
  readonly queue: string;
  readonly user: string;
  readonly submitAt: Millis;
  /**
   * Whether all members start together, their room held by placeholders until the last of them has
   * some. Otherwise each is a task of its own: it runs as soon as there is room for it.
   */
  readonly gang: boolean;
  readonly groups: readonly MemberSeen[];
}

/**
 * What an owner wants to be run: one application, submitted until it is done. Its id is unique, and
 * the last key of the queue's order.
 */
export interface Job extends JobSeen {
  /** Groups of the user. Absent: none. */
  readonly userGroups?: readonly string[];
  /** Tags of the application, for placement rules and namespace quotas. Absent: none. */
  readonly tags?: Readonly<Record<string, string>>;
  /** Larger goes first. Absent: 0. */
  readonly priority?: number;
  /** The declared run-time limit, a positive integer. A logged job may run longer. */
  readonly runTimeLimitMs?: Millis;
  /** How long the job waited on the real cluster, if its log records that. */
  readonly recordedWaitMs?: Millis;
  /** Absent: it waits for no other job. */
  readonly after?: Precedence;
  readonly groups: readonly MemberPlan[];
  /** Null: what the settings say. */
  readonly placeholderTimeoutMs: Millis | null;
  /** Heeded by the modern profile alone. */
  readonly style: GangStyle;
}

/** A job is not submitted before others are over, however they ended. */
export interface Precedence {
  /** Ids of jobs of the same workload. */
  readonly jobs: readonly string[];
  /** How long their owner thinks after the last of them, before this one is submitted. */
  readonly thinkMs: Millis;
}

/** A node is lost, with all that stands on it. */
export interface NodeFault {
  readonly nodeID: string;
  readonly at: Millis;
  /** After that it comes back, empty; null: never. */
  readonly backAfterMs: Millis | null;
}

/** Adds nodes of one kind while members wait for room, and takes away those that idle. */
export interface Autoscaler {
  /** The nodes are called `name-1`, `name-2`, ... */
  readonly name: string;
  readonly capacity: Resources;
  readonly attributes?: Readonly<Record<string, string>>;
  /** How many there may be at once. */
  readonly most: number;
  /** From the decision to add a node until it can be used. */
  readonly startUpMs: Millis;
  /** An empty node is taken away after so long. */
  readonly idleMs: Millis;
}

/** All that happens to a cluster from outside, as plain data. */
export interface Workload {
  readonly name: string;
  readonly config: SchedulerConfig;
  readonly nodes: readonly NodePlan[];
  readonly jobs: readonly Job[];
  /** The resource by which the report counts capacity and work. */
  readonly resource: ResourceType;
  /**
   * The calendar time of simulated time 0, in ms since 1970, if the log has dates. Format it as
   * UTC: timestamps without a zone are read as UTC.
   */
  readonly calendarStartAt?: Millis;
  /** Absent: no node is ever lost. */
  readonly faults?: readonly NodeFault[];
  /** Absent: the cluster keeps its size. */
  readonly autoscaler?: Autoscaler;
  /**
   * A type that nodes have in whole devices of a thousand each, such as GPUs that can be shared:
   * who wants less gets it from one device. Absent: amounts are all that counts.
   */
  readonly devices?: ResourceType;
}

/**
 * What one workload may have in all: a slip of the pen must not fill the memory. The members of a
 * log are counted apart, as it has a line for each job.
 */
export const atMostInAll = Object.freeze({ nodes: 100_000, members: 1_000_000 });

/** How many members a job has, over all its groups. */
export function memberCount(job: Pick<JobSeen, "groups">): number {
  return job.groups.reduce((sum, group) => sum + group.members, 0);
}

/** What all members of a job hold together: the placeholderAsk of a gang. Source: G-01. */
export function jobSize(job: Pick<JobSeen, "groups">): Resources {
  return sizeOf(job.groups);
}

/** What all members of some groups hold together. */
export function sizeOf(groups: readonly MemberSeen[]): Resources {
  return groups.reduce((sum, group) => plus(sum, times(group.size, group.members)), noResources);
}

/** The capacity of all nodes in one resource. */
export function capacityOf(workload: Workload): Quantity {
  return workload.nodes.reduce((sum, node) => sum + amountOf(node.capacity, workload.resource), 0);
}

/** How many of the resource of a workload people call one. */
export function unitOf({ resource, devices }: Pick<Workload, "resource" | "devices">): number {
  return resource === "vcore" || resource === devices ? 1000 : 1;
}

/** So many times an amount of each type. */
export function times(size: Resources, count: number): Resources {
  return resourcesOf(typesOf(size).map((type) => [type, amountOf(size, type) * count]));
}
