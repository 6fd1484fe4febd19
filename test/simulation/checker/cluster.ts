import type { NodeWindow } from "../../../src/index.js";
import type { Size } from "../scenario.js";
import { dynamicSettings, isDeleted, placementOf } from "./dynamic-queues.js";
import { charge, inFlavor, isFlavorType, variantsOf } from "./flavors.js";
import { demandsOfTree, type Group, isGrowing, isSatisfied, isTree } from "./trees.js";

export interface Node {
  id: string;
  size: Size;
  rack: string;
  isDraining: boolean;
  model?: string;
  flavor?: string;
  windows: NodeWindow[];
  /** The pods of other schedulers. */
  foreign?: Pick<Pod, "key" | "size">[];
}

export interface Queue {
  path: string;
  guaranteed?: Size;
  max?: Size;
  maxApplications?: number;
  limits?: { maxResources: Size | null; maxApplications: number }[];
  properties: Record<string, string>;
  template?: Pick<Queue, "guaranteed" | "max" | "maxApplications" | "properties">;
  isDynamic?: boolean;
  /** When its last job was removed. Absent: it has jobs, or never had one. */
  emptySince?: number;
  /** On root: the guarantees of the partition name flavors instead of `gpu`. */
  guaranteesFlavors?: boolean;
}

/** An application. All its asks have the same priority, policy and filters. */
export interface Job {
  id: string;
  user: string;
  /** From its leaf up to root. */
  queues: Queue[];
  /** By task group; empty for independent tasks. */
  minimum: Record<string, number>;
  /** Without a declaration: the minimums that its placeholders have stated. */
  announced?: Record<string, number>;
  /** The total of its placeholders. Absent: it has none, or has timed out. */
  placeholderAsk?: Size;
  /** Set once its driver has asked: how many workers have. */
  workersAsked?: number;
  /** How many of its workers are within `minResources`, whether or not a leader runs. */
  workersAdmitted?: number;
  /** It has `disruption: gang`. */
  isIndivisible: boolean;
  /** It has the tag of a service. */
  isService: boolean;
  /** Since when it has had running pods other than placeholders. */
  runningSince?: number;
  gang?: Group & { taskGroups: Group[]; minResources?: Size; growsTogether?: boolean };
  /** It has lost a needed member since it last had its minimum. */
  hasLost?: boolean;
  isTree: boolean;
  priority: number;
  policy: { allowPreemptOther: boolean; neverPreempt?: boolean; movable?: boolean };
  filters: { color?: string; avoids?: string; port?: boolean; together?: boolean };
  /** The node selectors of its asks; undefined stands for none. */
  racks: Set<string | undefined>;
  requiredNode?: string;
  limitMs?: number;
  /** The mean of its user's last two runs at its submission; infinite with fewer. */
  predictedMs: number;
  sortKey: number;
  checkpointAt?: number;
  /** When its priority or sort key was last replaced. */
  updatedAt?: number;
  /** A node has changed its flavor since the submission. */
  isRelabelled?: boolean;
  /** The termination grace period that its asks declare. */
  graceMs: number;
  submittedAt: number;
  hasStarted: boolean;
  /** The `chainLength` of the pods that it starts next. */
  chainLength?: number;
  /** When it last asked for a member, or lost one. */
  changedAt: number;
}

/** An ask or, once it has a node, an allocation. */
export interface Pod {
  key: string;
  job: Job;
  group?: string;
  size: Size;
  isPlaceholder: boolean;
  isDriver?: boolean;
  /** It stands for a rest of `minResources` that only has to fit in sum. */
  isSum?: boolean;
  /** Its node selector. */
  rack?: string;
  /** Those that it accepts, best first. Absent: it has no flavor. */
  flavors?: string[];
  /** That of its node, or of the variant of a demand. */
  flavor?: string;
  node?: Node;
  startedAt?: number;
  /** At most so many preemptions have led to its start: its job's, their victims', and so on. */
  chainLength?: number;
  /** The termination type of a release that is not yet confirmed. */
  stopping?: string;
  overdueAt?: number;
}

/** Asks that have to start together: what a gang lacks of its minimum, or a single ask. */
export interface Demand {
  job: Job;
  asks: Pod[];
  /** In a tree: the group that they satisfy. Other demands may be other choices for it. */
  subgang?: Group;
  flavor?: string;
  /** The same demand in each of its flavors. Their asks are copies. */
  variants?: Demand[];
  /** Relabelling has left its gang without one acceptable flavor, so it need not start. */
  isDoubtful?: boolean;
}

