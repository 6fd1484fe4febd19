import { compare } from "../../core/base/order.js";
import type { Millis } from "../../core/base/time.js";
import type { Request } from "../../core/contract/input.js";
import type { SchedulerConfig } from "../../core/model/config.js";
import type { Change } from "../mapping/apply-change.js";
import type { PodFacts } from "../mapping/read-pod.js";
import { Shim } from "../mapping/shim.js";
import { toRequests } from "../mapping/to-requests.js";
import { applicationIDIn } from "../mapping/update-pod.js";
import { expandWorkload } from "./expand-workload.js";
import { withClaims, withPodGroup } from "./implied-objects.js";
import type { KubernetesObject } from "./read-objects.js";
import { toChanges, uncheckedClaims } from "./to-changes.js";

/** The default scheduler name. */
const defaultName = "ganger";
/** Never chosen by detection. */
const kubeSchedulerName = "default-scheduler";

interface Refused {
  readonly ok: false;
  /** One line. */
  readonly message: string;
}

/** The applications of a manifest, or what is wrong with it. */
export type Submitted =
  | {
      readonly ok: true;
      readonly applicationIDs: readonly string[];
      readonly warnings: readonly string[];
    }
  | Refused;

/** The same, with the changes that bring them. */
export type Planned =
  | {
      readonly ok: true;
      readonly applicationIDs: readonly string[];
      readonly changes: readonly Change[];
    }
  | Refused;

/** How exported objects are interpreted. */
export interface OfflineOptions {
  /** They come from a live cluster, so a missing claim or volume really does not exist. */
  readonly isComplete?: boolean;
  readonly sharedApplicationIDs?: boolean | undefined;
}

/** A cluster built from exported objects, scheduled by the same shim as a live one. */
export class OfflineCluster {
  readonly shim: Shim;
  /** The creation time of the newest pod. */
  readonly now: Millis;
  /** Pods with this `schedulerName` are scheduled. */
  readonly schedulerName: string;
  private readonly priorities: ReadonlyMap<string, number>;

  private readonly storage: readonly KubernetesObject[];
  /** The warning events that the live scheduler would record. */
  readonly warnings: readonly string[];
  /** All exported pods, including finished ones. */
  readonly pods: readonly PodFacts[];

  /** @param schedulerName  default: `ganger`, or else the most common custom name */
  constructor(
    config: SchedulerConfig,
    objects: readonly KubernetesObject[],
    schedulerName: string | undefined,
    private readonly options: OfflineOptions = {},
  ) {
    this.storage = objects.filter(
      ({ kind }) => kind === "StorageClass" || kind.startsWith("PersistentVolume"),
    );
    const changes = this.changesFor(objects);
    const pods = changes.flatMap((change) => (change.kind === "pod" ? change.pod : []));
    this.now = pods.reduce((latest, { createdAt }) => Math.max(latest, createdAt), 0);
    this.schedulerName = schedulerName ?? mostNamed(pods.map((pod) => pod.schedulerName));
    this.priorities = new Map(prioritiesIn(objects));
    const settings = { schedulerName: this.schedulerName, gatherMs: 0, startGate: "fit" } as const;
    this.shim = new Shim(
      { ...settings, sharedApplicationIDs: options.sharedApplicationIDs },
      config,
    );
    this.pods = pods;
    this.warnings = this.react(changes);
  }

  /** Adds the objects of a manifest and the pods that they would create. */
  submit(objects: readonly KubernetesObject[]): Submitted {
    const planned = this.plan(objects);
    if (!planned.ok) return planned;
    const warnings = this.react(planned.changes);
    return { ok: true, applicationIDs: this.applicationsIn(planned.changes), warnings };
  }

  /** The changes that `submit` would apply. */
  plan(objects: readonly KubernetesObject[]): Planned {
    const createdAt = new Date(this.now).toISOString();
    const { schedulerName } = this;
    const priorities = new Map([...this.priorities, ...prioritiesIn(objects)]);
    const created = objects.filter(({ kind }) => kind !== "Pod");
    for (const object of objects.filter(isWork)) {
      const pods = expandWorkload(object, { schedulerName, createdAt, priorities });
      if (!pods.ok) return pods;
      created.push(...withPodGroup(object, pods.objects));
    }
    const changes = this.changesFor(created);
    const applicationIDs = this.applicationsIn(changes);
    const duplicate = applicationIDs.find((id) => this.shim.book.applications.has(id));
    if (duplicate !== undefined) {
      return { ok: false, message: `there is an application ${duplicate} in the cluster already` };
    }
    if (applicationIDs.length === 0)
      return { ok: false, message: "it contains no pods or pod templates" };
    return { ok: true, changes, applicationIDs };
  }

  private changesFor(objects: readonly KubernetesObject[]): readonly Change[] {
    const all = withClaims(objects, this.storage);
    return toChanges(
      all,
      this.options.isComplete ? () => false : uncheckedClaims([...this.storage, ...all]),
    );
  }

  private applicationsIn(changes: readonly Change[]): readonly string[] {
    const ids = changes.flatMap((change) =>
      change.kind === "pod" ? applicationIDIn(this.shim.book, change.pod) : [],
    );
    return [...new Set(ids)];
  }

  /** Returns each distinct warning once. */
  private react(changes: readonly Change[]): readonly string[] {
    const warnings = this.shim.react(changes, this.now).filter((action) => action.kind === "warn");
    const subjects = new Map(warnings.map(({ message, about }) => [message, about]));
    return [...subjects].map(([message, { kind, name }]) => `${kind} "${name}": ${message}`);
  }

  /** Copies of a node; undefined if it does not exist. */
  planNodes(name: string, count: number): readonly Change[] | undefined {
    const facts = this.shim.book.nodes.get(name)?.facts;
    if (facts == null) return undefined;
    return Array.from({ length: count }, (_, i) => {
      const own = `${name}-new-${i + 1}`;
      const labels = { ...facts.labels, "kubernetes.io/hostname": own };
      return { kind: "node", node: { ...facts, name: own, labels } };
    });
  }

  /**
   * The core's requests for these changes, for a what-if query. The book records them as sent, so
   * the cluster cannot be used afterwards.
   */
  ask(changes: readonly Change[]): readonly Request[] {
    return toRequests(this.shim.book, changes, this.now);
  }
}

/** Whether an object is a pod or contains a pod template. */
export function isWork({ kind, spec }: KubernetesObject): boolean {
  return kind === "Pod" || JSON.stringify(spec ?? {}).includes('"containers":');
}

function prioritiesIn(
  objects: readonly KubernetesObject[],
): readonly (readonly [string, number])[] {
  return objects.flatMap(({ kind, metadata, value = 0 }) =>
    kind === "PriorityClass" ? [[metadata?.name ?? "", value] as const] : [],
  );
}

function mostNamed(names: readonly string[]): string {
  const counts = new Map<string, number>();
  for (const name of names) counts.set(name, (counts.get(name) ?? 0) + 1);
  counts.delete(kubeSchedulerName);
  counts.delete("");
  if (counts.has(defaultName)) return defaultName;
  const [first] = [...counts].sort(([a, m], [b, n]) => n - m || compare(a, b));
  return first?.[0] ?? defaultName;
}
