import { type Application, findFirst, type Pod } from "../cache/entries.js";
import { fieldKeys } from "../objects/parsing/field-keys.js";
import type { Texts } from "../objects/parsing/object-meta.js";
import type { PodFacts } from "../objects/pods/read-pod.js";

// A started application keeps its queue, or an edit of its PodGroup would lift its quota. A new
// leader sees only the edited PodGroup, so each binding records the queue on its pod.

/** The recorded name if the placement rules alone chose the queue. No queue can have it. */
const noQueue = "(none)";

/** What the binding of a pod records; nothing unless its PodGroup can name a queue. */
export function recordQueue({ facts, application }: Pod): Texts | undefined {
  if (!hasEditableQueue(facts) || !application?.submission) return undefined;
  return { [fieldKeys.boundQueue]: application.submission.queueName ?? noQueue };
}

/** The queue that a started application had requested, if a bound pod has a record of it. */
export function findStartedQueue(app: Application): { queueName: string | undefined } | undefined {
  const name = findFirst(
    app,
    (pod) => pod.boundQueue !== undefined && hasEditableQueue(pod),
  )?.boundQueue;
  return name === undefined ? undefined : { queueName: name === noQueue ? undefined : name };
}

function hasEditableQueue({ podGroupFormat }: PodFacts): boolean {
  return podGroupFormat === "volcano" || podGroupFormat === "kai";
}