export const [second, minute] = [1000, 60_000];
export const gracePeriodMs = 5 * minute;
const defaultStopMs = 10 * minute;

export function sumOf(pods: Pod[], type: string, counts = (_: Pod) => true): number {
  let sum = 0;
  for (const pod of pods) if (counts(pod)) sum += pod.size[type] ?? 0;
  return sum;
}

export const usageOf = (queue: Queue, pods: Pod[], type: string) =>
  sumOf(pods, type, ({ job }) => job.queues.includes(queue));
export const typesOf = (pods: Pod[]) => [...new Set(pods.flatMap(({ size }) => Object.keys(size)))];
export const plainTypesOf = (pods: Pod[]) => typesOf(pods).filter((type) => !isFlavorType(type));
/** The types in which some pods are guaranteed or borrow: either `gpu` or its flavors. */
export const ownedTypesOf = (pods: Pod[]) =>
  pods[0]?.job.queues.at(-1).guaranteesFlavors
    ? typesOf(pods).filter((type) => type !== "gpu")
    : plainTypesOf(pods);
export const includes = (pods: Pod[], { key }: Pod) => pods.some((pod) => pod.key === key);
/** Since when the work of a pod would be lost. */
export const unsavedSince = ({ startedAt, job }: Pod) => Math.max(startedAt, job.checkpointAt ?? 0);
export const without = (pods: Pod[], gone: Pod[]) => pods.filter((pod) => !gone.includes(pod));
export const keysOf = (pods: Pod[]) => pods.map(({ key }) => key).join(" ");
export const countIn = (pods: Pod[], job: Job, group: string) =>
  pods.filter((pod) => pod.job === job && pod.group === group).length;
export const hasMinimum = (job: Job, pods: Pod[]) =>
  job.isTree
    ? isSatisfied(job, job.gang, pods)
    : Object.keys(job.minimum).every((group) => countIn(pods, job, group) >= job.minimum[group]);

/** A duration property of a job's leaf. Scenarios write them in seconds. */
export const durationOf = ({ queues: [leaf] }: Job, name: string, absentMs: number) =>
  Number.parseInt(leaf.properties[name], 10) * second || absentMs;

/** The longest grace period or hold of a job. */
export const capOf = (job: Job) => durationOf(job, "preemption.maxgraceperiod", Infinity);

/** Whether a job takes so long to stop that a preemptor prefers other victims. */
export const isSlow = (job: Job) => capOf(job) === Infinity && job.graceMs > 2 * defaultStopMs;

/** What a shim knows of the cluster from its own requests and the scheduler's effects. */
export class Cluster {
  now = 0;
  nodes: Node[] = [];
  flavors: { name: string; nodeLabels: { model: string } }[] = [];
  readonly queues = new Map<string, Queue>();
  readonly jobs = new Map<string, Job>();
  pending: Pod[] = [];
  /** Includes those that are stopping. */
  placed: Pod[] = [];
  /** When a node or the configuration last changed. */
  changedAt = 0;
  /** By user, the last two run times. */
  private readonly runTimes = new Map<string, number[]>();

  constructor(
    config,
    readonly evictionLimits: { perQueueAndMinute?: number; minimumRunMs?: number } = {},
  ) {
    this.reload(config.partitions[0]);
  }

  /** The allocations that stay. A placeholder that is being replaced stands for its successor. */
  get running(): Pod[] {
    return this.placed.filter(({ stopping }) => !stopping || stopping === "PLACEHOLDER_REPLACED");
  }

  get hasReleases(): boolean {
    return this.placed.some(({ stopping }) => stopping);
  }

  /** The dominant part of the cluster that some pods take. */
  shareOf(pods: Pod[]): number {
    const total = (type) => this.nodes.reduce((sum, { size }) => sum + (size[type] ?? 0), 0);
    return Math.max(
      0,
      ...plainTypesOf(pods).map((type) => total(type) && sumOf(pods, type) / total(type)),
    );
  }

  /** Notes that a release has begun. */
  stop(pod: Pod, type: string, takesMs = pod.job.graceMs): void {
    pod.stopping = type;
    this.noteLoss(pod);
    // A gang that is evicted whole restarts whole, so these placeholders do not lower its minimum.
    if (pod.isPlaceholder && type === "PREEMPTED_BY_SCHEDULER") pod.job.announced = undefined;
    if (pod.isPlaceholder && type === "TIMEOUT") this.lowerMinimum(pod);
    pod.overdueAt = this.now + takesMs + 2 * minute;
  }

