import { compare } from "../../core/base/order.js";
import type { Millis } from "../../core/base/time.js";
import type { Request } from "../../core/contract/input.js";
import type { SchedulerConfig } from "../../core/model/config.js";
import type { Change } from "../mapping/apply-change.js";
import { Shim } from "../mapping/shim.js";
import { toRequests } from "../mapping/to-requests.js";
import { expandWorkload } from "./expand-workload.js";
import type { KubernetesObject } from "./read-objects.js";
import { toChanges } from "./to-changes.js";

/** The name by which pods are ours where nothing else is said. */
const defaultName = "ganger";
/** Whose pods are none of ours unless that is said. */
const kubeSchedulerName = "default-scheduler";

interface Refused {
  readonly ok: false;
  /** One line. */
  readonly message: string;
}

/** The applications of a manifest, or what is wrong with it. */
export type Submitted = { readonly ok: true; readonly applicationIDs: readonly string[] } | Refused;

/** The same, with the changes that bring them. */
export type Planned =
  | {
      readonly ok: true;
      readonly applicationIDs: readonly string[];
      readonly changes: readonly Change[];
    }
  | Refused;

/** A cluster that exists on paper, at the instant at which it was exported. */
export class OfflineCluster {
  readonly shim: Shim;
  /** When the youngest pod was made. */
  readonly now: Millis;
  /** Whose pods are ours. */
  readonly schedulerName: string;
  private readonly priorities: ReadonlyMap<string, number>;

  /** @param schedulerName  undefined: `ganger`, or whom most pods name that name somebody */
  constructor(
    config: SchedulerConfig,
    objects: readonly KubernetesObject[],
    schedulerName: string | undefined,
  ) {
    const changes = toChanges(objects);
    const pods = changes.flatMap((change) => (change.kind === "pod" ? change.pod : []));
    this.now = pods.reduce((latest, { createdAt }) => Math.max(latest, createdAt), 0);
    this.schedulerName = schedulerName ?? mostNamed(pods.map((pod) => pod.schedulerName));
    this.priorities = new Map(
      objects.flatMap(({ kind, metadata, value = 0 }) =>
        kind === "PriorityClass" ? [[metadata?.name ?? "", value] as const] : [],
      ),
    );
    const settings = { schedulerName: this.schedulerName, gatherMs: 0, startGate: "fit" } as const;
    this.shim = new Shim(settings, config);
    this.shim.react(changes, this.now);
  }

  /** Makes the pods of objects that are not there yet, all at once. */
  submit(objects: readonly KubernetesObject[]): Submitted {
    const planned = this.plan(objects);
    if (planned.ok) this.shim.react(planned.changes, this.now);
    return planned;
  }

  /** What `submit` would tell the cluster. */
  plan(objects: readonly KubernetesObject[]): Planned {
    const createdAt = new Date(this.now).toISOString();
    const { schedulerName, priorities } = this;
    const changes: Change[] = [];
    for (const object of objects) {
      if (!isWork(object)) {
        changes.push(...toChanges([object]));
        continue;
      }
      const pods = expandWorkload(object, { schedulerName, createdAt, priorities });
      if (!pods.ok) return pods;
      changes.push(...toChanges(pods.objects));
    }
    const ids = changes.flatMap((change) =>
      change.kind === "pod" ? change.pod.applicationID : [],
    );
    const twin = ids.find((id) => this.shim.book.applications.has(id));
    if (twin !== undefined) {
      return { ok: false, message: `there is an application ${twin} in the cluster already` };
    }
    if (ids.length === 0) return { ok: false, message: "nothing in it makes pods" };
    return { ok: true, changes, applicationIDs: [...new Set(ids)] };
  }

  /** More nodes like one that is there; undefined: there is no such node. */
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
   * What the core would have to hear of these changes, for a question about them. The cluster
   * counts them as told, so nothing else can be done with it afterwards.
   */
  ask(changes: readonly Change[]): readonly Request[] {
    return toRequests(this.shim.book, changes, this.now);
  }
}

/** Whether an object may make pods; others stand beside it in a manifest, such as a Service. */
export function isWork({ kind, spec }: KubernetesObject): boolean {
  return kind === "Pod" || JSON.stringify(spec ?? {}).includes('"containers":');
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
