import { optional } from "../../core/base/optional.js";
import type { Millis } from "../../core/base/time.js";
import type { AddApplication } from "../../core/contract/input.js";
import type { SchedulerConfig } from "../../core/model/config.js";
import { OfflineCluster } from "../../kubernetes/exports/offline-cluster.js";
import type { KubernetesObject } from "../../kubernetes/exports/read-objects.js";
import { isWork } from "../../kubernetes/exports/workloads/controllers.js";
import type { Change } from "../../kubernetes/mapping/apply-change.js";
import { type Application, firstOf } from "../../kubernetes/mapping/cluster-book.js";
import { findController } from "../../kubernetes/mapping/object-meta.js";
import type { Report } from "../../kubernetes/mapping/read-amounts.js";
import { findUnit } from "../../kubernetes/mapping/subgroups/find-unit.js";
import { planSubmission } from "../../kubernetes/mapping/submission.js";
import { plural, type RowTally } from "../row-account.js";
import type { Job } from "../workload.js";
import type { LogFault } from "./input-error.js";
import { once } from "./job-log.js";
import { groupsOf, type Members } from "./manifest-groups.js";
import { ManifestHistory } from "./manifest-history.js";
import { type Times, timesOf, together } from "./manifest-times.js";

/** The pods to create, and the times of each by UID. */
interface Pods {
  readonly changes: readonly Change[];
  readonly timesByPod: ReadonlyMap<string, Times>;
}

/**
 * The applications that the Kubernetes shim would submit for these objects, with calendar
 * times. Without a recorded run time or `runTime`, a pod runs until its deadline.
 */
export function jobsIn(
  objects: readonly KubernetesObject[],
  config: SchedulerConfig,
  runTime: Millis | undefined,
  warn: Report,
  tally: RowTally,
): readonly Job[] | LogFault {
  const others = objects.filter((object) => !isWork(object));
  const cluster = new OfflineCluster(config, others, undefined);
  const pods = podsOf(cluster, objects.filter(isWork), runTime, warn, tally);
  if ("message" in pods) return pods;
  const { changes, timesByPod } = pods;
  const submitted = new Map<string, AddApplication>();
  for (const request of cluster.ask(changes)) {
    if (request.kind === "addApplication") submitted.set(request.applicationID, request);
  }
  const timesByApp = new Map<Application, Times>();
  for (const [uid, times] of timesByPod) {
    const app = cluster.shim.book.pods.get(uid)?.application;
    if (app) timesByApp.set(app, together(times, timesByApp.get(app)));
  }
  if (timesByApp.size === 0) return { message: "it contains no pods or pod templates" };

  const jobs: Job[] = [];
  for (const [app, times] of timesByApp) {
    const { id } = app;
    const request = submitted.get(id);
    const { book } = cluster.shim;
    if (request === undefined && submitted.size > 0 && findUnit(book, firstOf(app)) !== undefined) {
      warn(`${id} is left out: ${reasonOf(cluster, app)}.`);
      continue;
    }
    if (request === undefined) return { message: `${id} never starts: ${reasonOf(cluster, app)}` };
    if (request.gang?.taskGroups.some(({ parent }) => parent !== undefined))
      warn(`${id}: topology requests that span several subgroups are not simulated.`);
    const parts = request.gang === undefined ? separateRuns(app, timesByPod) : [];
    if (parts.length === 0) jobs.push(jobOf(request, app, times));
    for (const [at, [own, part]] of parts.entries()) {
      jobs.push({ ...jobOf(request, app, own, part), id: `${id}#${at + 1}` });
    }
  }
  return jobs.sort((a, b) => a.submitAt - b.submitAt);
}

/** Recorded pods that share an application but are no gang keep their own arrival and run time. */
function separateRuns(app: Application, timesByPod: Pods["timesByPod"]): [Times, Members][] {
  const parts = new Map<Times, Members>();
  const newPart = (): Members => ({ submission: app.submission, members: new Set() });
  for (const member of app.members) {
    const times = timesByPod.get(member.facts.uid);
    if (times) once(parts, times, newPart).members.add(member);
  }
  const isRecorded = [...parts.keys()].some(({ recordedWaitMs }) => recordedWaitMs !== undefined);
  return isRecorded && parts.size > 1 ? [...parts] : [];
}

