// The cost of a job on a full cluster with a backlog, under the profile `batch`, in virtual time.
import { advance, createState, dist, ofBuild } from "../built.mjs";
import { EventHeap } from "../event-heap.mjs";
import { cpuMsSince, isOverBudget, mainThreadMs, startBudget, stoppedAfter } from "../measure.mjs";
import { extraNodeOf, irregularities } from "./irregularities.mjs";
import {
  domainsOf,
  gpusPerNode,
  jobsOf,
  load,
  modelOf,
  modes,
  queueFileOf,
  taintsOf,
  workerOf,
} from "./workload.mjs";

const { decodeConfig } = await ofBuild(dist, "protocol/config/index.js");
const { constraintsHost, podsInTags, podTags } = await ofBuild(dist, "constraints/index.js");
const { bookChanges } = await ofBuild(dist, "constraints/book.js");

const terminationMs = 30_000;
const returnWithinMs = 1_200_000;
/** The last team to return has its guarantee two minutes later. */
const reclaimsEndAt = returnWithinMs + 120_000;
const preemptionPolicy = { allowPreemptSelf: true, allowPreemptOther: true };
const launcher = {
  taskGroupName: "launcher",
  resourceAsk: { vcore: 2000, memory: 2 ** 33 },
  tags: {},
};
const names = { gpu: "gpu", block: "block", rack: "rack" };

/** Fills the cluster, which is not timed, and runs until `jobsPerNode` jobs per node have ended. */
export function fullCluster({ mode, nodes, jobsPerNode, seed, maxAttempts, maxSteps, ...rest }) {
  const features = { ...modes[mode], ...rest };
  // Warms up the compiler, which would otherwise weigh most on the small cluster.
  new Cluster(200, features, seed).run(600);
  const cluster = new Cluster(nodes, features, seed);
  cluster.budget = { ...(maxAttempts && { maxAttempts }), ...(maxSteps && { maxSteps }) };
  const wanted = jobsPerNode * nodes;
  startBudget();
  const phases = features.returningTeams
    ? [
        ...runPhase(cluster, "during reclaims", wanted, reclaimsEndAt),
        ...runPhase(cluster, "after reclaims", wanted),
      ]
    : [];
  cluster.run(wanted);
  const { finished, evictedGpus, reclaimedGpus, cpuMs, slowestMs, usedGpuMs, now } = cluster;
  const figures = [
    { name: "CPU per job", value: cpuMs / finished, unit: "ms" },
    ...phases,
    { name: "slowest call", value: slowestMs, unit: "ms" },
    { name: "slowest call, main thread", value: cluster.slowestMainMs, unit: "ms" },
    { name: "GPUs in use", value: (100 * usedGpuMs) / (now * nodes * gpusPerNode), unit: "%" },
    { name: "GPUs evicted", value: evictedGpus, unit: "" },
    { name: "GPUs evicted per GPU reclaimed", value: evictedGpus / reclaimedGpus, unit: "" },
    { name: "peak memory", value: process.resourceUsage().maxRSS / 1024, unit: "MiB" },
    ...(features.irregular?.includes("cpu-pool") ? eventCosts(cluster) : []),
  ];
  const stopped = finished < wanted ? stoppedAfter(finished, wanted, "jobs") : undefined;
  return figures.map((figure) => ({ ...figure, stopped }));
}

/**
 * The main thread's time for events that start no job. The largest workers need every core of a GPU
 * node, so a pod that takes one there has more reservations planned again.
 */
function eventCosts(cluster) {
  const memory = 2 ** 27;
  const onNodes = (prefix, size) => (i) => cluster.runForeignPod(`${prefix}${i % 10}`, size);
  const pairs = {
    "call without requests": () => cluster.callTwice(),
    "foreign pod event, node without GPUs": onNodes("cpu", { vcore: 100, memory }),
    "foreign pod event, spare memory": onNodes("n", { memory }),
    "foreign pod event, needed cores": onNodes("n", { vcore: 100, memory }),
  };
  return Object.entries(pairs).map(([name, runPair]) => {
    const { mainMs } = cluster;
    startBudget();
    for (let i = 0; i < 20; i++) runPair(i);
    return { name, value: (cluster.mainMs - mainMs) / 40, unit: "ms" };
  });
}

/** The share of a core is CPU time divided by simulated time: above 100 %, a scheduler falls behind. */
function runPhase(cluster, name, jobCount, until) {
  const { cpuMs, mainMs, finished, now } = cluster;
  cluster.run(jobCount, until);
  const spentMs = cluster.cpuMs - cpuMs;
  const jobs = cluster.finished - finished;
  return [
    { name: `${name}: CPU per job`, value: spentMs / jobs, unit: "ms" },
    { name: `${name}: main thread per job`, value: (cluster.mainMs - mainMs) / jobs, unit: "ms" },
    { name: `${name}: share of a core`, value: (100 * spentMs) / (cluster.now - now), unit: "%" },
  ];
}

