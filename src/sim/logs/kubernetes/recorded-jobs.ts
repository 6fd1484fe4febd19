// Turns the pods in a recording of ganger's Kubernetes scheduler into jobs, so that the same load
// can be simulated with other queues or nodes.
//
// A recording shows a preempted job several times, because its controller creates new pods. The
// simulator restarts preempted jobs itself, so these repetitions must become one job again:
//
// 1. The pods are grouped by application.
// 2. An application's pods are split into attempts. In a gang, an attempt is the pods that ran
//    without a gap. Outside a gang, each pod is an attempt.
// 3. A preempted attempt and the attempts that repeat it are joined into a run.
// 4. Each run becomes a job.
//
// For example, a gang arrives at 9:00, is preempted at 9:30, and runs again from 10:00 to 12:00. It
// becomes one job that arrives at 9:00 and runs for 2 hours.

import { optional } from "../../../core/base/optional.js";
import type { Millis } from "../../../core/base/time.js";
import { isGroupTree } from "../../../core/model/application/gang.js";
import { sizeOf } from "../../../kubernetes/reconcile/gangs/minimum.js";
import type { SimulationSettings } from "../../settings.js";
import { peakOf } from "../../wait-gap.js";
import type { Job, MemberPlan } from "../../workload.js";
import type { RecordedPod } from "./recorded-pods.js";

interface Run {
  /** The pods of the first attempt, which give the job's arrival and its wait. */
  readonly first: readonly RecordedPod[];
  /** The pods of the last attempt, which give the job's size and its run time. */
  readonly last: readonly RecordedPod[];
  /** The times from the end of each preempted attempt until the pods of the next one appeared. */
  readonly backOffs: Millis[];
}

/** The calendar times that a recording covers, and how to translate the constraints of its pods. */
export interface RecordedPeriod {
  readonly startAt: Millis;
  readonly endAt: Millis;
  /** The constraints of a pod, for the simulator. */
  readonly tagsOf: (pod: RecordedPod) => MemberPlan["tags"];
}

/** What the pods of a recording amount to. */
export interface RecordedJobs {
  readonly jobs: readonly Job[];
  /** How many jobs were still waiting at the end of the recording. */
  readonly unstarted: number;
  /** How many jobs were still running at the end of the recording. */
  readonly unfinished: number;
  /**
   * The gangs that could start with fewer pods, but that wait for all of them in the simulation.
   */
  readonly rigid: readonly string[];
  /** How long preempted pods took to stop, and their controllers to create them again (medians). */
  readonly settings: Pick<SimulationSettings, "confirmDelay" | "backOff">;
}

/** Kubernetes' default of `terminationGracePeriodSeconds`. */
const defaultStopMs = 30_000;

/**
 * Returns the jobs of a recording, in order of submission. A job that had not ended runs until the
 * end of the recording, and one that never started runs for the median run time of the pods.
 */
export function jobsOf(pods: Iterable<RecordedPod>, period: RecordedPeriod): RecordedJobs {
  // A pod that was deleted while it was pending is left out, since it has no run to simulate.
  const relevant = [...pods].filter(
    (pod) => pod.placedAt !== undefined || pod.endedAt === undefined,
  );
  const byApplication = [...Map.groupBy(relevant, ({ shape }) => shape.applicationID)].map(
    ([id, own]) => ({
      id,
      runs: joinAttempts(isGang(own) ? attemptsOf(own) : own.map((pod) => [pod])),
    }),
  );
  const runs = byApplication.flatMap(({ runs }) => runs);
  const durations = relevant.flatMap(({ placedAt, endedAt, preemptedAt }) =>
    placedAt && endedAt && !preemptedAt ? endedAt - placedAt : [],
  );
  const medianMs = medianOf(durations) ?? period.endAt - period.startAt;
  const keepsPosition = keptQueuePositions(runs);
  const jobs = byApplication
    .flatMap(({ id, runs }) =>
      runs.flatMap((run, i) =>
        jobOf(runs.length > 1 ? `${id}#${i + 1}` : id, run, period, medianMs),
      ),
    )
    .sort((a, b) => a.submitAt - b.submitAt)
    // With its first arrival as its sort key, a job keeps its queue position when it restarts.
    .map((job) => (keepsPosition ? { ...job, sortKey: job.submitAt } : job));
  const unstarted = runs.filter(({ last }) =>
    last.every(({ placedAt }) => placedAt === undefined),
  ).length;
  const open = runs.filter(({ last }) => last.some(({ endedAt }) => endedAt === undefined)).length;
  const rigid = byApplication.flatMap(({ id, runs }) => (runs.some(staysRigid) ? id : []));
  const settings = delaysOf(relevant, runs);
  return { jobs, unstarted, unfinished: open - unstarted, rigid, settings };
}

