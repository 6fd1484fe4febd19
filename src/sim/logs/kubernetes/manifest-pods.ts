// Plans the pods that the controller of each object would create, and finds their times. An object
// is a workload, such as a Job, or a pod whose workload is not listed.

import { optional } from "../../../core/base/optional.js";
import type { Change } from "../../../kubernetes/cache/change.js";
import { admittedQueueKey, kueueQueueKey } from "../../../kubernetes/objects/declarations/kueue.js";
import { findController } from "../../../kubernetes/objects/parsing/object-meta.js";
import type { Report } from "../../../kubernetes/objects/parsing/read-amounts.js";
import type { PodFacts } from "../../../kubernetes/objects/pods/read-pod.js";
import { flavorTolerationsIn, priorityClassKey } from "../../../kubernetes/offline/local-queues.js";
import type { OfflineCluster, Planned } from "../../../kubernetes/offline/offline-cluster.js";
import type { KubernetesObject } from "../../../kubernetes/offline/read-objects.js";
import { replicatedJobKey } from "../../../kubernetes/offline/workloads/job-set.js";
import { plural, type RowTally } from "../../row-account.js";
import { longest } from "../../scenario/scalars.js";
import type { LogFault } from "../input-error.js";
import { UniqueNames } from "../job-log.js";
import { ManifestHistory } from "./manifest-history.js";
import { type Share, shareOf, type Times, timesOf } from "./manifest-times.js";
import { exportedTolerationsIn } from "./manifest-tolerations.js";
import type { ManifestOptions } from "./manifests.js";

/** The pods to create, and what is known about each of them, by its UID. */
export class ManifestPods {
  /** The updates that add the pods to the offline cluster. */
  readonly changes: Change[] = [];
  readonly timesByPod = new Map<string, Times>();
  readonly shares = new Map<string, Share>();
  /** The Kueue queue and priority class that the workload of each pod names. */
  readonly kueueTags = new Map<string, Readonly<Record<string, string>>>();
  /** Why each object without pods is left out. */
  private readonly skipped: string[] = [];
  private readonly identities = new Set<string>();
  private readonly names = new UniqueNames("-");
  private readonly history: ManifestHistory;

  constructor(
    private readonly cluster: OfflineCluster,
    private readonly objects: readonly KubernetesObject[],
    private readonly options: ManifestOptions,
    private readonly warn: Report,
    private readonly tally: RowTally,
  ) {
    this.history = new ManifestHistory(objects, options.runTime !== undefined);
  }

  /**
   * Adds the pods of all objects, or returns the first error. An object that creates no pods is
   * left out with a warning, or is the error if no object has any.
   */
  addAll(): LogFault | undefined {
    const { history, skipped } = this;
    // An export may list both an owner, such as a Job, and the pods that it created. Normally the
    // owner is simulated. For a CronJob or DaemonSet in a history it is the reverse: what it
    // created is simulated.
    const isReplaced = (kind: string): boolean => kind === "CronJob" || kind === "DaemonSet";
    const listed = this.objects.filter(({ kind }) => !(history.hasFinished && isReplaced(kind)));
    for (const object of withoutDependents(listed)) {
      const name = nameOf(object);
      if (!this.noteIdentity(object)) return { message: `${name} is defined twice` };
      // A CronJob gets here only outside a history, where no recorded Jobs stand in for it.
      if (object.kind === "CronJob") {
        skipped.push(`${name} makes no pods itself; give the Job that it creates`);
        continue;
      }
      const fault = this.add(object, name);
      if (fault) return fault;
    }
    if (this.timesByPod.size === 0 && skipped[0] !== undefined) return { message: skipped[0] };
    for (const message of skipped) this.warn(message);
    if (history.withoutPods > 0)
      this.warn(
        `the run times of ${plural(history.withoutPods, "workload")} include any time that their ` +
          "pods were pending; export the pods too, which also gives recorded waits",
      );
    return undefined;
  }

  /** Notes the object's identity, and returns whether it is the first with it. */
  private noteIdentity(object: KubernetesObject): boolean {
    const { name, generateName, uid } = object.metadata ?? {};
    if (!name && generateName) return true;
    // In a history, a name can be used again after its object was deleted, so the UID counts too.
    const id = this.history.hasFinished ? `${keyOf(object)} ${uid}` : keyOf(object);
    if (this.identities.has(id)) return false;
    this.identities.add(id);
    return true;
  }