/** A core with a shim that submits a job whenever one ends, and resubmits evicted jobs. */
export class Cluster {
  now = 0;
  finished = 0;
  evictedGpus = 0;
  /** Those of the jobs that started after evicting others. */
  reclaimedGpus = 0;
  cpuMs = 0;
  mainMs = 0;
  slowestMs = 0;
  slowestMainMs = 0;
  usedGpuMs = 0;
  #usedGpus = 0;
  #demandedGpus = 0;
  #wakeAt = Number.POSITIVE_INFINITY;
  #jobs = new Map();
  #events = new EventHeap();
  /** By idle queue, the requests that it sends when it returns. */
  #withheld = new Map();
  #wantedGpus;
  #arrivals;
  #host;
  #state;

  constructor(nodeCount, features, seed) {
    const { config } = decodeConfig(queueFileOf(nodeCount, features, names));
    this.#state = createState({ config, profile: "batch" });
    this.#host = features.selectors ? constraintsHost(bookOf(nodeCount, features)) : {};
    this.#wantedGpus = (features.load ?? load) * nodeCount * gpusPerNode;
    this.#arrivals = jobsOf(nodeCount, features, seed);
    if (features.returningTeams) this.#planReturns(config.partitions[0].root.queues);
    this.#send(Array.from({ length: nodeCount }, (_, i) => nodeAt(i)));
    for (const name of features.irregular ?? []) this.#send(irregularities[name](nodeCount));
    this.#send(this.#submissions());
    this.cpuMs = 0;
    this.slowestMs = 0;
    this.slowestMainMs = 0;
  }

  run(jobCount, until = Number.POSITIVE_INFINITY) {
    while (this.finished < jobCount && this.now < until && !isOverBudget()) {
      const isTimer = this.#wakeAt < this.#events.nextAt;
      const next = Math.max(this.now, isTimer ? this.#wakeAt : this.#events.nextAt);
      if (next === Number.POSITIVE_INFINITY) throw new Error("no job runs, and none will start");
      this.usedGpuMs += this.#usedGpus * (next - this.now);
      this.now = next;
      if (isTimer) this.#send([]);
      else this.#events.pop().act();
    }
  }

  /** A small pod of another scheduler starts in one call, and ends in the next. */
  runForeignPod(nodeID, resourcePerAlloc) {
    const pod = { applicationID: "", allocationKey: "foreign" };
    const allocationTags = { foreign: "default" };
    this.#send([{ kind: "allocation", ...pod, nodeID, resourcePerAlloc, allocationTags }]);
    this.#send([{ kind: "releaseAllocation", ...pod, terminationType: "STOPPED_BY_RM" }]);
  }

  callTwice() {
    this.#send([]);
    this.#send([]);
  }

  /** With a backlog in every queue from the start, each has its guarantee and none preempts. */
  #planReturns(queues) {
    const idle = queues.filter((_, i) => i % 4 === 3).map(({ name }) => `root.${name}`);
    for (const [i, queue] of idle.entries()) {
      const requests = [];
      this.#withheld.set(queue, requests);
      const act = () => {
        this.#withheld.delete(queue);
        this.#send(requests);
      };
      this.#events.push({ at: Math.ceil(((i + 1) / idle.length) * returnWithinMs), act });
    }
  }

  #send(first) {
    for (let requests = first, more = true; more; requests = []) {
      const mainBefore = mainThreadMs();
      const before = process.cpuUsage();
      const input = { requests, ...this.budget };
      const { state, response } = advance(this.#state, input, this.now, this.#host);
      const ms = cpuMsSince(before);
      this.cpuMs += ms;
      this.slowestMs = Math.max(this.slowestMs, ms);
      const mainMs = mainThreadMs() - mainBefore;
      this.mainMs += mainMs;
      this.slowestMainMs = Math.max(this.slowestMainMs, mainMs);
      this.#state = state;
      this.#wakeAt = response.wakeAt ?? Number.POSITIVE_INFINITY;
      for (const effect of response.effects) this.#receive(effect);
      // The initial fill always completes.
      more = response.more && (this.now === 0 || !isOverBudget());
    }
  }

