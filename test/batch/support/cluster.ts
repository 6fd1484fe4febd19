import { constraintsHost, podTags } from "../../../src/constraints/index.js";
import { advance, checkInvariants, createState } from "../../../src/index.js";

export const [second, minute, hour, day] = [1000, 60_000, 3_600_000, 86_400_000];
/** How long an evicted member takes to stop. */
export const stopMs = 5 * second;

export const range = (count) => [...Array(count).keys()];
/** A plain number is a number of GPUs. */
export const amount = (size) => (typeof size === "number" ? { gpu: size } : size);
export const nodesOf = (count, size, attributes?) => range(count).map(() => ({ size, attributes }));
export const guaranteed = (size) => ({ guaranteed: amount(size) });
export const selecting = (nodeSelector) => podTags({ constraints: { nodeSelector } });

/** Required pod affinity or anti-affinity to the pods of a job. */
export function affinity(kind, job, topologyKey, nodeSelector?) {
  const terms = [{ topologyKey, labelSelector: { matchLabels: { job } } }];
  const rule = { [kind]: { requiredDuringSchedulingIgnoredDuringExecution: terms } };
  return podTags({ labels: { job }, constraints: { affinity: rule, nodeSelector } });
}

export const owner = (size) => ({ a: guaranteed(size), b: {} });
export const racks = (...counts) =>
  counts.flatMap((count, i) => nodesOf(count, 8, { rack: `r${i + 1}` }));
export const inOneRack = (job) => affinity("podAffinity", job, "rack");

/** The seeds of a property: a quick sample, or as many as `SEEDS` says. */
export const seeds = (sample) =>
  range(Number(process.env["SEEDS"] ?? sample)).map(
    (i) => i + Number(process.env["FIRST_SEED"] ?? 0),
  );

/** A seeded source of small choices. */
export function dice(seed) {
  let state = seed * 7919 + 1;
  const int = (low, high) => {
    state = (state + 0x9e3779b9) | 0;
    let mixed = Math.imul(state ^ (state >>> 16), 0x85ebca6b);
    mixed = Math.imul(mixed ^ (mixed >>> 13), 0xc2b2ae35);
    return low + (((mixed ^ (mixed >>> 16)) >>> 0) % (high - low + 1));
  };
  return {
    int,
    pick: (...items) => items[int(0, items.length - 1)],
    oneIn: (n) => int(1, n) === 1,
  };
}

const queueTree = (queues) =>
  Object.entries(queues).map(([name, queue]) => ({
    ...queue,
    name,
    ...(queue.queues && { queues: queueTree(queue.queues) }),
  }));

/** The core under `batch`, with a shim that confirms every release. Nodes are n1, n2 and so on. */
export class Cluster {
  now = 0;
  jobs = new Map();
  /** The releases that the core asked for by preemption. */
  evictions = [];
  agenda = [];
  nodeCount = 0;
  /** Called after each `advance`, with its arguments and its result. */
  observe = null;
  collected = null;
  /** `maxSteps` and `maxAttempts` of each call. */
  budget = {};

  constructor(nodes, queues = { a: {} }, options = {}) {
    const { constraints, host, placeholders = false, partition, core, ...start } = options;
    this.core = core ?? { advance, createState };
    const root = { name: "root", submitAcl: "*", queues: queueTree(queues) };
    this.config = { partitions: [{ name: "default", root, ...partition }] };
    this.placeholders = placeholders;
    this.host = { ...(constraints && constraintsHost()), ...host };
    this.state = this.core.createState({ config: this.config, profile: "batch", ...start });
    this.addNodes(nodes);
  }

  get partition() {
    return this.state.partitions[0];
  }

  /** The job of each evicted member. */
  get evicted() {
    return this.evictions.map(({ applicationID }) => applicationID);
  }

  get faults() {
    return checkInvariants(this.state);
  }

  addNodes(nodes) {
    this.send(
      nodes.map(({ size, attributes = {} }) => ({
        kind: "node",
        action: "CREATE",
        nodeID: `n${++this.nodeCount}`,
        schedulableResource: amount(size),
        attributes,
      })),
    );
  }