/**
 * Returns how many pods the gang of these pods needs, by the name of each task group (role). Empty
 * if they are no gang, or if the declaration leaves open which pods are needed: it has optional
 * groups, or states its minimum as resources.
 */
function minimumsOf([pod]: readonly RecordedPod[]): Map<string | null, number> {
  const { gang } = pod ?? {};
  const isPlain = gang && !isGroupTree(gang) && gang.minResources === undefined;
  return new Map(isPlain ? gang.taskGroups.map(({ name, minMember }) => [name, minMember]) : []);
}

/** Whether a gang has optional pods, but `minimumsOf` cannot tell which they are. */
function staysRigid({ last }: Run): boolean {
  const { gang, placedAt } = last[0] ?? {};
  if (gang === undefined || minimumsOf(last).size > 0) return false;
  const minimum = Math.max(sizeOf(gang), gang.minTotalMembers ?? 0);
  // Either shows that some pods were optional: there are more than the minimum, or some were placed
  // at another time than the first.
  return last.length > minimum || last.some((pod) => pod.placedAt !== placedAt);
}

/**
 * Whether most restarted jobs kept their position in the queue on the real cluster. A queue orders
 * applications by the time of their submission (`addedAt`), or by a `sortKey` that replaces it. So
 * a job kept its position if its last attempt has the `addedAt` of its first, or has a sort key.
 */
function keptQueuePositions(runs: readonly Run[]): boolean {
  const restarted = runs.filter(({ first, last }) => first !== last);
  const kept = restarted.filter(
    ({ first, last }) =>
      first[0]?.submission.addedAt === last[0]?.submission.addedAt ||
      last[0]?.submission.sortKey !== undefined,
  );
  return 2 * kept.length > restarted.length;
}

function delaysOf(pods: readonly RecordedPod[], runs: readonly Run[]): RecordedJobs["settings"] {
  const stops = pods.flatMap(({ preemptedAt, endedAt }) =>
    preemptedAt && endedAt ? endedAt - preemptedAt : [],
  );
  const stopMs = medianOf(stops) ?? defaultStopMs;
  const backOffMs = medianOf(runs.flatMap(({ backOffs }) => backOffs)) ?? 0;
  return {
    confirmDelay: { min: stopMs, max: stopMs },
    backOff: { min: backOffMs, max: backOffMs },
  };
}

/**
 * Returns the median, or the upper of the two middle values; undefined if empty. Sorts in place.
 */
function medianOf(values: Millis[]): Millis | undefined {
  return values.sort((a, b) => a - b)[values.length >> 1];
}

function isGang(pods: readonly RecordedPod[]): boolean {
  return pods.some(({ submission }) => submission.gang !== undefined);
}

/**
 * Splits the pods of a gang into attempts. A pod begins a new attempt if all earlier pods had ended
 * when it was placed. Pods that were never placed come last: they join an attempt that is still
 * running, or else form a new one.
 */
function attemptsOf(pods: readonly RecordedPod[]): RecordedPod[][] {
  const placedAtOf = ({ placedAt = Number.MAX_VALUE }: RecordedPod): Millis => placedAt;
  const attempts: RecordedPod[][] = [];
  // The latest end of the pods so far; Infinity if one of them never ended.
  let endAt = Number.NEGATIVE_INFINITY;
  for (const pod of [...pods].sort((a, b) => placedAtOf(a) - placedAtOf(b))) {
    if (placedAtOf(pod) >= endAt) attempts.push([]);
    attempts.at(-1)?.push(pod);
    endAt = Math.max(endAt, pod.endedAt ?? Number.POSITIVE_INFINITY);
  }
  return attempts;
}

/**
 * Joins attempts into runs. An attempt whose pods were all preempted is continued by the next
 * attempt that appeared after it had started.
 */
function joinAttempts(attempts: readonly (readonly RecordedPod[])[]): Run[] {
  const runs: (Run & { last: Run["last"] })[] = [];
  // The runs whose latest attempt was preempted, and that no attempt has continued yet.
  const preempted: typeof runs = [];
  for (const attempt of attempts) {
    const askedAt = attempt[0]?.askedAt ?? 0;
    // An attempt that appeared before a pod was placed cannot be that pod's replacement. The
    // default makes the test false for a pod that was never placed.
    const at = preempted.findIndex(({ last }) =>
      last.some(({ placedAt = askedAt }) => placedAt < askedAt),
    );
    const [earlier] = at < 0 ? [] : preempted.splice(at, 1);
    const run = earlier ?? { first: attempt, last: attempt, backOffs: [] };
    if (earlier === undefined) runs.push(run);
    else run.backOffs.push(Math.max(0, askedAt - (run.last.at(-1)?.endedAt ?? askedAt)));
    run.last = attempt;
    if (attempt.every(({ preemptedAt }) => preemptedAt !== undefined)) preempted.push(run);
  }
  return runs;
}

