import type { ChildProcess } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect } from "vitest";
import type { Json } from "../bed/api.js";
import { crd, create, remove } from "../bed/apply.js";
import { end, startGanger } from "../bed/ganger.js";
import { startKarpenter } from "../bed/karpenter.js";
import { type Bed, startBed } from "../bed/start-bed.js";
import { until } from "../bed/until.js";
import { freeAddress } from "../operations/chart.js";
import { manifests, podsPath, scheduledCondition } from "../support/installed-cluster.js";
import { annotated, merge, object, zone } from "../support/objects.js";

export const inOneZone: Json = annotated({ "kueue.x-k8s.io/podset-required-topology": zone });
export const inPool = (pool: string): Json => ({ spec: { nodeSelector: { pool } } });
export const memberOf = (name: string): Json => annotated({ "scheduling.k8s.io/group-name": name });

export function groupOf(name: string, minMember: number, ...more: Json[]): Json {
  return object(
    "scheduling.volcano.sh/v1beta1",
    "PodGroup",
    name,
    { spec: { minMember } },
    ...more,
  );
}

/** A Job whose pods run until they are stopped. */
export function jobOf(name: string, size: number, ...parts: Json[]): Json {
  const stage = "pod-complete.stage.kwok.x-k8s.io";
  const template = merge(
    annotated({ [`${stage}/delay`]: "24h", [`${stage}/jitter-delay`]: "24h" }),
    { spec: { schedulerName: "ganger", restartPolicy: "Never" } },
    ...parts,
  );
  return object("batch/v1", "Job", name, {
    spec: { parallelism: size, completions: size, template },
  });
}

/** Waits for a check, for long enough that Karpenter can consolidate several times. */
export const eventually = <T>(check: () => T | Promise<T>): Promise<T> =>
  until(async () => check(), 600_000);

const collections = {
  pods: podsPath,
  nodes: "/api/v1/nodes",
  claims: "/apis/karpenter.sh/v1/nodeclaims",
  buffers: "/apis/autoscaling.x-k8s.io/v1beta1/capacitybuffers",
  templates: "/api/v1/podtemplates",
};

/** A cluster without nodes for one file, with Karpenter, and ganger under its service account. */
export class GrowingCluster {
  bed!: Bed;
  /** Of the metrics, until the first restart. */
  address = "";
  /** The pods that were evicted through the API, as Karpenter does. */
  readonly evicted = new Set<string>();
  /** The pool of each node that was ever launched. */
  readonly launched: string[] = [];
  private readonly objects = new Map<string, Map<string, Json>>();
  private scheduler: ChildProcess | undefined;

  /** @param timeoutMs  half of it must exceed the time that Karpenter takes to remove a node */
  constructor(readonly timeoutMs = 120_000) {
    beforeAll(async () => {
      const bed = await startBed({ hasControllers: true, hasJobPodGroups: false });
      this.bed = bed;
      await create(bed, crd("scheduling.volcano.sh/v1beta1", "PodGroup", { status: {} }));
      await bed.kubectl("apply", "-k", manifests);
      await bed.kubectl("-n", "ganger", "delete", "deployment", "ganger", "--cascade=foreground");
      await bed.kubectl("apply", "-f", join(manifests, "autoscaling.yaml"));
      await startKarpenter(bed);
      for (const [kind, path] of Object.entries(collections)) await this.watch(kind, path);
      await this.restart();
      await until(async () => expect(this.log()).toContain("is the leader"));
    });
    afterEach(({ task }) => {
      if (task.result?.state !== "fail") return;
      // These lines say for which pods each node was launched, also long before the failure.
      const launches = this.log("karpenter").match(
        /.*(provisionable|(created|registered) nodeclaim).*/g,
      );
      console.error(
        this.log().slice(-4000),
        launches?.join("\n"),
        this.log("karpenter").slice(-8000),
      );
    });
    afterAll(() => this.bed?.stop());
  }

  /** Kills ganger, and starts it again after `meanwhile`. */
  async restart(meanwhile?: () => Promise<unknown>): Promise<void> {
    if (this.scheduler) await end(this.scheduler, "SIGKILL");
    await meanwhile?.();
    const kubeconfig = await this.bed.kubeconfigOf("ganger", "ganger");
    this.address = this.scheduler ? "127.0.0.1:0" : await freeAddress();
    this.scheduler = startGanger(
      { ...this.bed, kubeconfig },
      "ganger",
      ...["--namespace=ganger", "--status-listen=off", "--listen", this.address],
      ...["--autoscaling", `--scale-up-timeout=${this.timeoutMs}ms`],
    );
  }

  log(name = "ganger"): string {
    return readFileSync(join(this.bed.folder, `${name}.log`), "utf8");
  }

  /** Creates objects, and returns a function that deletes them. */
  async add(...objects: Json[]): Promise<() => Promise<void>> {
    await create(this.bed, ...objects);
    return () => remove(this.bed, ...objects);
  }

  list(kind: keyof typeof collections): Json[] {
    return [...(this.objects.get(kind)?.values() ?? [])];
  }

  nodesIn(pool: string): Json[] {
    return this.list("nodes").filter(({ metadata }) => metadata.labels.pool === pool);
  }

  running(prefix = ""): Json[] {
    return this.list("pods").filter(
      ({ metadata, status }) => metadata.name.startsWith(prefix) && status.phase === "Running",
    );
  }

  /** The values of a label on the nodes of the running pods whose names start with a prefix. */
  domainsOf(prefix: string, key: string): string[] {
    const nodes = this.running(prefix).map(({ spec }) =>
      this.objects.get("nodes")?.get(spec.nodeName),
    );
    return [...new Set(nodes.map((node) => node?.metadata.labels[key]))];
  }

  /** The virtual pods that the buffers of a group request. */
  requested(group: string): number {
    return this.list("buffers")
      .filter(({ metadata }) => metadata.annotations["ganger/application"].includes(group))
      .reduce((sum, { spec }) => sum + spec.replicas, 0);
  }

  reasonOf(name: string): string {
    const condition = scheduledCondition(this.objects.get("pods")?.get(name));
    return `${condition?.reason}: ${condition?.message}`;
  }

  untilRunning(prefix: string, count: number): Promise<void> {
    return eventually(() => expect(this.running(prefix), prefix).toHaveLength(count));
  }

  private async watch(kind: string, path: string): Promise<void> {
    const objects = new Map<string, Json>();
    this.objects.set(kind, objects);
    const onEvent = (type: string, each: Json): void => {
      const { name, labels } = each.metadata;
      if (kind === "claims" && type === "ADDED")
        this.launched.push(labels["karpenter.sh/nodepool"]);
      if (each.status?.conditions?.some?.(({ reason }) => reason === "EvictionByEvictionAPI"))
        this.evicted.add(name);
      if (type === "DELETED") objects.delete(name);
      else objects.set(name, each);
    };
    // The first watch of a new CRD is refused until its cache is ready.
    await until(() => this.bed.api.watch(`${path}?watch=true`, onEvent));
  }
}
