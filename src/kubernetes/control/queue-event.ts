import type { Millis } from "../../core/base/time.js";
import type { Api } from "./api.js";
import { warningAbout } from "./event.js";
import type { QueueMaps } from "./watch-cluster.js";

/** Records a problem with the queue configuration as an event on its ConfigMap. */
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