  /**
   * @param groups  [count, size, tags, topology] for each task group
   * @param options  `on`: node numbers of a job that already runs; `runs`: its duration; `extra`:
   * surplus members; `retry`: lost members are asked for again; `spec`, `app`, `ask`: more fields
   */
  gang(id, queue, groups, options = {}) {
    const members = groups.flatMap(([count, size, tags], g) =>
      range(count).map(() => ({ size: amount(size), tags, group: `g${g}` })),
    );
    const { plain, on, placeholders = this.placeholders && !plain } = options;
    const job = {
      id,
      queue,
      members,
      options,
      submittedAt: this.now,
      held: 0,
      live: new Map(),
      asked: new Map(),
    };
    this.jobs.set(id, job);
    const placeholderAsk = {};
    for (const { size } of members)
      for (const type in size) placeholderAsk[type] = (placeholderAsk[type] ?? 0) + size[type];
    const taskGroups = groups.map(([minMember, , , topology, parent], g) => ({
      name: `g${g}`,
      minMember,
      topology,
      parent,
    }));
    const isDeclared =
      !plain && (!placeholders || options.spec || groups.some((group) => group[3]));
    const add = {
      kind: "addApplication",
      applicationID: id,
      queueName: `root.${queue}`,
      ugi: { user: options.user ?? "ada" },
      ...(options.limit && { runTimeLimitMs: options.limit }),
      ...(placeholders && { placeholderAsk, gangSchedulingStyle: "Hard" }),
      ...(isDeclared && { gang: { taskGroups, ...options.spec } }),
      ...options.app,
    };
    const asks = members.map((member, i) => this.ask(job, member, placeholders, on?.[i]));
    this.send([add, ...asks, ...(placeholders ? [] : this.surplusAsks(job))]);
  }

  /** Independent tasks. */
  tasks(id, queue, count, size, options = {}) {
    this.gang(id, queue, [[count, size, options.tags]], { ...options, plain: true });
  }

  surplusAsks(job) {
    return range(job.options.extra ?? 0).map(() => this.ask(job, job.members.at(-1)));
  }

  ask(job, member, placeholder = false, node = undefined) {
    const { priority = 0, policy, plain, ask } = job.options;
    const allocationKey = `${job.id}-${job.asked.size}`;
    job.asked.set(allocationKey, member);
    const common = {
      applicationID: job.id,
      allocationKey,
      placeholder,
      priority,
      preemptionPolicy: { allowPreemptSelf: true, allowPreemptOther: true, ...policy },
      ...(!plain && { taskGroupName: member.group }),
      ...ask,
    };
    const { size, tags = {} } = member;
    if (node === undefined) return { kind: "ask", ...common, resourceAsk: size, tags };
    return {
      kind: "allocation",
      ...common,
      nodeID: `n${node}`,
      resourcePerAlloc: size,
      allocationTags: tags,
    };
  }

  send(first) {
    if (this.collected) return void this.collected.push(...first);
    for (let requests = first, more = true; more || requests.length > 0;) {
      const call = [this.state, { requests, ...this.budget }, this.now, this.host];
      const result = this.core.advance(...call);
      [this.state, this.wakeAt, more] = [
        result.state,
        result.response.wakeAt,
        result.response.more,
      ];
      this.observe?.(call, result);
      requests = result.response.effects.flatMap((effect) => {
        if (effect.kind.startsWith("rejected")) throw new Error(effect.reason);
        if (effect.kind === "newAllocation") return this.placed(effect);
        return (effect.releases ?? []).flatMap((release) => this.released(release));
      });
    }
  }

  placed({ applicationID, allocationKey, nodeID, placeholder }) {
    const job = this.jobs.get(applicationID);
    const { members, options } = job;
    if (placeholder) {
      if (++job.held !== members.length) return [];
      return [...members.map((member) => this.ask(job, member)), ...this.surplusAsks(job)];
    }
    job.live.set(allocationKey, nodeID);
    if (job.startedAt === undefined && job.live.size >= members.length) {
      job.startedAt = this.now;
      if (options.runs) this.later(options.runs, () => this.end(job.id));
    }
    return [];
  }

