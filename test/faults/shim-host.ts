import { createState } from "../../src/index.js";
import { restore, snapshot } from "../../src/protocol/index.js";
import { Cluster, nodesOf, range, stopMs } from "../batch/support/cluster.js";
import {
  bystander,
  clusterSize,
  type Host,
  type Life,
  limitOf,
  listOthers,
  members,
  membersOf,
  nodesFor,
  Processes,
  quorumOf,
  runTimeOf,
  type Setup,
  second,
  teamOf,
} from "./life.js";

/** How long a binding takes, and how long the job's controller takes to create a member. */
const [bindMs, createMs] = [2 * second, 10 * second];
const size = { gpu: 8 };

/** A shim that follows the guide on embedding. */
class ManualShim extends Cluster implements Life {
  steps = new Set<number>();
  wasEvicted = false;
  wasOverfilled = false;
  /** The shim's own records of its asks and allocations, by key. */
  private pods = new Map();
  private nodes: Set<string>;
  private processes: Processes;
  private succeeded = new Set<number>();
  /** The ranks that the job's controller has begun to create. */
  private created = new Set<number>();
  private serial = 0;
  private round = 0;
  private hasPlaceholders: boolean;

  constructor(private setup: Setup) {
    const { gang, profile } = setup;
    super(nodesOf(clusterSize(setup), 8), { a: {}, b: {}, c: {} }, { profile });
    this.nodes = new Set(this.partition.nodes.keys());
    this.processes = new Processes(setup, this);
    this.hasPlaceholders = gang.includes("placeholder");
    this.observe = ([, { requests }], { response }) => {
      if (JSON.stringify([requests, response.effects]).includes('"train"'))
        this.steps.add(this.now);
      const isFailure = ({ applicationID, state }) =>
        applicationID === "train" && /Killed|Failing/.test(state);
      if (this.podsOf("train").length > 0 && response.updatedApplications.some(isFailure))
        this.resubmit();
    };
    const requestsOf = (applicationID) => [
      this.applicationOf(applicationID),
      ...range(membersOf(applicationID)).map(() => this.newAsk({ applicationID })),
    ];
    const { before, after } = listOthers(setup);
    this.send(before.flatMap(requestsOf));
    this.submit();
    this.send(after.flatMap(requestsOf));
  }

  get hasFinished() {
    return this.succeeded.size >= quorumOf(this.setup.gang);
  }

  listFaults() {
    const own = this.podsOf("train");
    return {
      crash: this.processes.keys.map((key) => () => this.processes.end(key)),
      "failed binding": own
        .filter((pod) => pod.binding && !pod.released)
        .map((pod) => () => this.failBinding(pod)),
      "withdrawn ask": own.filter((pod) => !pod.nodeID).map((pod) => () => this.withdraw(pod)),
      "deleted placeholder": own
        .filter((pod) => pod.placeholder && pod.nodeID && !pod.released)
        .map((pod) => () => this.deletePlaceholder(pod)),
      "recreated members": this.processes.keys.length === members ? [() => this.recreate()] : [],
      "lost node": own.filter((pod) => pod.nodeID).map((pod) => () => this.lose(pod.nodeID)),
      "restart with a store": [() => this.restoreSnapshot()],
      "restart without a store": [() => this.recover()],
    };
  }

  freeNode() {
    this.endOther(this.podsOf("other0")[0]);
  }

  placed({ allocationKey, nodeID }) {
    const pod = this.pods.get(allocationKey);
    if (pod.nodeID) return [];
    this.wasOverfilled ||= [...this.pods.values()].some((other) => other.nodeID === nodeID);
    const binding = {};
    Object.assign(pod, { nodeID, placedAt: this.now, binding });
    if (pod.applicationID !== "train")
      this.later(runTimeOf(pod.applicationID), () => this.endOther(pod));
    else this.later(bindMs, () => pod.binding === binding && this.start(pod));
    return [];
  }

  released({ allocationKey, terminationType, preemption }) {
    const pod = this.pods.get(allocationKey);
    if (pod === undefined) return [];
    const wasReleased = pod.released !== undefined;
    pod.released ??= terminationType;
    this.wasEvicted ||= preemption !== undefined;
    this.processes.vanish(allocationKey);
    if (terminationType === "STOPPED_BY_RM" || !pod.nodeID) this.forget(pod);
    else if (!wasReleased) this.later(stopMs, () => this.release(pod, { terminationType }));
    return [];
  }

