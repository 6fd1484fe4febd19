import { checkInvariants } from "../../../src/core/model/invariants.js";
import type { Action } from "../../../src/kubernetes/cache/action.js";
import { isWanted } from "../../../src/kubernetes/cache/is-wanted.js";
import type { PodFacts } from "../../../src/kubernetes/objects/pods/read-pod.js";
import { waitingPods } from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import { aConfig } from "../../../src/testing/index.js";
import { disagreements } from "./agreement.js";
import { aGang, aPod, FakeKubernetes } from "./fake-kubernetes.js";

/** A cluster in which anything may happen, and what has to hold all the same. */
export class ChaosRun {
  readonly cluster: FakeKubernetes;
  /** Actions that have not been executed yet. */
  private pending: Action[] = [];
  private made = 0;

  constructor(startGate: "fit" | "quota") {
    this.cluster = new FakeKubernetes(files[0], startGate);
    for (const name of ["n0", "n1", "n2"]) this.putNode(name, "vcore=4000 pods=10");
  }

  putNode(name: string, amounts: string, isSchedulable = true): void {
    const labels = { disk: name === "n0" ? "ssd" : "hdd" };
    this.cluster.addNode(name, amounts, { labels, isSchedulable });
  }

  create(amounts: string, more: Partial<PodFacts>): void {
    this.made += 1;
    const createdAt = this.cluster.now;
    this.cluster.put(aPod(`p${this.made}`, amounts, { queueName: "root.a", createdAt, ...more }));
  }

  /** Changes one of the pods of which that can be true; null: it is deleted. */
  change(
    which: number,
    isMeant: (pod: PodFacts) => boolean,
    facts: Partial<PodFacts> | null,
  ): PodFacts | undefined {
    const pods = this.boundPods().filter(isMeant);
    const pod = pods[which % Math.max(1, pods.length)];
    if (pod === undefined) return undefined;
    if (facts === null) this.cluster.remove(pod.uid);
    else this.cluster.put({ ...pod, ...facts });
    return pod;
  }

  /** Does some of what the scheduler wants, in an order of its own. */
  actPartly(count: number, order: number): void {
    this.pending.push(...this.cluster.react());
    for (let i = 0; i < count && this.pending.length > 0; i += 1) {
      const [action] = this.pending.splice((order * 7 + i) % this.pending.length, 1);
      if (action !== undefined) this.execute(action);
    }
  }

  restart(file: number): void {
    this.pending = [];
    this.cluster.restart();
    this.configure(file);
  }

  configure(file: number): void {
    this.cluster.configure(files[file % files.length] ?? files[0]);
  }

  /** Lets time pass, and checks at each stop that all is well. */
  wait(ms: number): void {
    const { cluster } = this;
    const end = cluster.now + ms;
    this.settle();
    for (let at = cluster.shim.wakeAt; at !== null && at <= end; at = cluster.shim.wakeAt) {
      cluster.now = Math.max(at, cluster.now + 1);
      this.settle();
    }
    cluster.now = Math.max(end, cluster.now);
    this.settle();
  }

  settle(): void {
    for (let round = 0; ; round += 1) {
      if (round > 500) throw new Error("the scheduler never comes to rest");
      this.pending.push(...this.cluster.react());
      if (this.pending.length === 0) break;
      for (const action of this.pending.splice(0)) this.execute(action);
    }
    const [fault] = checkInvariants(this.cluster.shim.state);
    if (fault !== undefined) throw new Error(fault);
    const [difference] = disagreements(this.cluster);
    if (difference !== undefined) throw new Error(difference);
    this.checkSilence();
  }

  /** With enough capacity all pods must run, and nothing may leak once they end. */
  finish(): void {
    const { cluster } = this;
    cluster.configure(files[0]);
    cluster.configure(aConfig("root.a", "root.b"));
    for (const name of ["n0", "n1", "n2", "n3"]) this.putNode(name, "vcore=900000 pods=900");
    for (const pod of this.boundPods()) {
      if (pod.isLeaving) cluster.remove(pod.uid);
      else cluster.put({ ...pod, isGated: false, unsupported: null });
    }
    this.wait(3_600_000);
    const late = this.boundPods().find(({ nodeName }) => nodeName === null);
    if (late !== undefined) throw new Error(`${late.name} waits for ever`);
    for (const pod of [...cluster.pods.values()]) {
      if (!pod.isPlaceholder || pod.hasEnded) cluster.remove(pod.uid);
    }
    this.wait(3_600_000);
    const { pods, applications, dirty } = cluster.book;
    const left = [...this.boundPods(), ...applications.keys(), ...dirty.pods];
    const strangers = [...pods.values()].filter(({ application }) => application !== null);
    const rows = cluster.shim.state.partitions[0]?.applications.rows() ?? [];
    const count = left.length + strangers.length + [...rows].length;
    if (count > 0) throw new Error(`${count} things are left behind`);
  }

  /** Pods of ours that have not ended. */
  private boundPods(): readonly PodFacts[] {
    const all = [...this.cluster.pods.values()];
    return all.filter(({ schedulerName, hasEnded }) => schedulerName === "ganger" && !hasEnded);
  }

  /** The API server can be ahead of the scheduler's cache. */
  private execute(action: Action): void {
    const { pods, book } = this.cluster;
    if (!isWanted(book, action)) return;
    if (action.kind === "createPlaceholder" && !pods.has(action.owner.uid)) return;
    if ("pod" in action) {
      const pod = pods.get(action.pod.uid);
      if (pod === undefined || pod.hasEnded) return;
      if (action.kind === "bind" && pod.nodeName !== null) return;
    }
    this.cluster.execute(action);
    if (action.kind !== "evict" || action.pod.isPlaceholder) return;
    // Its controller creates a replacement.
    const { uid: _, name: __, ...same } = action.pod;
    this.create("", { ...same, nodeName: null, isLeaving: false });
  }

