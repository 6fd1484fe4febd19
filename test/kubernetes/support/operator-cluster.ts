import type { ChildProcess } from "node:child_process";
import { afterEach, beforeAll, beforeEach, expect } from "vitest";
import type { Json } from "../bed/api.js";
import { create, endPod, remove } from "../bed/apply.js";
import { end } from "../bed/ganger.js";
import { installOperators, startKubeRay } from "../bed/operators.js";
import { stoppedKubeletKey } from "../bed/stages.js";
import { until } from "../bed/until.js";
import { InstalledCluster, podsPath, scheduledCondition } from "./installed-cluster.js";
import { annotated, container, inQueue, merge, node, pod } from "./objects.js";

/** Every name that KubeRay writes. */
const allNames = "ganger,yunikorn,volcano,scheduler-plugins-scheduler,kai-scheduler";

/** The content of a ConfigMap. The recipes run in `root.lab`, and `root.high` may preempt them. */
export function operatorQueues(maxCores = 16, otherMaxCores = maxCores): Json {
  const file = `
partitions:
  - name: default
    placementrules: [{ name: provided }, { name: tag, value: namespace, create: true }]
    queues:
      - name: root
        submitacl: "*"
        queues:
          - { name: lab, resources: { max: { vcore: ${maxCores} } } }
          - { name: other, resources: { max: { vcore: ${otherMaxCores} } } }
          - name: high
            resources: { guaranteed: { vcore: 8 } }
            properties: { preemption.delay: 1s }
`;
  return { data: { "queues.yaml": file } };
}

/** The first letter of its name is its rack. */
export function nodeWithCores(name: string, cores: number): Json {
  const offer = { cpu: `${cores}` };
  return node(name, { status: { allocatable: offer, capacity: offer } });
}

/** Nodes of one core each. */
export function smallNodes(names: string): Json[] {
  return names.split(" ").map((name) => nodeWithCores(name, 1));
}

/** A pod of one core. */
export const smallPod = (name: string, ...more: Json[]): Json => pod(name, container(0), ...more);

/** Whether a pod has a node and has neither ended nor been deleted. */
export const isRunning = ({ metadata, spec, status }: Json): boolean =>
  spec.nodeName !== undefined &&
  metadata.deletionTimestamp === undefined &&
  !["Failed", "Succeeded"].includes(status.phase);

/** Whether ganger created a pod to keep the place of a missing member. */
export const isPlaceholder = ({ metadata }: Json): boolean =>
  metadata.annotations?.["internal.yunikorn.apache.org/placeholder"] === "true";

function describePod(pod: Json): string {
  const place = pod.spec.nodeName ?? scheduledCondition(pod)?.message;
  return `${pod.metadata.name} ${pod.status.phase}: ${place}`;
}

/** What controllers create for a workload, and the garbage collector deletes after it. */
const dependents = [
  "/apis/ray.io/v1/namespaces/default/rayclusters",
  "/apis/apps/v1/namespaces/default/statefulsets",
  "/apis/batch/v1/namespaces/default/jobs",
  "/apis/scheduling.volcano.sh/v1beta1/namespaces/default/podgroups",
  "/apis/scheduling.x-k8s.io/v1alpha1/namespaces/default/podgroups",
  "/api/v1/namespaces/default/services",
  podsPath,
];

/** An installed cluster with JobSet and LeaderWorkerSet, and with KubeRay on request. */
export class OperatorCluster extends InstalledCluster {
  private kubeRay: { readonly mode: string; readonly process: ChildProcess } | undefined;
  private probes = 0;

  constructor() {
    super({ hasControllers: true, hasJobPodGroups: false });
    beforeAll(() => installOperators(this.bed));
    afterEach(async ({ task }) => {
      if (task.result?.state !== "fail") return;
      const pods = await this.pods();
      console.error(pods.map(describePod).join("\n"));
    });
    beforeEach(async () => {
      await until(() => this.deleteDependents());
      await this.bed.api.delete("/api/v1/namespaces/default/events");
      await this.setQueues(operatorQueues());
    });
  }

  /** Starts or restarts ganger, by default with all scheduler names. */
  override start(...args: string[]): Promise<void> {
    return super.start(...(args.length > 0 ? args : [`--scheduler-name=${allNames}`]));
  }

  /** Runs KubeRay with this `--batch-scheduler`. */
  async useKubeRay(mode: string): Promise<void> {
    if (this.kubeRay?.mode === mode) return;
    if (this.kubeRay) await end(this.kubeRay.process, "SIGKILL");
    this.kubeRay = { mode, process: await startKubeRay(this.bed, mode) };
  }