  private add(object: KubernetesObject, name: string): LogFault | undefined {
    const { history, tally } = this;
    const planned = this.plan(object);
    if (!planned.ok && planned.isSkipped) return void this.skipped.push(planned.message);
    const recorded = history.timesOf(object, planned.ok ? planned.pods.flat().length : 1);
    if (typeof recorded === "string") return void tally.skip(recorded, name);
    const times = recorded ?? timesOf(object, this.options.runTime);
    if (times === undefined) return { message: `${name} has no run time; add --run-time` };
    // This error comes late, because an invalid Job that never ran must not fail a whole export.
    if (!planned.ok) return planned;
    const pods = planned.pods.flat();
    const fault = pods.map(findUnsupported).find(Boolean);
    // A manifest can be corrected, but in a history one such object must not stop the others.
    if (fault && !history.hasFinished) return { message: `${name}: ${fault}` };
    if (fault) return void tally.skip("unsupported", `${name}: ${fault}`);
    if (times.isRunning) tally.adjust("still-running", name);
    for (const warning of planned.warnings) if (!aboutAdmission.test(warning)) this.warn(warning);
    for (const change of planned.changes) this.changes.push(change);
    return this.describePods(object, pods, times, recorded);
  }

  /**
   * Plans an object's pods with the tolerations that admission would add: those of Kueue's flavors,
   * and those that its exported pods show.
   */
  private plan(object: KubernetesObject): Planned {
    const key = keyOf(object);
    const created = asCreated(object, this.names.take(key).slice(key.length));
    const ofFlavors = flavorTolerationsIn(this.options.tolerations);
    const exported = exportedTolerationsIn(
      object.kind === "Pod" ? [] : this.history.podsOf(object),
    );
    return this.cluster.plan([created], (pod, workload) => [
      ...ofFlavors(pod, workload),
      ...exported(pod),
    ]);
  }

  private describePods(
    object: KubernetesObject,
    pods: readonly PodFacts[],
    times: Times,
    recorded: Times | undefined,
  ): LogFault | undefined {
    const { kind, metadata = {} } = object;
    const { runTime } = this.options;
    const isJob = kind === "Job" || kind === "JobSet";
    for (const [index, { uid, labels }] of pods.entries()) {
      const jobName = labels[replicatedJobKey];
      // Without recorded times, the pods of a Job can differ in how many completions they run.
      const own = (isJob && !recorded && timesOf(object, runTime, index, jobName)) || times;
      if (own.runsForMs > longest)
        return { message: `${nameOf(object)} runs for more than 10000 days` };
      this.timesByPod.set(uid, own);
      const share = isJob && shareOf(object, runTime, jobName, recorded);
      if (share) this.shares.set(uid, share);
      const className =
        metadata.labels?.[priorityClassKey] || labels[priorityClassKey] || undefined;
      const queue = labels[admittedQueueKey] || metadata.labels?.[kueueQueueKey] || undefined;
      const queueTag = optional(kueueQueueKey, queue);
      this.kueueTags.set(uid, { ...queueTag, ...optional(priorityClassKey, className) });
    }
    return undefined;
  }
}

function nameOf({ kind, metadata = {} }: KubernetesObject): string {
  return `${kind} ${metadata.name ?? metadata.generateName}`;
}

function keyOf(object: KubernetesObject): string {
  return `${object.metadata?.namespace} ${nameOf(object)}`;
}

function findUnsupported({ unsupported, devices }: PodFacts): string | null {
  const claims =
    "Resource claims (spec.resourceClaims) are not simulated. Request the devices as a plain " +
    "resource, such as nvidia.com/gpu, or use ganger explain or ganger what-if, which read claims.";
  return unsupported ?? (devices?.claims ? claims : null);
}

/**
 * Matches the offline cluster's warnings that Kueue's queues are not applied. They are meant for
 * dry runs, and are dropped here, because a simulation does apply those queues.
 */
const aboutAdmission = /Kueue admits it|resumed, by Kueue|kueue\.x-k8s\.io\/queue-name is ignored/;

/** Leaves out the objects whose controller is in the list too, so that no pod counts twice. */
function withoutDependents(objects: readonly KubernetesObject[]): readonly KubernetesObject[] {
  const uids = new Set(objects.flatMap(({ metadata }) => metadata?.uid || []));
  return objects.filter(({ metadata = {} }) => !uids.has(findController(metadata)?.uid ?? ""));
}

/**
 * Returns an exported object as it was at its creation: not bound to a node, and not terminating.
 *
 * @param suffix  is added to its name, to tell it from an earlier object of the same name
 */
function asCreated(object: KubernetesObject, suffix: string): KubernetesObject {
  const { nodeName: _node, ...spec } = object.spec ?? {};
  const { deletionTimestamp: _deleted, ...metadata } = object.metadata ?? {};
  const name = `${metadata.name ?? metadata.generateName?.replace(/-$/, "")}${suffix}`;
  return {
    ...object,
    ...(object.spec && { spec }),
    metadata: suffix === "" ? metadata : { ...metadata, name },
  };
}
