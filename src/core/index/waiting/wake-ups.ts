/** What pending asks can wait for, apart from an amount of a resource and the host's filters. */
export type WaitCondition =
  /** They would reserve a node, but found none unreserved, or the host refused it. */
  | "unreserved-node"
  /** Any change on any node may help their gang. */
  | "any-node-change"
  /**
   * Nodes or quotas must change: they are infeasible, their required node does not exist, or they
   * are behind a blocked gang that may turn out to be infeasible.
   */
  | "cluster-change"
  /** A reservation blocks them. */
  | "reservation"
  /** They fit only reserved capacity, and may reserve a node once they no longer do. */
  | "placement"
  /** They have preempted, and wait until an allocation or a claim ends. */
  | "capacity";

/** The conditions that each event may have met. Code that changes the cluster only names events. */
export const wakeUps = {
  "call-started": ["reservation", "capacity"],
  "node-usage-changed": ["any-node-change"],
  "node-unreserved": ["unreserved-node"],
  "tightest-node-changed": ["unreserved-node"],
  "step-taken": ["placement"],
  "member-left": ["capacity"],
  "nominee-found-no-victims": ["any-node-change"],
  "feasibility-changed": ["cluster-change", "unreserved-node"],
  "reservation-changed": ["reservation", "unreserved-node"],
  "holder-weakened": ["reservation"],
  "backfill-nodes-changed": ["reservation"],
} as const satisfies Record<string, readonly WaitCondition[]>;

/** A change after which some pending asks are tried again. */
export type WakeUpEvent = keyof typeof wakeUps;
