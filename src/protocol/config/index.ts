/**
 * Parses and validates queue files in Apache YuniKorn's format.
 *
 * @example
 * ```ts
 * import { decodeConfig } from "ganger/config";
 *
 * const decoded = decodeConfig("partitions: [{ name: default }]");
 * if (!decoded.ok) console.log(decoded.issues[0]?.code); // CFG_NO_QUEUES
 * ```
 *
 * @module ganger/config
 */

export type {
  PartitionConfig,
  QueueConfig,
  SchedulerConfig,
} from "../../core/model/config.js";
export type { ConfigCode } from "../../core/model/config-fault.js";
export { configureRequest } from "./configure-request.js";
export { type DecodedConfig, decodeConfig } from "./decode-config.js";
export { decodeConfigFile } from "./decode-file.js";
export { defaultConfig } from "./default-config.js";
export type {
  ConfigIssue,
  ConfigWarning,
  ConfigWarningCode,
  Place,
  Position,
} from "./issue.js";