function jobOf(id: string, { first, last }: Run, period: RecordedPeriod, medianMs: Millis): Job[] {
  const [pod] = first;
  if (pod === undefined) return [];
  const { queue, user, groups, tags, gang, runTimeLimitMs, style } = pod.submission;
  const { placedAt: startedAt } = pod;
  // A gang can start only once it is complete, so it arrives with the last of the pods that were
  // placed first.
  const submitAt = first
    .filter(({ placedAt }) => placedAt === startedAt)
    .reduce((latest, { askedAt }) => Math.max(latest, askedAt), 0);
  // The Kubernetes scheduler sets this tag to make the queues accept pods that already run. In the
  // simulation, the job is submitted like any other.
  const { "application.create.force": _, ...kept } = tags;
  // Jobs that ran when the recording began arrive at 0, and all others at 1 ms or later, so that
  // the former get their nodes first. Their real waits are unknown.
  const wasRunning = startedAt === period.startAt;
  return [
    {
      id,
      queue,
      user,
      userGroups: groups,
      tags: kept,
      priority: pod.shape.priority,
      submitAt: wasRunning ? 0 : Math.max(1, submitAt - period.startAt),
      ...(startedAt !== undefined && !wasRunning && { recordedWaitMs: startedAt - submitAt }),
      gang: gang !== undefined,
      ...optional("topology", gang?.topology),
      ...optional("disruption", gang?.disruption),
      ...optional("runTimeLimitMs", runTimeLimitMs),
      groups: groupsOf(last, period, medianMs),
      placeholderTimeoutMs: null,
      style,
    },
  ];
}

/**
 * Builds the task groups of an attempt. Pods with the same role, size and constraints form a group,
 * with as many members as ran at once. Pending pods count only if no pod was placed. The members
 * share the pods' total run time, which preserves the resource hours: if one of 2 pods was replaced
 * after an hour and all ended after 3, that is 2 members of 3 hours.
 */
function groupsOf(
  attempt: readonly RecordedPod[],
  period: RecordedPeriod,
  medianMs: Millis,
): MemberPlan[] {
  const placed = attempt.filter(({ placedAt }) => placedAt !== undefined);
  const kinds = Map.groupBy(placed.length > 0 ? placed : attempt, ({ shape, size, pod }) =>
    JSON.stringify([shape.taskGroupName, size, pod?.constraints]),
  );
  // The part of each role's minimum that no group has taken yet. One role can become several
  // groups: with a minimum of 6 and two groups of 4, the first needs all 4 members, and the second
  // needs 2.
  const lacking = minimumsOf(attempt);
  return [...kinds.values()].flatMap((pods, i) => {
    const [first] = pods;
    if (first === undefined) return [];
    // Pods that were never placed all get the same span of the median length, so that each counts
    // as a member.
    const spans = pods.map(({ placedAt, endedAt = period.endAt }) =>
      placedAt === undefined
        ? { startAt: 0, endAt: medianMs }
        : { startAt: placedAt, endAt: Math.max(endedAt, placedAt + 1) },
    );
    const mostAtOnce = peakOf(spans, () => 1);
    const members = Math.max(1, mostAtOnce);
    const totalMs = spans.reduce((sum, { startAt, endAt }) => sum + endAt - startAt, 0);
    const { taskGroups = [] } = first.submission.gang ?? {};
    const { topology } = taskGroups.find(({ name }) => name === first.shape.taskGroupName) ?? {};
    // Infinity: no minimum is known. The group then states none, and so needs all its members.
    const minMember = lacking.get(first.shape.taskGroupName) ?? Infinity;
    lacking.set(first.shape.taskGroupName, Math.max(0, minMember - members));
    return {
      name: `group-${i + 1}`,
      members,
      ...(minMember < members && { minMember }),
      size: first.size,
      runsForMs: Math.max(1, Math.round(totalMs / members)),
      preemptionPolicy: first.shape.preemptionPolicy,
      ...optional("topology", topology),
      ...optional("tags", period.tagsOf(first)),
    };
  });
}
