import { invariant } from "../../core/base/fail.js";
import type { SchedulerConfig } from "../../core/model/config.js";
import { decodeConfig } from "./decode-config.js";

const source = {
  partitions: [
    {
      name: "default",
      placementrules: [{ name: "tag", value: "namespace", create: true }],
      queues: [{ name: "root", submitacl: "*" }],
    },
  ],
};

/** The default configuration: one dynamic queue per namespace, open to all users. */
export function defaultConfig(): SchedulerConfig {
  const decoded = decodeConfig(source);
  invariant(decoded.ok, "the default configuration is good");
  return decoded.config;
}
