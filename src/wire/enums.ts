import type { NodeAction, ReleaseAllocation } from "../core/contract/input.js";

/** Termination types, by enum number. */
export const terminationTypes = [
  "UNKNOWN_TERMINATION_TYPE",
  "STOPPED_BY_RM",
  "TIMEOUT",
  "PREEMPTED_BY_SCHEDULER",
  "PLACEHOLDER_REPLACED",
  "SCHEDULING_FAILED_ON_RM",
] as const satisfies readonly ReleaseAllocation["terminationType"][];

/** Node actions, by enum number. The first is a no-op. */
export const nodeActions = [
  "UNKNOWN_ACTION_FROM_RM",
  "CREATE",
  "UPDATE",
  "DRAIN_NODE",
  "DECOMISSION",
  "DRAIN_TO_SCHEDULABLE",
  "CREATE_DRAIN",
] as const satisfies readonly (NodeAction | "UNKNOWN_ACTION_FROM_RM")[];

/** The attribute of a node that names its partition. */
export const nodePartition = "si/node-partition";