function podsOf(
  cluster: OfflineCluster,
  objects: readonly KubernetesObject[],
  runTime: Millis | undefined,
  warn: Report,
  tally: RowTally,
): Pods | LogFault {
  const history = new ManifestHistory(objects, runTime !== undefined);
  const names = new Set<string>();
  const timesByPod = new Map<string, Times>();
  const changes: Change[] = [];
  for (const object of withoutDependents(objects)) {
    const { kind, metadata = {} } = object;
    const name = `${kind} ${metadata.name ?? metadata.generateName}`;
    if (names.size === names.add(`${metadata.namespace} ${name}`).size) {
      return { message: `${name} is defined twice` };
    }
    if (kind === "CronJob")
      return { message: `${name} makes no pods itself; give the Job that it creates` };
    const planned = cluster.plan([withoutNode(object)]);
    const parallel = planned.ok ? planned.pods.flat().length : 1;
    const times = history.timesOf(object, parallel) ?? timesOf(object, runTime);
    if (times === undefined) return { message: `${name} has no run time; add --run-time` };
    if (typeof times === "string") {
      tally.skip(times, name);
      continue;
    }
    if (!planned.ok) return planned;
    if (times.isRunning) tally.adjust("still-running", name);
    for (const warning of planned.warnings) warn(warning);
    for (const { uid } of planned.pods.flat()) timesByPod.set(uid, times);
    for (const change of planned.changes) {
      const fault = change.kind === "pod" ? change.pod.unsupported : null;
      if (fault !== null) return { message: `${name}: ${fault}` };
      changes.push(change);
    }
  }
  if (history.withoutPods > 0) {
    warn(
      `the run times of ${plural(history.withoutPods, "workload")} include any time that their ` +
        "pods were pending; export the pods too, which also gives recorded waits",
    );
  }
  return { changes, timesByPod };
}

/** An export may list both a workload and the Jobs or pods that it has created. */
function withoutDependents(objects: readonly KubernetesObject[]): readonly KubernetesObject[] {
  const uids = new Set(objects.flatMap(({ metadata }) => metadata?.uid || []));
  return objects.filter(({ metadata = {} }) => !uids.has(findController(metadata)?.uid ?? ""));
}

/** An exported pod may already be bound. */
function withoutNode(object: KubernetesObject): KubernetesObject {
  const { nodeName, ...spec } = object.spec ?? {};
  return nodeName === undefined ? object : { ...object, spec };
}

/** Why the shim would never submit an application. */
function reasonOf({ shim }: OfflineCluster, app: Application): string {
  const gathered = planSubmission(shim.book, app);
  return "until" in gathered ? gathered.reason : "it has no pods that may be placed";
}

function jobOf(
  { applicationID: id, queueName, ugi, tags = {}, ...request }: AddApplication,
  app: Application,
  { submitAt, runsForMs, recordedWaitMs }: Times,
  members: Members = app,
): Job {
  return {
    id,
    queue: queueName ?? "",
    user: ugi.user,
    userGroups: ugi.groups ?? [],
    tags,
    priority: firstOf(app).priority,
    submitAt,
    gang: request.gang !== undefined,
    ...(request.gang?.topology && { topology: request.gang.topology }),
    ...(request.gang?.disruption && { disruption: request.gang.disruption }),
    ...(request.runTimeLimitMs && { runTimeLimitMs: request.runTimeLimitMs }),
    ...optional("recordedWaitMs", recordedWaitMs),
    groups: groupsOf(members, runsForMs),
    placeholderTimeoutMs: request.executionTimeoutMilliSeconds || null,
    style: request.gangSchedulingStyle === "Hard" ? "Hard" : "Soft",
  };
}