  #receive(effect) {
    if (effect.kind.startsWith("rejected")) throw new Error(JSON.stringify(effect));
    if (effect.kind === "newAllocation") this.#start(this.#jobs.get(effect.applicationID));
    for (const { applicationID, terminationType, preemption } of effect.releases ?? []) {
      if (terminationType !== "PREEMPTED_BY_SCHEDULER") continue;
      this.#evict(this.#jobs.get(applicationID));
      if (preemption?.ask) this.#jobs.get(preemption.ask.applicationID).hasPreempted = true;
    }
  }

  #submissions() {
    const requests = [];
    while (this.#demandedGpus < this.#wantedGpus) {
      const job = { ...this.#arrivals.next().value, attempt: 0, isRunning: false };
      this.#jobs.set(job.id, job);
      this.#demandedGpus += job.members * job.gpus;
      (this.#withheld.get(job.queue) ?? requests).push(applicationOf(job), ...asksOf(job));
    }
    return requests;
  }

  #start(job) {
    if (job === undefined || job.isRunning) return;
    if (job.hasPreempted) this.reclaimedGpus += job.members * job.gpus;
    job.hasPreempted = false;
    job.isRunning = true;
    this.#usedGpus += job.members * job.gpus;
    const { attempt } = job;
    this.#events.push({ at: this.now + job.runMs, act: () => this.#finish(job, attempt) });
  }

  #finish(job, attempt) {
    if (!job.isRunning || job.attempt !== attempt) return;
    this.finished += 1;
    this.#usedGpus -= job.members * job.gpus;
    this.#demandedGpus -= job.members * job.gpus;
    this.#jobs.delete(job.id);
    const releases = releasesOf(job, { terminationType: "STOPPED_BY_RM", succeeded: true });
    this.#send([...releases, ...this.#submissions()]);
  }

  #evict(job) {
    if (!job.isRunning) return;
    job.isRunning = false;
    this.evictedGpus += job.members * job.gpus;
    this.#usedGpus -= job.members * job.gpus;
    const resubmit = () => {
      const confirmations = releasesOf(job, { terminationType: "PREEMPTED_BY_SCHEDULER" });
      job.attempt += 1;
      this.#send([...confirmations, ...asksOf(job)]);
    };
    this.#events.push({ at: this.now + terminationMs, act: resubmit });
  }
}

function bookOf(nodeCount, { podSpecs }) {
  if (!podSpecs) return podsInTags();
  const machines = new Map();
  for (let i = 0; i < nodeCount; i++) {
    const labels = { model: modelOf(i), "kubernetes.io/hostname": `n${i}` };
    machines.set(`n${i}`, { labels, taints: taintsOf(i) });
  }
  // As on Kubernetes, a log of changes keeps a call from reading every node. Here it stays empty.
  const log = [];
  return {
    ...podsInTags(),
    nodeOf: (id) => machines.get(id) ?? extraNodeOf(id),
    [bookChanges]: { log: () => log, covers: () => true },
  };
}

function nodeAt(i) {
  return {
    kind: "node",
    action: "CREATE",
    nodeID: `n${i}`,
    schedulableResource: { gpu: gpusPerNode, vcore: 96_000, memory: 2 ** 40 },
    attributes: { ...domainsOf(i), model: modelOf(i) },
  };
}

function applicationOf({ id, queue, user, members, topology, limitMs, hasLauncher }) {
  const taskGroups = [{ name: "workers", minMember: members }];
  if (hasLauncher) taskGroups.push({ name: "launcher", minMember: 1 });
  return {
    kind: "addApplication",
    applicationID: id,
    queueName: queue,
    ugi: { user },
    ...(members > 1 && { gang: { taskGroups, ...(topology && { topology }) } }),
    ...(limitMs && { runTimeLimitMs: limitMs }),
  };
}

function membersOf({ id, members, attempt, hasLauncher }) {
  return Array.from({ length: members + (hasLauncher ? 1 : 0) }, (_, i) => ({
    applicationID: id,
    allocationKey: `${id}-${attempt}-${i}`,
  }));
}

function asksOf(job) {
  const worker = workerOf(job);
  const tags = Object.keys(worker.constraints).length > 0 && podTags(worker);
  return membersOf(job).map((member, i) => ({
    kind: "ask",
    ...member,
    resourceAsk: { gpu: job.gpus, vcore: job.cores * 1000, memory: job.memory },
    preemptionPolicy,
    ...(tags && { tags }),
    ...(job.flavors && { flavors: job.flavors }),
    ...(job.members > 1 && { taskGroupName: "workers" }),
    ...(i === job.members && launcher),
  }));
}

function releasesOf(job, fields) {
  return membersOf(job).map((member) => ({ kind: "releaseAllocation", ...member, ...fields }));
}