  /**
   * Without a declaration, a member that asks after the placeholder timeout is no part of the minimum.
   * One that has asked in time, and could not take its placeholder, stays part of it.
   */
  private lowerMinimum({ job, group }: Pod): void {
    if (job.gang || job.workersAsked !== undefined) return;
    const members = [...this.running, ...this.pending].filter((pod) => !pod.isPlaceholder);
    const wanted = job.isIndivisible ? countIn(members, job, group) : 0;
    if (job.minimum[group] > wanted) job.minimum[group] -= 1;
  }

  find(key: string): Pod | undefined {
    return (
      this.placed.find((pod) => pod.key === key) ?? this.pending.find((pod) => pod.key === key)
    );
  }

  runs(job: Job): boolean {
    return this.running.some((pod) => pod.job === job);
  }

  /** What each job could start next. */
  demands(): Demand[] {
    return [...new Set(this.pending.map(({ job }) => job))].flatMap((job) => this.demandsOf(job));
  }

  demandsOf(job: Job): Demand[] {
    const { running } = this;
    return this.plainDemandsOf(job, running).flatMap((demand) => variantsOf(demand, running));
  }

  private plainDemandsOf(job: Job, running: Pod[]): Demand[] {
    const pending = this.pending.filter((pod) => pod.job === job);
    const isShort = ([type, amount]) => sumOf(pending, type, (p) => p.isPlaceholder) < amount;
    if (!job.hasStarted && Object.entries(job.placeholderAsk ?? {}).some(isShort)) return [];
    if (job.isTree) return demandsOfTree(job, pending, running);
    const missing = (group) => (job.minimum[group] ?? 0) - countIn(running, job, group);
    const position = (pod, i) => countIn(pending.slice(0, i), job, pod.group);
    const singly = (pods) => pods.map((pod) => ({ job, asks: [pod] }));
    const isAlike = (a: Pod, b: Pod) => a.group === b.group && a.isDriver === b.isDriver;
    const firsts = pending.filter((pod) => pod === pending.find((other) => isAlike(pod, other)));
    if (hasMinimum(job, running)) return singly(firsts);
    if (!job.isIndivisible && !isGrowing(job) && this.runs(job))
      return singly(firsts.filter(({ group }) => missing(group) > 0));
    const asks = pending.filter((pod, i) => position(pod, i) < missing(pod.group));
    return hasMinimum(job, [...running, ...asks]) ? [{ job, asks }] : [];
  }

  apply(request): void {
    const { kind, applicationID } = request;
    if (kind === "node" || kind === "configure") this.changedAt = this.now;
    if (kind === "node") this.changeNode(request);
    if (kind === "configure") this.reload(request.config.partitions[0]);
    if (kind === "addApplication") this.addJob(request);
    if (kind === "updateGang" && this.jobs.has(applicationID)) this.editJob(request);
    if (kind === "updateApplication" && this.jobs.has(applicationID)) this.updateJob(request);
    if (kind === "allocation") this.noteStopping(request.allocationKey);
    if (kind === "removeApplication" || request.terminationType === "STOPPED_BY_RM")
      this.noteRun(request);
    if (kind === "removeApplication") this.removeJob(applicationID);
    if (kind === "ask" && this.jobs.has(applicationID)) this.addAsk(request);
    if (kind === "releaseAllocation") this.remove(({ key }) => key === request.allocationKey);
  }

  /** Adds or removes a pod of another scheduler. Returns its node, unless that is gone. */
  applyForeign({ allocationKey: key, nodeID, resourcePerAlloc: size }): Node | undefined {
    const node = this.nodes.find(
      ({ id, foreign = [] }) => id === nodeID || includes(foreign, { key }),
    );
    if (!node) return undefined;
    const { foreign = [] } = node;
    node.foreign = size ? [...foreign, { key, size }] : foreign.filter((pod) => pod.key !== key);
    this.changedAt = this.now;
    return node;
  }

