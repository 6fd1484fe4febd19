import type { Millis } from "../../core/base/time.js";
import type { Api } from "./api.js";
import { warningAbout } from "./event.js";
import type { QueueMaps } from "./watch-cluster.js";

/**
 * Writes an event beside the ConfigMaps of the queues: what is wrong there, and changes nothing.
 */
export async function writeQueueEvent(
  api: Api,
  { namespace, names }: QueueMaps,
  message: string,
  now: Millis,
): Promise<void> {
  const name = names.at(-1) ?? "";
  const event = warningAbout({ kind: "ConfigMap", namespace, name }, "BadQueues", message, now);
  const metadata = { namespace, generateName: `${name}.` };
  await api.request("POST", `/api/v1/namespaces/${namespace}/events`, { ...event, metadata });
}