  private checkSilence(): void {
    const { shim, now } = this.cluster;
    const reported = new Set(waitingPods(shim, now).map(({ uid }) => uid));
    const waits = this.boundPods().filter(({ nodeName, isGated, isLeaving }) => {
      return nodeName === null && !isGated && !isLeaving;
    });
    const untold = waits.find(({ uid }) => !reported.has(uid));
    if (untold !== undefined) throw new Error(`nobody says why ${untold.name} waits`);
  }
}

const files = [
  aConfig("root.a max vcore=11500", "root.b max vcore=6000 guaranteed vcore=4000"),
  aConfig("root.a max vcore=4000", "root.b"),
  aConfig("root.b"),
  aConfig("root.a", "root.b"),
] as const;

const any = (): boolean => true;
const isMember = ({ isPlaceholder }: PodFacts): boolean => !isPlaceholder;
const hasNode = ({ nodeName }: PodFacts): boolean => nodeName !== null;
const isWaiting = (pod: PodFacts): boolean => isMember(pod) && !hasNode(pod);

function sizeOf(number: number): string {
  return `vcore=${[500, 1000, 2000][number % 3]} pods=1`;
}

/** All that may happen, by name; two numbers say what exactly. */
export const events: Readonly<Record<string, (run: ChaosRun, a: number, b: number) => void>> = {
  /** More or fewer members than it needs, some unlike the others, one perhaps of no group. */
  gang: (run, a, b) => {
    const gang = aGang(1 + (b % 4), "vcore=1000 pods=1", { style: a % 2 === 0 ? "Hard" : "Soft" });
    for (let i = 0; i < 1 + ((a + b) % 5); i += 1) {
      const isOdd = i === 1;
      const nodeSelector = { disk: isOdd ? "ssd" : "hdd" };
      run.create(sizeOf(isOdd && a % 7 === 0 ? 2 : b), {
        applicationID: `app${a % 5}`,
        taskGroupName: isOdd && a % 11 === 0 ? "typo" : "workers",
        gang,
        constraints: i < 2 && a % 3 === 0 ? { nodeSelector } : null,
      });
    }
  },
  driver: (run, a, b) =>
    run.create(sizeOf(b), {
      applicationID: `app${a % 5}`,
      gang: aGang(1 + (b % 3), sizeOf(b)),
      queueName: "root.b",
    }),
  executor: (run, a, b) =>
    run.create(sizeOf(b), { applicationID: `app${a % 5}`, taskGroupName: "workers" }),
  pod: (run, a, b) => run.create(sizeOf(b), { priority: a % 2 }),
  /** Fills the cluster. */
  crowd: (run, a) => {
    for (let i = 0; i < 8; i += 1) run.create(sizeOf(2), { priority: (a + i) % 3 });
    run.settle();
  },
  /** A pod in a queue with a guarantee, which may or may not preempt. */
  claimant: (run, a, b) =>
    run.create(sizeOf(b), { queueName: "root.b", priority: a % 3, mayPreempt: a % 4 > 0 }),
  daemon: (run, a, b) => {
    const requiredNode = `n${a % 4}`;
    const matchFields = [{ key: "metadata.name", operator: "In", values: [requiredNode] }];
    const required = { nodeSelectorTerms: [{ matchFields }] };
    const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: required };
    const tolerations = b % 5 === 0 ? [] : [{ operator: "Exists" }];
    const constraints = { affinity: { nodeAffinity }, tolerations };
    run.create(sizeOf(b), { applicationID: "agents", requiredNode, constraints, priority: b % 3 });
  },
  stranger: (run, a, b) => run.create(sizeOf(b), { schedulerName: "other", nodeName: `n${a % 3}` }),
  remove: (run, a) => void run.change(a, any, null),
  remake: (run, a, b) => {
    const pod = run.change(a, isMember, null);
    if (pod === undefined) return;
    const { applicationID, taskGroupName, gang, queueName } = pod;
    run.create(sizeOf(b), { applicationID, taskGroupName, gang, queueName });
  },
  end: (run, a) => void run.change(a, hasNode, { hasEnded: true }),
  leave: (run, a) => void run.change(a, any, { isLeaving: true }),
  gate: (run, a) => void run.change(a, isWaiting, { isGated: true }),
  open: (run, a) => void run.change(a, ({ isGated }) => isGated, { isGated: false }),
  refuse: (run, a) => void run.change(a, isWaiting, { unsupported: "No." }),
  relabel: (run, a, b) => void run.change(a, isMember, { applicationID: `app${b % 5}` }),
  resize: (run, a, b) => void run.change(a, hasNode, { resources: aPod("", sizeOf(b)).resources }),
  repeat: (run, a) => void run.change(a, any, {}),
  drain: (run, a) => run.putNode(`n${a % 3}`, "vcore=4000 pods=10", false),
  shrink: (run, a) => run.putNode(`n${a % 3}`, "vcore=1000 pods=3"),
  node: (run, a) => run.putNode(`n${a % 3}`, "vcore=4000 pods=10"),
  nodeGone: (run, a) => run.cluster.removeNode(`n${a % 3}`),
  queues: (run, a) => run.configure(a),
  act: (run, a, b) => run.actPartly(b, a),
  settle: (run) => run.settle(),
  wait: (run, a) => run.wait(a * 1000),
  restart: (run, a) => run.restart(a),
};