  private submit() {
    const { gang } = this.setup;
    const asks = range(gang === "driver" ? 1 : nodesFor(gang)).map((rank) =>
      this.newAsk({ rank, placeholder: this.hasPlaceholders }),
    );
    this.send([this.applicationOf("train"), ...asks]);
  }

  /** A Hard gang has failed at its placeholder timeout. */
  private resubmit() {
    this.round++;
    this.created.clear();
    for (const { allocationKey } of this.podsOf("train")) {
      this.pods.delete(allocationKey);
      this.processes.vanish(allocationKey);
    }
    this.later(stopMs, () => this.send([{ kind: "removeApplication", applicationID: "train" }]));
    this.later(createMs, () => this.submit());
  }

  private applicationOf(applicationID) {
    const common = {
      kind: "addApplication",
      applicationID,
      queueName: `root.${teamOf(applicationID)}`,
      ugi: { user: "ada" },
      runTimeLimitMs: limitOf(applicationID, this.setup),
    };
    if (applicationID === "next")
      return {
        ...common,
        gang: { taskGroups: [{ name: "worker", minMember: bystander.members }] },
      };
    if (applicationID !== "train") return common;
    if (!this.hasPlaceholders) return { ...common, gang: this.declaration };
    const placeholderAsk = { gpu: 8 * nodesFor(this.setup.gang) };
    return { ...common, placeholderAsk, gangSchedulingStyle: "Hard" };
  }

  private get declaration() {
    const { gang } = this.setup;
    const minMember = Math.max(0, quorumOf(gang) - this.succeeded.size);
    if (gang !== "driver") return { taskGroups: [{ name: "worker", minMember }] };
    const driver = { name: "driver", minMember: Number(!this.succeeded.has(0)) };
    const taskGroups = [driver, { name: "worker", minMember: 0 }];
    return { taskGroups, minResources: { gpu: 8 * members }, disruption: "member" };
  }

  private podsOf(id) {
    return [...this.pods.values()].filter(({ applicationID }) => applicationID === id);
  }

  private newAsk(fields) {
    const pod = { applicationID: "train", allocationKey: `k${this.serial++}`, ...fields };
    this.pods.set(pod.allocationKey, pod);
    return this.requestOf(pod);
  }

  private requestOf({ applicationID, allocationKey, placeholder, rank, nodeID, placedAt }) {
    const originator = this.setup.gang === "driver" && rank === 0;
    const taskGroupName = originator ? "driver" : "worker";
    const member = {
      applicationID,
      allocationKey,
      ...(rank !== undefined && { placeholder, originator, taskGroupName }),
      ...(applicationID === "next" && { taskGroupName }),
    };
    if (!nodeID) return { kind: "ask", ...member, resourceAsk: size };
    return { kind: "allocation", ...member, nodeID, placedAt, resourcePerAlloc: size };
  }

  private askLater(delayMs, rank, placeholder = false) {
    const { round } = this;
    this.later(delayMs, () => {
      if (!this.hasFinished && round === this.round)
        this.send([this.newAsk({ rank, placeholder })]);
    });
  }

  private start(pod) {
    pod.binding = undefined;
    if (pod.released) return;
    this.steps.add(this.now);
    if (!pod.placeholder) {
      this.created.add(pod.rank);
      this.processes.start(pod.allocationKey, (succeeded) => {
        if (succeeded) this.succeeded.add(pod.rank);
        this.release(pod, { succeeded, replacementExpected: !succeeded });
        for (const other of this.hasFinished ? this.podsOf("train") : [])
          if (!other.nodeID) this.withdraw(other);
      });
    }
    if (!this.hasPlaceholders && this.setup.gang !== "driver") return;
    for (const rank of range(members)) {
      if (!this.created.has(rank)) this.askLater((rank + 1) * createMs, rank);
      this.created.add(rank);
    }
  }