  released(release) {
    const { applicationID, allocationKey, terminationType } = release;
    const job = this.jobs.get(applicationID);
    const confirmation =
      terminationType === "STOPPED_BY_RM"
        ? []
        : [{ kind: "releaseAllocation", applicationID, allocationKey, terminationType }];
    if (release.preemption) this.evictions.push(release);
    // A victim that is slow to stop ends with its node.
    const stopping = this.agenda.find(({ key }) => key === allocationKey);
    if (stopping) stopping.at = Math.min(stopping.at, this.now + stopMs);
    if (!job.live.delete(allocationKey)) return confirmation;
    const { stopsAfter = stopMs } = release.preemption ? job.options : {};
    const act = () => {
      if (job.hasEnded) return;
      this.send([
        ...confirmation,
        ...(job.options.retry ? [this.ask(job, job.asked.get(allocationKey))] : []),
      ]);
    };
    this.agenda.push({ at: this.now + stopsAfter, act, key: allocationKey });
    return [];
  }

  later(delay, act) {
    this.agenda.push({ at: this.now + delay, act });
  }

  loseNode(node) {
    this.send([{ kind: "node", action: "DECOMISSION", nodeID: `n${node}` }]);
  }

  /** Ends the oldest running member and announces a replacement. Returns how to ask for it. */
  fail(id) {
    const job = this.jobs.get(id);
    const [allocationKey] = job.live.keys();
    job.live.delete(allocationKey);
    const release = { kind: "releaseAllocation", applicationID: id, allocationKey };
    this.send([{ ...release, terminationType: "STOPPED_BY_RM", replacementExpected: true }]);
    return (fields = {}) =>
      this.send([{ ...this.ask(job, job.asked.get(allocationKey)), ...fields }]);
  }

  /** Ends the running members of a job with success, and leaves its application in place. */
  succeed(id) {
    const { live } = this.jobs.get(id);
    const release = { kind: "releaseAllocation", applicationID: id, succeeded: true };
    for (const allocationKey of [...live.keys()]) {
      live.delete(allocationKey);
      this.send([{ ...release, allocationKey, terminationType: "STOPPED_BY_RM" }]);
    }
  }

  /** Sends all that `submit` sends in one call. */
  together(submit) {
    const requests = [];
    this.collected = requests;
    submit();
    this.collected = null;
    this.send(requests);
  }

  /** How many members of a job were evicted. */
  lost(id) {
    return this.evicted.filter((each) => each === id).length;
  }

  nodesOf(id) {
    return [...this.jobs.get(id).live.values()].sort();
  }

  running(id) {
    return this.jobs.get(id).live.size;
  }

  /** An attribute of the node of each running member, in the order in which they were asked for. */
  labelsOf(id, key) {
    const { asked, live } = this.jobs.get(id);
    return [...asked.keys()]
      .filter((each) => live.has(each))
      .map((each) => this.partition.nodes.get(live.get(each)).attributes[key]);
  }

  /** Infinite if it has not started. */
  waitOf(id) {
    const { startedAt = Number.POSITIVE_INFINITY, submittedAt } = this.jobs.get(id);
    return startedAt - submittedAt;
  }

  reservationOf(id) {
    return this.partition.reservations?.find(({ applicationID }) => applicationID === id);
  }

  end(id) {
    Object.assign(this.jobs.get(id), { hasEnded: true }).live.clear();
    this.send([{ kind: "removeApplication", applicationID: id }]);
  }

  wait(duration) {
    const until = this.now + duration;
    for (;;) {
      const [next] = this.agenda.sort((a, b) => a.at - b.at);
      const at = Math.min(next?.at ?? until + 1, this.wakeAt ?? until + 1);
      if (at > until) break;
      this.now = Math.max(this.now, at);
      if (next?.at === at) this.agenda.shift().act();
      else this.send([]);
    }
    this.now = until;
  }
}

/** Options of `tasks` that put one on each of the first `count` nodes. */
export const onEach = (count) => ({ on: range(count).map((i) => i + 1) });
