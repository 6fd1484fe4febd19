import type { Effect } from "../../../core/contract/response.js";
import { recoveryPath } from "../../../core/model/queue/tree.js";
import type { SchedulerState } from "../../../core/model/state.js";
import { recordPreemptions } from "../../../watch/preemptions.js";
import { type ClusterBook, findPod, warnPod } from "../../cache/cluster-book.js";
import { type Application, firstOf } from "../../cache/entries.js";
import { isPlaced } from "../../cache/pod-state.js";
import { findOpenQueues } from "../../cache/trust.js";

/** Reports the start of a gang, when its first binding is observed. */
export function reportStart(book: ClusterBook, app: Application): void {
  if (book.onDecision === undefined) return;
  const nodes = [...app.members].flatMap((pod) =>
    isPlaced(book, pod) && "nodeName" in pod.inCore ? pod.inCore.nodeName : [],
  );
  book.onDecision({
    event: "gang-started",
    application: app.id,
    queue: queueOf(book, app.id),
    pods: nodes.length,
    nodes: new Set(nodes).size,
    waitedSeconds: Math.max(0, Math.round((book.now - firstOf(app).createdAt) / 1000)),
  });
}

/** Reports that a gang has waited too long, and what follows from that. */
export function reportTimeout(book: ClusterBook, application: string, reason: string): void {
  book.onDecision?.({ event: "timed-out", application, queue: queueOf(book, application), reason });
}

/** Reports the decisions among the effects of one call, before they are applied to the book. */
export function reportEffects(
  book: ClusterBook,
  state: SchedulerState,
  effects: readonly Effect[],
): void {
  const { onDecision } = book;
  if (onDecision === undefined) return;
  const timedOut = new Set<string>();
  for (const effect of effects) {
    if (effect.kind === "acceptedConfig") {
      const { checksum } = effect;
      const queues = book.partition?.queues.size ?? 0;
      onDecision({
        event: "queues-loaded",
        queues,
        ...(checksum && { checksum }),
        ...warnIfOpen(book),
      });
    } else if (effect.kind === "rejectedConfig")
      onDecision({ event: "queues-rejected", reason: effect.reason });
    else if (effect.kind === "rejectedApplication") {
      // A rejected application is submitted again after each change.
      const { applicationID: application, reason } = effect;
      if (book.applications.get(application)?.refusal !== reason)
        onDecision({ event: "rejected", application, reason });
    } else if ("releases" in effect) {
      for (const { applicationID, terminationType } of effect.releases)
        if (terminationType === "TIMEOUT") timedOut.add(applicationID);
      const nameOf = (member: Parameters<typeof findPod>[1]) => findPod(book, member)?.facts.name;
      for (const each of recordPreemptions(state, effect.releases, nameOf)) {
        const { rule, preemptor, preemptorQueue } = each;
        onDecision({
          event: "preempted",
          application: each.applicationID,
          queue: each.queueName,
          pods: each.victimCount,
          victims: each.victims.join(),
          ...(preemptor !== null && { preemptor }),
          preemptorQueue,
          rule,
          reason: each.cause,
        });
      }
    }
  }
  for (const id of timedOut)
    reportTimeout(book, id, "its missing members were not created, so its placeholders end");
}

function warnIfOpen({ partition }: ClusterBook): { warning: string } | undefined {
  const open = partition ? findOpenQueues(partition) : [];
  if (open.length === 0) return undefined;
  const names = open.slice(0, 10).join(", ") + (open.length > 10 ? " and more" : "");
  return { warning: `open to every namespace: ${names}; set the property submit.namespaces` };
}

/** Warns in the log and on a pod if the core has put an application into the recovery queue. */
export function reportRecovery(book: ClusterBook, app: Application): void {
  if (queueOf(book, app.id) !== recoveryPath || app.members.size === 0) return;
  const reason = app.submission?.refusal ?? "no queue accepts its application";
  book.onDecision?.({ event: "recovery-queue", application: app.id, reason });
  warnPod(book, firstOf(app), [`It is counted in ${recoveryPath}, because ${reason}.`]);
}

function queueOf({ partition }: ClusterBook, id: string): string {
  return partition?.applications.get(id)?.submission.queue ?? "";
}