  start(pod: Pod): void {
    const isWorking = this.running.some((each) => each.job === pod.job && !each.isPlaceholder);
    if (!isWorking) pod.job.runningSince = pod.isPlaceholder ? undefined : this.now;
    this.pending = without(this.pending, [pod]);
    this.placed = [...this.placed, pod];
    pod.startedAt = this.now;
    pod.chainLength = pod.job.chainLength;
    pod.job.hasStarted = true;
  }

  /** The workers for which a gang was admitted are in its minimum once they have asked. */
  updateMinimums(): void {
    const { running, pending } = this;
    for (const job of this.jobs.values()) {
      job.hasLost &&= !hasMinimum(job, running);
      if (job.workersAsked === undefined) continue;
      const pods = [...running, ...pending].filter((pod) => pod.job === job);
      const workers = pods.filter(({ group }) => group === "g1");
      // A driver that has lost all its placeholders before it ran waits for new ones.
      const awaitsPlaceholders = job.workersAsked === 0 && !running.some((pod) => pod.job === job);
      if (
        job.announced &&
        !awaitsPlaceholders &&
        !workers.some(({ isPlaceholder }) => isPlaceholder)
      )
        job.minimum.g1 = Math.min(job.announced.g1 ?? 0, job.workersAsked);
      if (!job.workersAsked || !job.gang?.minResources || job.isIndivisible) continue;
      const left =
        job.gang.minResources.gpu - sumOf(running, "gpu", (pod) => pod.job === job && pod.isDriver);
      const admitted = workers.filter(({ size }, i) => (i + 1) * size.gpu <= left).length;
      const hasLeader = running.some(
        (pod) => pod.job === job && (pod.isDriver || pod.startedAt <= job.runningSince),
      );
      job.workersAdmitted = admitted;
      job.minimum.g1 = hasLeader ? admitted : 0;
    }
  }

  /** After its timeout, the members of a Soft gang start and end one by one. */
  resume(id: string): void {
    const job = this.jobs.get(id);
    if (job)
      Object.assign(job, declare(undefined), { placeholderAsk: undefined, announced: undefined });
  }

  removeJob(id: string): void {
    this.remove(({ job }) => job.id === id);
    const { queues = [] } = this.jobs.get(id) ?? {};
    this.jobs.delete(id);
    const used = [...this.jobs.values()].flatMap((job) => job.queues);
    for (const queue of queues) if (!used.includes(queue)) queue.emptySince = this.now;
  }

  remove(isGone: (pod: Pod) => boolean): void {
    for (const { job } of this.placed.filter(isGone)) job.changedAt = this.now;
    const lost = this.running.filter(isGone);
    this.placed = this.placed.filter((pod) => !isGone(pod));
    this.pending = this.pending.filter((pod) => !isGone(pod));
    for (const pod of lost) this.noteLoss(pod);
  }

  private noteLoss({ job, group }: Pod): void {
    const { running } = this;
    const isShort = countIn(running, job, group) < job.minimum[group];
    // A tree that is growing lacks its minimum too, but the end of a surplus member is no loss.
    const hasTotal =
      job.isTree && [job.gang, ...job.gang.taskGroups].some((g) => g.minTotalMembers);
    job.hasLost ||= job.isTree ? !hasMinimum(job, running) && (isShort || hasTotal) : isShort;
  }

  private reload({ root, flavors = [] }): void {
    this.flavors = flavors;
    this.configure(root, "root");
    this.followTemplates();
    const settings = [...this.queues.values()].flatMap((queue) => [queue, queue.template ?? {}]);
    const owners = settings.filter(({ guaranteed = {} }) =>
      Object.keys(guaranteed).some(isFlavorType),
    );
    const zeros = Object.fromEntries(this.flavorNames.map((name) => [`gpu@${name}`, 0]));
    for (const queue of owners) queue.guaranteed = { ...zeros, ...queue.guaranteed };
    this.queues.get("root").guaranteesFlavors = owners.length > 0;
    this.chargeFlavors();
  }

  /** a reload also reaches the dynamic queues that exist. */
  private followTemplates(): void {
    const paths = [...this.queues.keys()];
    for (const path of paths.filter((each) => this.queues.get(each).isDynamic)) {
      const above = paths
        .filter((each) => path.startsWith(`${each}.`))
        .sort()
        .reverse();
      const isLeaf = !paths.some((each) => each.startsWith(`${path}.`));
      const queues = above.map((each) => this.queues.get(each));
      this.setQueue({ path, ...dynamicSettings(queues, isLeaf) });
    }
  }

