import type { Configure } from "../../../src/core/contract/input.js";
import type { SchedulerConfig } from "../../../src/core/model/config.js";
import type { Resources } from "../../../src/core/model/resources/resources.js";
import type { Action } from "../../../src/kubernetes/cache/action.js";
import type { Change } from "../../../src/kubernetes/cache/change.js";
import type { ClusterBook } from "../../../src/kubernetes/cache/cluster-book.js";
import type { Gang } from "../../../src/kubernetes/objects/declarations/gang.js";
import { placeholderPod } from "../../../src/kubernetes/objects/pods/placeholder-pod.js";
import { type PodFacts, readPod } from "../../../src/kubernetes/objects/pods/read-pod.js";
import { cordoned, type NodeFacts } from "../../../src/kubernetes/objects/read-node.js";
import { Shim } from "../../../src/kubernetes/reconcile/shim.js";
import { resources } from "../../../src/testing/builders.js";

/** A pod as it is made: its name, what it needs, and what else matters. */
export function aPod(name: string, amounts: string, more: Partial<PodFacts> = {}): PodFacts {
  return {
    uid: `uid-${name}`,
    priorityClassName: null,
    mayPreempt: true,
    isOriginator: false,
    requiredNode: null,
    namespace: "default",
    name,
    nodeName: null,
    hasEnded: false,
    isLeaving: false,
    isGated: false,
    schedulerName: "ganger",
    resources: resources(amounts),
    priority: 0,
    createdAt: 0,
    applicationID: name,
    queueName: "root.a",
    ugi: { user: "nobody" },
    taskGroupName: null,
    gang: null,
    podGroup: null,
    isPlaceholder: false,
    labels: {},
    constraints: null,
    unsupported: null,
    warnings: [],
    ...more,
  };
}

/** A gang of one task group, `workers`. */
export function aGang(minMember: number, amounts: string, more: Partial<Gang> = {}): Gang {
  const minResource: Resources = resources(amounts);
  const group = { name: "workers", minMember, minResource, constraints: null };
  return {
    taskGroups: [{ ...group, labels: {}, annotations: {} }],
    style: "Soft",
    timeoutMs: 0,
    ...more,
  };
}

/** The members of a gang that are all there from the start. */
export function gangPods(id: string, count: number, amounts: string): readonly PodFacts[] {
  const gang = aGang(count, amounts);
  return Array.from({ length: count }, (_, i) =>
    aPod(`${id}-${i}`, amounts, { applicationID: id, taskGroupName: "workers", gang }),
  );
}

/** An in-memory API server of parsed objects, with a shim that schedules it. */
export class FakeKubernetes {
  readonly pods = new Map<string, PodFacts>();
  readonly nodes = new Map<string, NodeFacts>();
  now = 0;
  /** What was done, in order, in words. */
  readonly log: string[] = [];
  shim: Shim;
  /** Changes that the shim has not received yet. */
  private news: Change[] = [];

  constructor(
    private readonly config: SchedulerConfig,
    private readonly startGate: "fit" | "quota" = "fit",
  ) {
    this.shim = this.newShim();
  }

  get book(): ClusterBook {
    return this.shim.book;
  }

  addNode(name: string, amounts: string, more: Partial<NodeFacts> = {}): void {
    const { isSchedulable = true } = more;
    const taints = isSchedulable ? [] : [cordoned];
    const base = { name, allocatable: resources(amounts), isSchedulable, taints };
    this.putNode({ ...base, labels: {}, ...more });
  }

  putNode(node: NodeFacts): void {
    this.nodes.set(node.name, node);
    this.news.push({ kind: "node", node });
  }

  removeNode(name: string): void {
    this.nodes.delete(name);
    this.news.push({ kind: "nodeGone", name });
  }

  put(...pods: readonly PodFacts[]): void {
    for (const pod of pods) {
      this.pods.set(pod.uid, pod);
      this.news.push({ kind: "pod", pod });
    }
  }

  configure(config: SchedulerConfig): void {
    this.configureBy({ kind: "configure", config });
  }

  /** The file of queues is another one, good or bad; null: it is gone. */
  configureBy(request: Configure | null): void {
    this.news.push({ kind: "queues", request });
  }

  /** Queues any other change. */
  tell(...changes: readonly Change[]): void {
    this.news.push(...changes);
  }

  /** Changes a pod that is there. */
  change(name: string, facts: Partial<PodFacts>): void {
    const pod = this.pods.get(`uid-${name}`);
    if (pod !== undefined) this.put({ ...pod, ...facts });
  }

  remove(uid: string): void {
    if (this.pods.delete(uid)) this.news.push({ kind: "podGone", uid });
  }

  /** Lets the shim react until nothing is left to do. */
  settle(): void {
    for (let actions = this.react(); actions.length > 0; actions = this.react()) {
      for (const action of actions) this.execute(action);
    }
  }

  /** Takes time, and lets the shim react whenever it wants to. */
  wait(ms: number): void {
    const end = this.now + ms;
    this.settle();
    for (let at = this.shim.wakeAt; at !== null && at <= end; at = this.shim.wakeAt) {
      this.now = Math.max(at, this.now);
      this.settle();
    }
    this.now = end;
    this.settle();
  }

  /** Returns the shim's actions without executing them. */
  react(): readonly Action[] {
    return this.shim.react(this.news.splice(0), this.now);
  }

  /** Another shim begins with nothing but what the API server has. */
  restart(): void {
    this.shim = this.newShim();
    this.news = [
      ...[...this.nodes.values()].map((node): Change => ({ kind: "node", node })),
      ...[...this.pods.values()].map((pod): Change => ({ kind: "pod", pod })),
    ];
  }

  execute(action: Action): void {
    switch (action.kind) {
      case "bind": {
        const pod = this.pods.get(action.pod.uid);
        if (pod === undefined) return;
        if (pod.nodeName !== null) throw new Error(`${pod.name} is bound already`);
        this.log.push(`${pod.name} to ${action.nodeName}`);
        return this.put({ ...pod, nodeName: action.nodeName });
      }
      case "createPlaceholder": {
        const { owner, gang, seat, nodeName } = action;
        const group = gang.taskGroups.find(({ name }) => name === seat.taskGroupName);
        const name = seat.name;
        if (this.pods.has(`uid-${name}`) || group === undefined) return;
        this.log.push(nodeName === null ? `made ${name}` : `made ${name} on ${nodeName}`);
        const made = placeholderPod(owner, gang, group, name, nodeName);
        return this.put({ ...readPod(made), uid: `uid-${name}`, createdAt: this.now });
      }
      case "delete":
        this.log.push(`deleted ${action.pod.name}`);
        return this.remove(action.pod.uid);
      case "evict":
        this.log.push(`evicted ${action.pod.name}: ${action.reason}`);
        return this.remove(action.pod.uid);
      case "fail":
        this.log.push(`failed ${action.pod.name}: ${action.reason}`);
        return this.put({ ...action.pod, hasEnded: true });
      case "warn":
        this.log.push(`warned ${action.about.name}: ${action.message}`);
        return;
      case "report":
        this.log.push(action.reason);
    }
  }

  private newShim(): Shim {
    const settings = { schedulerName: "ganger", gatherMs: 2000, startGate: this.startGate };
    return new Shim(settings, this.config);
  }
}
