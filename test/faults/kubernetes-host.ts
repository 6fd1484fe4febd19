import { guideJob } from "../kubernetes/support/guide-job.js";
import { exits, runs } from "../kubernetes/support/kubelet-statuses.js";
import {
  ApiError,
  type Job,
  SimulatedCluster,
  tenantQueues,
} from "../kubernetes/support/simulated-cluster.js";
import {
  clusterSize,
  type Gang,
  type Host,
  type Life,
  limitOf,
  listOthers,
  members,
  membersOf,
  minute,
  peerTimeoutMs,
  runTimeOf,
  type Setup,
  second,
  teamOf,
  workMs,
} from "./life.js";

const declarations: Record<Gang, Partial<Job>> = {
  declared: { annotations: { "ganger/disruption": "gang" } },
  elastic: { minMember: members - 1, quorum: members - 1 },
  placeholders: { hasDriver: true },
  "spare placeholder": { hasDriver: true, minMember: members + 1 },
  driver: { hasDriver: true, minMember: 1, statesTotal: true },
  eight: { ...guideJob, members: 8 },
};

const pulls = { phase: "Pending" };

/** The Kubernetes scheduler on an API server in memory, on which each write takes a second. */
class KubernetesLife implements Life {
  steps = new Set<number>();
  wasEvicted = false;
  wasOverfilled = false;
  private job: Job;
  /** Rejects a binding or the creation of a placeholder pod that is under way. */
  private readonly rejections = new Set<() => void>();

  constructor(
    private readonly cluster: SimulatedCluster,
    readonly pullMs: number,
  ) {}

  get state() {
    return this.cluster.shim.state;
  }

  get hasFinished() {
    return this.job.outcome === "succeeded";
  }

  wait(ms) {
    return this.cluster.wait(ms);
  }

  async submit(setup: Setup) {
    const { gang, isCoupled, hasBystander } = setup;
    const { cluster } = this;
    const limited = (name) =>
      hasBystander ? { "ganger/run-time-limit-seconds": `${limitOf(name, setup) / second}` } : {};
    const submitOther = (name) =>
      cluster.submit(teamOf(name), name, {
        members: membersOf(name),
        runMs: runTimeOf(name),
        annotations: limited(name),
      });
    const { before, after } = listOthers(setup);
    for (const name of before) submitOther(name);
    await this.wait(10 * second);
    cluster.admit = (write, namespace) => namespace === "a" && this.delay(write);
    cluster.kubelet = (pod) =>
      this.job.pods.has(pod) && Date.now() < Date.parse(pod.status.startTime) + this.pullMs
        ? pulls
        : runs;
    this.job = cluster.submit("a", "train", {
      members,
      runMs: workMs,
      ...declarations[gang],
      annotations: { ...declarations[gang].annotations, ...limited("train") },
      ...(isCoupled && { peerTimeoutMs }),
    });
    while (this.rejections.size === 0) await this.wait(100);
    for (const name of after) submitOther(name);
    const startedAt = Date.now();
    this.steps.add(0);
    cluster.onChange = ({ metadata, status }) => {
      const nodes = this.boundPods.map(({ spec }) => spec.nodeName);
      this.wasOverfilled ||= new Set(nodes).size < nodes.length;
      if (metadata.namespace !== "a") return;
      this.steps.add(Math.ceil((Date.now() - startedAt) / 500) * 500);
      this.wasEvicted ||=
        status?.conditions?.some(({ type }) => type === "DisruptionTarget") ?? false;
    };
  }

  listFaults() {
    const { cluster } = this;
    const pods = [...this.job.pods];
    const bound = this.boundPods.filter(({ metadata }) => metadata.namespace === "a");
    return {
      crash: pods
        .filter(({ status }) => status.phase === "Running")
        .map((pod) => () => cluster.report(pod, exits(1, "Error"))),
      "failed binding": [...this.rejections],
      "withdrawn ask": pods
        .filter(({ spec }) => !spec.nodeName)
        .map((pod) => () => cluster.deletePod(pod)),
      "deleted placeholder": bound
        .filter((pod) => !pods.includes(pod))
        .map((pod) => () => cluster.deletePod(pod, 0)),
      // As the operator of a LeaderWorkerSet does. No pod fails first.
      "recreated members": this.job.work ? [() => pods.map((pod) => cluster.deletePod(pod))] : [],
      "lost node": bound.map((pod) => () => cluster.removeNode(pod.spec.nodeName)),
      // Only the guide's Job waits for the pod of such a node.
      "silent node": (this.job.isIndexed ? bound : []).map(
        (pod) => () => this.reboot(pod.spec.nodeName),
      ),
      "restart without a store": [() => cluster.changeLeader()],
    };
  }

  freeNode() {
    this.cluster.end(this.cluster.jobs[0], "succeeded");
  }

  /** Takes 20 minutes. As the manual advises, the grace period and its cap are longer. */
  private reboot(node: string) {
    const { cluster, job } = this;
    cluster.setQueues(tenantQueues.replace("10m", "30m"));
    job.annotations["ganger/grace-period-seconds"] = "1800";
    for (const pod of job.pods) {
      Object.assign(pod.metadata.annotations, job.annotations);
      cluster.put(pod);
    }
    cluster.silenceNode(node, 20 * minute);
  }

  private get boundPods() {
    return this.cluster.pods.filter(
      ({ spec, status }) => spec.nodeName && !["Succeeded", "Failed"].includes(status.phase),
    );
  }

  private delay(write) {
    return new Promise((resolve, reject) => {
      const fail = () => reject(new ApiError(500, "etcd has timed out"));
      if (write !== "eviction") this.rejections.add(fail);
      setTimeout(() => resolve(this.rejections.delete(fail)), second);
    });
  }
}

export const onKubernetes =
  (pullMs: number): Host =>
  (setup, run) =>
    SimulatedCluster.run(clusterSize(setup), async (cluster) => {
      const life = new KubernetesLife(cluster, pullMs);
      await life.submit(setup);
      return run(life);
    });
