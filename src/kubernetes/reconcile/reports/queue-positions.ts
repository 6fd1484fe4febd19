import { addCount } from "../../../constraints/placed-pods.js";
import { listWaitingJobs } from "../../../watch/status/waiting-jobs.js";
import type { Shim } from "../shim.js";
import type { WaitingPod } from "./waiting-pods.js";

// Each start moves every job behind it, and each new text is a write to a pod. So only the first
// positions are exact. The others are shown as ranges, and a start changes the text of only one job
// in each range. Only a few pods of a job show its position.

const maxExactPosition = 20;
const maxPodsPerJob = 8;

/** The pending reasons that get no start time, because the core does not know when they end. */
const unforeseeable: readonly WaitingPod["kind"][] = [
  "scale-up",
  "volume",
  "device",
  "api-refusal",
];

/**
 * Adds to pending reasons the position of their job among the waiting jobs of its queue.
 *
 * @param startNoteOf  the text that follows an exact position
 */
export function withPositions(
  { book, state }: Shim,
  pods: readonly WaitingPod[],
  startNoteOf: (applicationID: string) => string = () => "",
): readonly WaitingPod[] {
  if (pods.length === 0 || book.partition === undefined) return pods;
  const lengths = new Map<string, number>();
  const jobs = new Map<
    string,
    { readonly id: string; readonly position: number; podCount: number }
  >();
  for (const { applicationID, queueName } of listWaitingJobs(state, book.partition.name)) {
    addCount(lengths, queueName, 1);
    jobs.set(applicationID, {
      id: applicationID,
      position: lengths.get(queueName) ?? 1,
      podCount: 0,
    });
  }
  return pods.map((each) => {
    const pod = book.pods.get(each.uid);
    const job = pod?.inCore.as === "ask" ? jobs.get(pod.facts.applicationID) : undefined;
    if (job === undefined || each.kind === "never") return each;
    const isShown = job.podCount++ < maxPodsPerJob;
    const range = job.position > maxExactPosition ? rangeOf(job.position) : undefined;
    const note = isShown ? `; position ${range ?? job.position} in queue ${each.queue}` : "";
    const hasStart = isShown && range === undefined && !unforeseeable.includes(each.kind);
    const sentence = each.sentence + note + (hasStart ? startNoteOf(job.id) : "");
    return { ...each, sentence, ...(range && { backlogKey: note }) };
  });
}

/** Renders the range that contains a position: "21 to 50", "51 to 100", "101 to 200" and so on. */
function rangeOf(position: number): string {
  const unit = 10 ** (String(position - 1).length - 1);
  const bounds = [1, 2, 5, 10].map((factor) => factor * unit);
  const index = bounds.findIndex((bound) => position <= bound);
  return `${(bounds[index - 1] ?? 0) + 1} to ${bounds[index]}`;
}