  /** Deletes the record of a pod, and asks again unless the pod has served its purpose. */
  private forget(pod) {
    if (!this.pods.delete(pod.allocationKey)) return false;
    pod.binding = undefined;
    const hasServed = pod.placeholder
      ? ["TIMEOUT", "PLACEHOLDER_REPLACED"].includes(pod.released)
      : this.succeeded.has(pod.rank);
    if (!hasServed) this.askLater(createMs, pod.rank, pod.placeholder);
    return true;
  }

  private release(pod, fields) {
    if (this.forget(pod)) this.send([releaseOf(pod, fields)]);
  }

  private endOther({ applicationID }) {
    const pods = this.podsOf(applicationID);
    for (const { allocationKey } of pods) this.pods.delete(allocationKey);
    if (pods.length > 0) this.send([{ kind: "removeApplication", applicationID }]);
  }

  private failBinding(pod) {
    Object.assign(pod, { nodeID: undefined, binding: undefined });
    this.send([releaseOf(pod, { terminationType: "SCHEDULING_FAILED_ON_RM" })]);
  }

  private withdraw(pod) {
    this.release(pod, { kind: "releaseAsk" });
  }

  /** The shim does not create it again. */
  private deletePlaceholder(pod) {
    this.pods.delete(pod.allocationKey);
    pod.binding = undefined;
    this.send([releaseOf(pod, { replacementExpected: true })]);
  }

  /** An operator stops all members, of which none has failed, and creates them again. */
  private recreate() {
    const pods = this.processes.keys.map((key) => this.pods.get(key));
    this.send(pods.map((pod) => ({ ...this.requestOf(pod), stopsAt: this.now + stopMs })));
    for (const pod of pods) {
      this.processes.vanish(pod.allocationKey);
      this.later(stopMs, () => this.release(pod, { replacementExpected: true }));
    }
  }

  private lose(nodeID) {
    this.nodes.delete(nodeID);
    const lost = this.podsOf("train").filter((pod) => pod.nodeID === nodeID && !pod.placeholder);
    this.send([
      ...lost.map((pod) => releaseOf(pod, { replacementExpected: true })),
      { kind: "node", action: "DECOMMISSION", nodeID },
    ]);
  }

  private restoreSnapshot() {
    this.state = restore([...snapshot(this.state)]).state;
    this.send([]);
  }

  /** The guide's recipe for a recovery without a store. */
  private recover() {
    this.state = createState({ config: this.config, profile: this.setup.profile });
    if (this.hasFinished)
      for (const pod of this.podsOf("train")) this.pods.delete(pod.allocationKey);
    const pods = [...this.pods.values()];
    const isReplaced = (pod) => pod.released === "PLACEHOLDER_REPLACED";
    const placed = pods.filter((pod) => pod.nodeID).sort((a, b) => isReplaced(b) - isReplaced(a));
    const started = new Set(placed.map((pod) => pod.applicationID));
    const asksOf = (hasStarted) =>
      pods
        .filter((pod) => !pod.nodeID && started.has(pod.applicationID) === hasStarted)
        .map((pod) => this.requestOf(pod));
    this.send([
      ...[...this.nodes].map((nodeID) => ({
        kind: "node",
        action: "CREATE",
        nodeID,
        schedulableResource: size,
      })),
      ...[...new Set(pods.map((pod) => pod.applicationID))].map((id) => ({
        ...this.applicationOf(id),
        ...(started.has(id) && { tags: { "application.create.force": "true" } }),
      })),
      ...placed.map((pod) => ({
        ...this.requestOf(pod),
        ...(pod.released && !isReplaced(pod) && { stopsAt: this.now + stopMs }),
      })),
      ...this.holdForExecutors(),
      ...asksOf(true),
    ]);
    this.send(asksOf(false));
  }

  private holdForExecutors() {
    const missing = members - this.succeeded.size - this.podsOf("train").length;
    if (this.setup.gang !== "driver" || missing === 0) return [];
    const hold = { resources: { gpu: 8 * missing }, durationMs: 900 * second };
    return [{ kind: "updateGang", applicationID: "train", gang: this.declaration, hold }];
  }
}

function releaseOf({ applicationID, allocationKey }, fields) {
  return {
    kind: "releaseAllocation",
    applicationID,
    allocationKey,
    terminationType: "STOPPED_BY_RM",
    ...fields,
  };
}

export const onShim: Host = (setup, run) => run(new ManualShim(setup));
