import type { Request } from "../../core/contract/input.js";
import { type ClusterBook, warnPod } from "../cache/cluster-book.js";
import { type Application, firstOf, type Pod } from "../cache/entries.js";
import { findIgnoredPriority, grantedPriorityOf } from "../cache/trust.js";
import { askAnew } from "./faults/denials.js";

/**
 * Applies an edit, and tells the core of the priorities that it changes among these pods. The core
 * takes one priority for a whole application. That is the lowest, so that no pod exceeds its own.
 */
export function followPriorities(book: ClusterBook, pods: Iterable<Pod>, edit: () => void): void {
  const priorityOf = ({ facts }: Pod): number => grantedPriorityOf(book, facts).priority;
  const sent = [...pods].filter(({ inCore }) => inCore.as !== "nothing");
  const before = sent.map(priorityOf);
  const apps = [...new Set(sent.flatMap(({ application }) => application ?? []))];
  const warned = apps.map(({ members }) => findIgnoredPriority(book, members));
  edit();
  for (const [i, app] of apps.entries()) {
    const warning = findIgnoredPriority(book, app.members);
    if (warning && warning !== warned[i]) warnPod(book, firstOf(app), [warning]);
  }
  const changed = sent.filter((pod, i) => priorityOf(pod) !== before[i]);
  for (const app of new Set(changed.map(({ application }) => application))) {
    if (app?.state !== "open" || app.members.size === 0) continue;
    const priority = [...app.members].map(priorityOf).reduce((a, b) => Math.min(a, b));
    book.answers.push({ kind: "updateApplication", applicationID: app.id, priority });
    for (const pod of app.members)
      if (pod.inCore.as === "ask" && priorityOf(pod) > priority) askAnew(book, pod);
  }
}

/** Reports the latest checkpoint of an application, unless its submission already has. */
export function reportCheckpoint({ id, submission, checkpointAt }: Application): Request[] {
  if (!submission || checkpointAt === undefined || submission.checkpointAt === checkpointAt)
    return [];
  submission.checkpointAt = checkpointAt;
  return [{ kind: "updateApplication", applicationID: id, checkpointAt }];
}