  get flavorNames(): string[] {
    return [...this.flavors.map(({ name }) => name), "other"];
  }

  private chargeFlavors(): void {
    for (const node of this.flavors.length > 0 ? this.nodes : []) {
      const flavor = this.flavors.find((f) => f.nodeLabels.model === node.model)?.name ?? "other";
      if (node.flavor && node.flavor !== flavor)
        for (const job of this.jobs.values()) job.isRelabelled = true;
      Object.assign(node, { flavor, size: charge(node.size, flavor) });
    }
    for (const pod of this.placed) Object.assign(pod, inFlavor(pod, pod.node.flavor));
  }

  private configure(config, path: string): void {
    const { guaranteed, max, maxApplications, limits, properties = {}, queues = [] } = config;
    const settings = { path, guaranteed, max, maxApplications, limits, properties };
    const template = config.template && { ...config.template };
    this.setQueue({ ...settings, template, isDynamic: false });
    for (const child of queues) this.configure(child, `${path}.${child.name}`);
  }

  /** A path keeps its object, so what checks know of a tenant outlives its dynamic queue. */
  private setQueue(settings: Queue): void {
    this.queues.set(settings.path, Object.assign(this.queues.get(settings.path) ?? {}, settings));
  }

  /** The queues of a new job, from its leaf up to root. Missing ones are created. */
  private place(request): Queue[] {
    const paths = placementOf(request);
    const queues = [this.queues.get("root")];
    for (const path of paths) {
      if (!this.queues.has(path) || isDeleted(this.queues.get(path), this.now))
        this.setQueue({ path, ...dynamicSettings(queues, path === paths.at(-1)) });
      queues.unshift(this.queues.get(path));
    }
    for (const queue of queues) queue.emptySince = undefined;
    return queues;
  }

  private changeNode({ action, nodeID: id, schedulableResource: size, attributes, windows }): void {
    if (action === "CREATE")
      this.nodes.push({ id, size, rack: attributes.rack, isDraining: false, windows: [] });
    const node = this.nodes.find((each) => each.id === id);
    if (size) node.size = size;
    if (attributes) node.model = attributes.model;
    if (windows) node.windows = windows;
    this.chargeFlavors();
    if (action.startsWith("DRAIN")) node.isDraining = action === "DRAIN_NODE";
    if (action !== "DECOMISSION") return;
    this.nodes = this.nodes.filter((each) => each !== node);
    this.remove((pod) => pod.node === node);
  }

  private addJob(request): void {
    const { applicationID: id, ugi, gang, placeholderAsk, runTimeLimitMs } = request;
    const [last = Infinity, previous = Infinity] = this.runTimes.get(ugi.user) ?? [];
    this.jobs.set(id, {
      id,
      user: ugi.user,
      queues: this.place(request),
      ...declare(gang, placeholderAsk, request.gangSchedulingStyle === "Soft"),
      placeholderAsk,
      limitMs: runTimeLimitMs,
      isService: request.tags?.["ganger/service"] === "true",
      predictedMs: Math.max(1, Math.floor((last + previous) / 2)),
      sortKey: this.now,
      submittedAt: this.now,
      hasStarted: false,
    });
  }

  /** A run ends when the shim stops the last real pods of a job, none of which is a victim or retried. */
  private noteRun({ applicationID, allocationKey, replacementExpected }): void {
    const pods = this.placed.filter((pod) => pod.job.id === applicationID && !pod.isPlaceholder);
    const ends = ({ key, stopping = "STOPPED_BY_RM" }: Pod) =>
      key === (allocationKey ?? key) && stopping === "STOPPED_BY_RM";
    if (replacementExpected || pods.length === 0 || !pods.every(ends)) return;
    const { user } = pods[0].job;
    const runMs = this.now - Math.min(...pods.map(({ startedAt }) => startedAt));
    this.runTimes.set(user, [runMs, ...(this.runTimes.get(user) ?? [])].slice(0, 2));
  }

  private editJob({ applicationID, gang, members, runTimeLimitMs }): void {
    const job = this.jobs.get(applicationID);
    const own = this.placed.filter((pod) => pod.job === job && !pod.stopping);
    const isWhole = own.some((pod) => !pod.isPlaceholder) && hasMinimum(job, own);
    const growsTogether = job.gang?.growsTogether || (isWhole && isRaised(job, gang));
    Object.assign(job, declare(gang && { growsTogether, ...gang }));
    job.limitMs = runTimeLimitMs ?? job.limitMs;
    job.changedAt = this.now;
    this.changedAt = this.now;
    for (const { allocationKey, taskGroupName } of members) {
      const pod = this.find(allocationKey);
      if (pod) pod.group = taskGroupName;
    }
  }

