// A reload removes the partitions that it omits, with their nodes and applications. A file that is
// truncated, or read while it is being saved, must not do that.

import type { SchedulerConfig } from "../../core/model/config.js";
import type { ConfigFault } from "../../core/model/config-fault.js";
import { findPartition } from "../../core/model/partition/partition.js";

/** The error for a configuration without partitions. */
export function refuseEmpty({ partitions }: SchedulerConfig): ConfigFault | undefined {
  return partitions.length === 0 ? faultOf("it is empty or has no partitions") : undefined;
}

/** The error for a configuration without the partition `default`, the only one that `user` uses. */
export function refuseWithoutDefault(
  config: SchedulerConfig,
  user: string,
): ConfigFault | undefined {
  if (findPartition(config, undefined) !== undefined) return undefined;
  return faultOf(`${user} needs a partition named "default"`);
}

function faultOf(message: string): ConfigFault {
  return Object.freeze({ code: "CFG_NO_QUEUES", path: "partitions", message });
}
