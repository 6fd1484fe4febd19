import { optional } from "../../../core/base/optional.js";
import type { Millis } from "../../../core/base/time.js";
import { isGroupTree } from "../../../core/model/application/gang.js";
import { sizeOf } from "../../../kubernetes/reconcile/gangs/minimum.js";
import type { SimulationSettings } from "../../settings.js";
import type { Job, MemberPlan } from "../../workload.js";
import type { RecordedPod } from "./recorded-pods.js";

/** Pods that are simulated as one job. */
interface Run {
  /** Those of its first attempt, which give its arrival and its wait. */
  readonly first: readonly RecordedPod[];
  /** Those of its last attempt, which give its size and its run time. */
  readonly last: readonly RecordedPod[];
  /** The times from the end of one attempt until the next one asked. */
  readonly backOffs: Millis[];
}

/** How pods become jobs. */
export interface RecordedPeriod {
  readonly startAt: Millis;
  readonly endAt: Millis;
  /** The constraints of a pod, for the simulator. */
  readonly tagsOf: (pod: RecordedPod) => MemberPlan["tags"];
}

/** What the pods of a recording amount to. */
export interface RecordedJobs {
  readonly jobs: readonly Job[];
  /** How many jobs waited, and how many ran, at the end. */
  readonly unstarted: number;
  readonly unfinished: number;
  /** The applications whose optional pods are simulated as part of their minimum. */
  readonly rigid: readonly string[];
  /** How long preempted pods took to stop, and their controllers to create them again. */
  readonly settings: Pick<SimulationSettings, "confirmDelay" | "backOff">;
}

/** Kubernetes' default of `terminationGracePeriodSeconds`. */
const defaultStopMs = 30_000;

/**
 * The jobs of a recording. A pod outside a gang is a job of its own. The simulator restarts a
 * preempted job itself, so the attempts of one job are joined. A job that had not ended runs until
 * the end of the recording, and one that never started runs for the median time.
 */
export function jobsOf(pods: Iterable<RecordedPod>, period: RecordedPeriod): RecordedJobs {
  // A pod that was deleted while it was pending has asked for nothing that can be simulated.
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
    .map((job) => (keepsPosition ? { ...job, sortKey: job.submitAt } : job));
  const unstarted = runs.filter(({ last }) =>
    last.every(({ placedAt }) => placedAt === undefined),
  ).length;
  const open = runs.filter(({ last }) => last.some(({ endedAt }) => endedAt === undefined)).length;
  const rigid = byApplication.flatMap(({ id, runs }) => (runs.some(staysRigid) ? id : []));
  const settings = delaysOf(relevant, runs);
  return { jobs, unstarted, unfinished: open - unstarted, rigid, settings };
}

/** By task group. Empty if the declaration leaves open which pods are needed. */
function minimumsOf([pod]: readonly RecordedPod[]): Map<string | null, number> {
  const { gang } = pod ?? {};
  const isPlain = gang && !isGroupTree(gang) && gang.minResources === undefined;
  return new Map(isPlain ? gang.taskGroups.map(({ name, minMember }) => [name, minMember]) : []);
}

function staysRigid({ last }: Run): boolean {
  const { gang, placedAt } = last[0] ?? {};
  if (gang === undefined || minimumsOf(last).size > 0) return false;
  const minimum = Math.max(sizeOf(gang), gang.minTotalMembers ?? 0);
  return last.length > minimum || last.some((pod) => pod.placedAt !== placedAt);
}

/** Whether most preempted jobs kept their queue position, by their application or a sort key. */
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

function medianOf(values: Millis[]): Millis | undefined {
  return values.sort((a, b) => a - b)[values.length >> 1];
}

function isGang(pods: readonly RecordedPod[]): boolean {
  return pods.some(({ submission }) => submission.gang !== undefined);
}

/** An attempt of a gang ends when none of its pods runs. Pending pods belong to the last one. */
function attemptsOf(pods: readonly RecordedPod[]): RecordedPod[][] {
  const placedAtOf = ({ placedAt = Number.MAX_VALUE }: RecordedPod): Millis => placedAt;
  const attempts: RecordedPod[][] = [];
  let endAt = Number.NEGATIVE_INFINITY;
  for (const pod of [...pods].sort((a, b) => placedAtOf(a) - placedAtOf(b))) {
    if (placedAtOf(pod) >= endAt) attempts.push([]);
    attempts.at(-1)?.push(pod);
    endAt = Math.max(endAt, pod.endedAt ?? Number.POSITIVE_INFINITY);
  }
  return attempts;
}

/** An attempt that was preempted is continued by the next one that asked after it had started. */
function joinAttempts(attempts: readonly (readonly RecordedPod[])[]): Run[] {
  const runs: (Run & { last: Run["last"] })[] = [];
  const preempted: typeof runs = [];
  for (const attempt of attempts) {
    const askedAt = attempt[0]?.askedAt ?? 0;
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
  // A gang is complete with its last member.
  const submitAt = first
    .filter(({ placedAt }) => placedAt === startedAt)
    .reduce((latest, { askedAt }) => Math.max(latest, askedAt), 0);
  const { "application.create.force": _, ...kept } = tags;
  // What ran when the recording began comes before what waited then.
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

/** Equal pods form a group, as many as ran at once. Its run time preserves their resource hours. */
function groupsOf(
  attempt: readonly RecordedPod[],
  period: RecordedPeriod,
  medianMs: Millis,
): MemberPlan[] {
  const placed = attempt.filter(({ placedAt }) => placedAt !== undefined);
  const kinds = Map.groupBy(placed.length > 0 ? placed : attempt, ({ shape, size, pod }) =>
    JSON.stringify([shape.taskGroupName, size, pod?.constraints]),
  );
  const lacking = minimumsOf(attempt);
  return [...kinds.values()].flatMap((pods, i) => {
    const [first] = pods;
    if (first === undefined) return [];
    const spans = pods.map(({ placedAt, endedAt = period.endAt }) =>
      placedAt === undefined
        ? ([0, medianMs] as const)
        : ([placedAt, Math.max(endedAt, placedAt + 1)] as const),
    );
    const members = peakOf(spans);
    const totalMs = spans.reduce((sum, [from, to]) => sum + to - from, 0);
    const { taskGroups = [] } = first.submission.gang ?? {};
    const { topology } = taskGroups.find(({ name }) => name === first.shape.taskGroupName) ?? {};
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

/** The most spans that overlap. */
function peakOf(spans: readonly (readonly [Millis, Millis])[]): number {
  const steps = spans
    .flatMap(([from, to]) => [
      { at: from, by: 1 },
      { at: to, by: -1 },
    ])
    .sort((a, b) => a.at - b.at || a.by - b.by);
  let count = 0;
  let peak = 1;
  for (const { by } of steps) {
    count += by;
    peak = Math.max(peak, count);
  }
  return peak;
}
