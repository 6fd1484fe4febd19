import type { ChildProcess } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect } from "vitest";
import type { Json } from "../bed/api.js";
import { create, remove } from "../bed/apply.js";
import { end, startGanger } from "../bed/ganger.js";
import { type Bed, type BedOptions, startBed } from "../bed/start-bed.js";
import { until } from "../bed/until.js";
import { queueFile } from "./objects.js";

export const podsPath = "/api/v1/namespaces/default/pods";
export const manifests = join(import.meta.dirname, "../../../docs/kubernetes");

/**
 * A test cluster for one file, with the shipped manifests installed. ganger runs with the rights of
 * its service account. Each test starts it, and its objects are deleted afterwards.
 */
export class InstalledCluster {
  bed!: Bed;
  private kubeconfig = "";
  private scheduler: ChildProcess | undefined;
  private logOffset = 0;
  private readonly created: Json[] = [];

  constructor(options: BedOptions = {}) {
    beforeAll(async () => {
      this.bed = await startBed(options);
      await this.bed.kubectl("apply", "-k", manifests);
      await this.bed.kubectl("-n", "ganger", "delete", "deployment", "ganger");
      this.kubeconfig = await this.bed.kubeconfigOf("ganger", "ganger");
      await this.setQueues();
    });
    afterEach(async ({ task }) => {
      if (task.result?.state === "fail" && this.scheduler) console.error(this.log().slice(-3000));
      await this.kill();
      await remove(this.bed, ...this.created.splice(0).reverse());
      await this.bed.api.delete(`${podsPath}?gracePeriodSeconds=0`);
      await this.setQueues();
    });
    afterAll(() => this.bed?.stop());
  }

  /** Starts or restarts ganger, and waits until it leads. */
  async start(...args: string[]): Promise<void> {
    await this.kill();
    if (this.scheduler) this.logOffset += this.log().length;
    this.scheduler = startGanger(
      { ...this.bed, kubeconfig: this.kubeconfig },
      "ganger",
      "--namespace",
      "ganger",
      ...args,
    );
    await until(async () => expect(this.log()).toContain("is the leader"));
  }

  async kill(): Promise<void> {
    if (this.scheduler) await end(this.scheduler, "SIGKILL");
  }

  /** The log since the latest start. */
  log(): string {
    return readFileSync(join(this.bed.folder, "ganger.log"), "utf8").slice(this.logOffset);
  }

  async setQueues(content: Json = { data: { "queues.yaml": queueFile } }): Promise<void> {
    const name = "yunikorn-configs";
    await this.bed.api.put(`/api/v1/namespaces/ganger/configmaps/${name}`, {
      metadata: { name },
      ...content,
    });
  }

  async add(...objects: readonly Json[]): Promise<void> {
    this.created.push(...objects);
    await create(this.bed, ...objects);
  }

  async pods(prefix = ""): Promise<Json[]> {
    const { items } = await this.bed.api.get(podsPath);
    return items.filter(({ metadata }: Json) => metadata.name.startsWith(prefix));
  }

  /** The sorted nodes of the bound pods whose names start with a prefix. */
  async nodesOf(prefix: string): Promise<string[]> {
    return (await this.pods(prefix)).flatMap(({ spec }) => spec.nodeName ?? []).sort();
  }

  async untilBound(prefix: string, count: number): Promise<void> {
    await until(async () => expect(await this.nodesOf(prefix)).toHaveLength(count), 90_000);
  }

  /** Waits for `reason: message` of a pod's scheduling condition to match. */
  async untilPending(name: string, reason: RegExp): Promise<void> {
    await until(async () => {
      const condition = scheduledCondition(await this.bed.api.get(`${podsPath}/${name}`));
      expect(`${condition?.reason}: ${condition?.message}`).toMatch(reason);
    });
  }
}

/** The `PodScheduled` condition of a pod. */
export function scheduledCondition(pod: Json): Json {
  return pod.status.conditions?.find(({ type }: Json) => type === "PodScheduled");
}
