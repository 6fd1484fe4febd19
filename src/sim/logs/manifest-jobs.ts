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
import type { Job } from "../workload.js";
import type { LogFault } from "./input-error.js";
import { groupsOf } from "./manifest-groups.js";
import { type Times, timesOf, together } from "./manifest-times.js";

/** The pods to create, and the times of each by UID. */
interface Pods {
  readonly changes: readonly Change[];
  readonly timesByPod: ReadonlyMap<string, Times>;
}

/**
 * The applications that the Kubernetes shim would submit for these objects. Without `runTime`, each
 * pod runs until its deadline.
 */
export function jobsIn(
  objects: readonly KubernetesObject[],
  config: SchedulerConfig,
  runTime: Millis | undefined,
  warn: Report,
): readonly Job[] | LogFault {
  const others = objects.filter((object) => !isWork(object));
  const cluster = new OfflineCluster(config, others, undefined);
  const pods = podsOf(cluster, withoutDependents(objects.filter(isWork)), runTime, warn);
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
  const [first, ...rest] = timesByApp.values();
  if (first === undefined) return { message: "it contains no pods or pod templates" };
  const { submitAt: beginning } = rest.reduce(together, first);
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
    const groups = groupsOf(app, times.runsForMs);
    jobs.push(jobOf(request, app, times.submitAt - beginning, groups));
  }
  return jobs.sort((a, b) => a.submitAt - b.submitAt);
}

function podsOf(
  cluster: OfflineCluster,
  objects: readonly KubernetesObject[],
  runTime: Millis | undefined,
  warn: Report,
): Pods | LogFault {
  const names = new Set<string>();
  const timesByPod = new Map<string, Times>();
  const changes: Change[] = [];
  for (const object of objects) {
    const { kind, metadata = {} } = object;
    const name = `${kind} ${metadata.name ?? metadata.generateName}`;
    if (names.size === names.add(`${metadata.namespace} ${name}`).size) {
      return { message: `${name} is defined twice` };
    }
    if (kind === "CronJob")
      return { message: `${name} makes no pods itself; give the Job that it creates` };
    const times = timesOf(object, runTime);
    if (times === undefined) return { message: `${name} has no run time; add --run-time` };
    const planned = cluster.plan([withoutNode(object)]);
    if (!planned.ok) return planned;
    for (const warning of planned.warnings) warn(warning);
    for (const { uid } of planned.pods.flat()) timesByPod.set(uid, times);
    for (const change of planned.changes) {
      const fault = change.kind === "pod" ? change.pod.unsupported : null;
      if (fault !== null) return { message: `${name}: ${fault}` };
      changes.push(change);
    }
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
  submitAt: Millis,
  groups: Job["groups"],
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
    groups,
    placeholderTimeoutMs: request.executionTimeoutMilliSeconds || null,
    style: request.gangSchedulingStyle === "Hard" ? "Hard" : "Soft",
  };
}
