// A running scheduler knows of reservations, held capacity and refused nodes, which no object
// shows. Only the pending reasons that it writes on pods tell a dry run of them.

import { fieldKeys } from "../objects/parsing/field-keys.js";
import { toOneLine } from "../objects/parsing/quote.js";
import type { KubernetesObject } from "./read-objects.js";

/** Returns the pending reasons that ganger has written on pods, by their offline UID. */
export function readReportedReasons(
  objects: readonly KubernetesObject[],
): ReadonlyMap<string, string> {
  const pods = objects.filter(({ kind }) => kind === "Pod");
  // ganger may also serve another scheduler's name, such as `volcano`.
  const served = new Set(pods.filter(hasTraceOfGanger).map(({ spec }) => spec?.schedulerName));
  served.add("ganger");
  return new Map(
    pods.flatMap((pod) => {
      const message = served.has(pod.spec?.schedulerName) && findReason(pod);
      const { namespace, name } = pod.metadata ?? {};
      return message ? [[`${namespace || "default"}/${name}`, toOneLine(message)]] : [];
    }),
  );
}

/** Whether ganger has bound a pod, or has written its position in a queue. */
function hasTraceOfGanger(pod: KubernetesObject): boolean {
  return pod.spec?.nodeName
    ? fieldKeys.boundApplication in (pod.metadata?.annotations ?? {})
    : /; position [\d to]+ in queue root\./.test(findReason(pod) ?? "");
}

function findReason({ status }: KubernetesObject): string | undefined {
  // The API server writes the reason of a gated pod, which stays after the gates are removed.
  return status?.conditions?.find(
    ({ type, reason }) => type === "PodScheduled" && reason !== "SchedulingGated",
  )?.message;
}
