import type { Release } from "../../../core/contract/response.js";
import { renderCause } from "../../../watch/preemptions.js";
import { type ClusterBook, findPod, jobKeyOf, namespaceOf } from "../../cache/cluster-book.js";
import type { Pod } from "../../cache/entries.js";
import { fieldKeys } from "../../objects/parsing/field-keys.js";

const withoutRetries =
  "; this fails its Job, which has backoffLimit: 0; to run it again without using a retry, raise that limit or add a podFailurePolicy that ignores DisruptionTarget";

/**
 * The message for an evicted pod: the preemptor if it is of the same namespace, the queue and the
 * rule.
 */
export function whyEvicted(book: ClusterBook, { facts }: Pod, release: Release): string {
  const { message, preemption } = release;
  if (preemption === undefined) return message;
  const { rule, queue, ask } = preemption;
  const cause = `${renderCause(book.partition, release, preemption)} (queue ${queue}, rule ${rule})`;
  if (ask === null) return cause;
  const pod = findPod(book, ask)?.facts;
  if ((pod?.namespace ?? namespaceOf(book, ask.applicationID)) !== facts.namespace)
    return `preempted by a job of another tenant: ${cause}`;
  const preemptor = pod
    ? `pod "${pod.namespace}/${pod.name}"`
    : `application "${ask.applicationID}"`;
  return `preempted by ${preemptor}: ${cause}`;
}

/**
 * Decides whether to hide from a Job an eviction that is not its pod's fault. It is hidden unless
 * the Job asks to count evictions, because it must not run twice, or its JobSet restarts on a
 * failure.
 *
 * @returns whether it is hidden, and the end of the message if the Job can still suffer
 */
export function spareRetry(
  { jobs }: ClusterBook,
  { facts }: Pod,
): { readonly isUncounted?: true; readonly advice?: string } {
  const key = jobKeyOf(facts);
  if (key === "") return {};
  const { failsWithOnePod, failsOnExitCode, onPreemption = "Ignore" } = jobs.get(key) ?? {};
  if (failsWithOnePod) return { advice: withoutRetries };
  const remedy = "begin it with a rule that ignores DisruptionTarget";
  if (onPreemption !== "Ignore")
    return {
      advice: `; its Job's podFailurePolicy answers with ${onPreemption}; to use no retry, ${remedy}`,
    };
  const advice = `; its Job's podFailurePolicy can answer its exit code with FailJob; to prevent that, ${remedy}`;
  return { isUncounted: true, ...(failsOnExitCode && { advice }) };
}

/** Advice for a gang that may be preempted in part. A Job counts the peers that then fail. */
export function disruptionAdvice({ application }: Pod, { preemption }: Release): string {
  const { gang, hasWholeJob } = application?.submission?.plan ?? {};
  if (!preemption || gang?.style !== "Hard" || gang.disruption || hasWholeJob) return "";
  if (preemption.rule === "own-surplus") return "";
  // The annotation would evict a Spark driver for releasing an idle executor. A placeholder has no
  // role.
  for (const { facts } of application?.members ?? [])
    if (fieldKeys.sparkRole in facts.labels) return "";
  return '; if the other pods of its gang fail without it, annotate them with "ganger/disruption: gang"';
}