  private updateJob({ kind: _, applicationID, ...changes }): void {
    const job = Object.assign(this.jobs.get(applicationID), changes);
    if ("priority" in changes || "sortKey" in changes) job.updatedAt = this.now;
    if (changes.runTimeLimitMs === undefined) return;
    job.limitMs = changes.runTimeLimitMs;
    this.changedAt = this.now;
  }

  private noteStopping(key: string): void {
    const pod = this.find(key);
    if (pod && !pod.stopping) this.stop(pod, "STOPPED_BY_RM", defaultStopMs);
  }

  private addAsk(ask): void {
    const { allocationKey: key, taskGroupName: group, placeholder: isPlaceholder, tags } = ask;
    const job = this.jobs.get(ask.applicationID);
    job.priority = ask.priority;
    job.graceMs = ask.terminationGracePeriodMs ?? defaultStopMs;
    job.policy = ask.preemptionPolicy;
    const { rack, ...filters } = decodeFilters(tags);
    job.filters ??= filters;
    job.racks = new Set(job.racks).add(rack);
    job.requiredNode = tags["yunikorn.apache.org/requiredNode"];
    job.changedAt = this.now;
    if (isPlaceholder && !job.gang && !job.hasStarted) {
      job.minimum[group] = (job.minimum[group] ?? 0) + 1;
      job.announced = { ...job.minimum };
    } else if (isPlaceholder && !job.gang && !this.runs(job)) {
      // A gang that has lost all its placeholders passes the start gate again, with the late ones too.
      const waiting = this.pending.filter((pod) => pod.isPlaceholder);
      job.minimum[group] = Math.max(job.minimum[group] ?? 0, countIn(waiting, job, group) + 1);
    }
    const { originator: isDriver, resourceAsk: size } = ask;
    if (isDriver) job.workersAsked ??= 0;
    else if (job.workersAsked !== undefined) job.workersAsked += 1;
    const accepted = ask.flavors?.length > 0 ? ask.flavors : this.flavorNames;
    const flavors = this.flavors.length > 0 && ask.resourceAsk.gpu ? accepted : undefined;
    this.pending.push({ key, job, group, size, isPlaceholder, isDriver, rack, flavors });
  }
}

function declare(gang: Job["gang"], placeholderAsk?: Size, isSoft = false) {
  const minimums = gang?.taskGroups.map(({ minMember }) => minMember);
  const hasLaterMembers =
    gang?.minResources && !isTree(gang) && (minimums.includes(0) || `${minimums}` === "1");
  const disruption = gang?.disruption ?? (isSoft || hasLaterMembers ? "member" : "gang");
  return {
    gang,
    isTree: isTree(gang),
    minimum: Object.fromEntries(gang?.taskGroups.map((g) => [g.name, g.minMember]) ?? []),
    isIndivisible: Boolean(gang ?? placeholderAsk) && disruption === "gang",
  };
}

/** Whether a declaration needs more members or groups anywhere than the job's present one. */
function isRaised({ gang: old }: Job, gang: Job["gang"]): boolean {
  const exceeds = (next: Partial<Group>, before: Partial<Group> = {}) =>
    ["minMember", "minTotalMembers"].some((field) => (next[field] ?? 0) > (before[field] ?? 0)) ||
    (next.minGroups ?? Infinity) > (before.minGroups ?? Infinity);
  const before = ({ name }: Group) => old.taskGroups.find((each) => each.name === name);
  if (!old || !gang) return false;
  return exceeds(gang, old) || gang.taskGroups.some((each) => exceeds(each, before(each)));
}

function decodeFilters(tags: Record<string, string>) {
  const text = Object.values(tags).find((value) => value.startsWith("{"));
  const { labels, hostPorts, constraints } = JSON.parse(text ?? "{}");
  const { podAffinity, podAntiAffinity } = constraints?.affinity ?? {};
  const [avoided] = podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  return {
    rack: constraints?.nodeSelector?.rack,
    color: labels?.color,
    avoids: avoided?.labelSelector.matchLabels.color,
    port: hostPorts !== undefined,
    together: podAffinity !== undefined,
  };
}