  /** The sorted names of the running pods that start with a prefix, without placeholders. */
  async running(prefix = ""): Promise<string[]> {
    const pods = (await this.pods(prefix)).filter(
      (each) => isRunning(each) && !isPlaceholder(each),
    );
    return pods.map(({ metadata }) => metadata.name).sort();
  }

  untilRunning(prefix: string, count: number): Promise<string[]> {
    return until(async () => {
      const names = await this.running(prefix);
      expect(names).toHaveLength(count);
      return names;
    }, 90_000);
  }

  /** Waits until so many pods with a prefix exist, apart from placeholders. Returns the names. */
  untilCreated(prefix: string, count: number): Promise<string[]> {
    return until(async () => {
      const pods = (await this.pods(prefix)).filter((each) => !isPlaceholder(each));
      expect(pods).toHaveLength(count);
      return pods.map(({ metadata }) => metadata.name).sort();
    });
  }

  async fail(name: string | undefined): Promise<void> {
    await endPod(this.bed, `${name}`);
  }

  /** Cordons the nodes of some pods, and then deletes the pods. */
  async drainNodesOf(...pods: readonly Json[]): Promise<void> {
    const { api } = this.bed;
    for (const { spec } of pods) await this.cordon(spec.nodeName);
    await Promise.all(pods.map(({ metadata }) => api.delete(`${podsPath}/${metadata.name}`)));
  }

  /**
   * Returns once ganger has seen the cordon. Nodes and pods have separate watches, so a pod that is
   * created a few milliseconds later could otherwise still be bound there, as by any scheduler.
   */
  private async cordon(name: string): Promise<void> {
    const labels = { cordoned: name };
    const change = { metadata: { labels }, spec: { unschedulable: true } };
    await this.bed.api.patch(`/api/v1/nodes/${name}`, change);
    // A changed reason is written late, so each attempt has a new pod.
    await until(async () => {
      const probe = merge(this.newProbe(), { spec: { nodeSelector: labels } });
      await create(this.bed, probe);
      await this.untilPending(probe.metadata.name, /^(?!undefined)/);
      const seen = await this.bed.api.get(`${podsPath}/${probe.metadata.name}`);
      await remove(this.bed, probe);
      expect(describePod(seen)).toMatch(/matches, but is cordoned/);
    });
  }

  /** Kubernetes evicts the pod, here without the wait of five minutes. It stays Terminating. */
  async stopKubeletOf({ metadata, spec }: Json): Promise<void> {
    const { api } = this.bed;
    const path = `${podsPath}/${metadata.name}`;
    const tolerations = spec.tolerations?.map((each: Json) => ({ ...each, tolerationSeconds: 0 }));
    await api.patch(path, { ...annotated({ [stoppedKubeletKey]: "true" }), spec: { tolerations } });
    const key = "node.kubernetes.io/unreachable";
    const taints = ["NoSchedule", "NoExecute"].map((effect) => ({ key, effect }));
    await api.patch(`/api/v1/nodes/${spec.nodeName}`, { spec: { taints } });
    await until(async () => expect(isRunning(await api.get(path))).toBe(false));
  }

  /** Deletes a node, and its pods as the pod garbage collector would a minute later. */
  async removeNode(name: string): Promise<void> {
    const { api } = this.bed;
    await api.delete(`/api/v1/nodes/${name}`);
    await api.delete(`${podsPath}?gracePeriodSeconds=0&fieldSelector=spec.nodeName=${name}`);
  }

  /**
   * Returns once ganger has acted on every earlier change to pods: it has then bound a later pod,
   * which requests nothing. A test can then assert that something did not happen.
   */
  async untilSettled(): Promise<void> {
    const probe = this.newProbe();
    await create(this.bed, probe);
    await this.untilBound(probe.metadata.name, 1);
    await remove(this.bed, probe);
  }

  private newProbe(): Json {
    // A ResourceQuota refuses pods without a request.
    const resources = { requests: { cpu: "0" } };
    const spec = { containers: [{ name: "main", image: "any", resources }] };
    return merge(pod(`probe-${this.probes++}`, inQueue("high")), { spec });
  }

  /** Waits for a warning event whose `reason: message` matches. */
  async untilWarned(pattern: RegExp): Promise<void> {
    await until(async () => {
      const { items } = await this.bed.api.get("/api/v1/events?fieldSelector=type=Warning");
      const lines = items.map(({ reason, message }: Json) => `${reason}: ${message}`);
      expect(lines).toContainEqual(expect.stringMatching(pattern));
    });
  }

  /** The garbage collector takes up to 30 seconds to discover a new CRD, so do not wait for it. */
  private async deleteDependents(): Promise<void> {
    for (const path of dependents) {
      const query = "gracePeriodSeconds=0&propagationPolicy=Background";
      expect((await this.bed.api.delete(`${path}?${query}`)).items).toEqual([]);
    }
  }
}
