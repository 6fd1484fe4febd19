import type { Check, Checker, Eviction } from "./checker.js";
import {
  type Cluster,
  capOf,
  countIn,
  gracePeriodMs,
  hasMinimum,
  includes,
  type Job,
  minute,
  type Node,
  type Pod,
  plainTypesOf,
  sumOf,
  typesOf,
} from "./cluster.js";
import { mayPreempt } from "./entitlement.js";
import { findFullQuota, fits, freeOn, hasSlot, withRest } from "./fit.js";
import { flavorsOfMates, inFlavor } from "./flavors.js";
import { nodesOpenTo, windowsAgainst } from "./open-times.js";
import { within } from "./trees.js";

/** Capacity for a member that has no ask yet. */
interface Hold {
  kind: "replacement" | "moved" | "workers" | "outgrown";
  pod: Pod;
  /** It may be held until then. */
  until: number;
  /** It must be held until then; 0 once anything has happened that could have ended it. */
  firmUntil: number;
  /** A node has changed, so only its quota must still be held. */
  isQuotaOnly?: boolean;
  /** Until then its node is certainly held, even if it is one of several that its gang lost. */
  onNodeUntil?: number;
}

/** The longest time for which capacity may be held for a moved job or a leader's workers. */
const longestHoldMs = 30 * minute;
/** After so many failures in one task group, idle capacity counts as held indefinitely. */
const maxFailures = 25;

/** What is held for the workers of a driver is an amount, and no place of their size. */
const isAmount = ({ kind, pod }: Pick<Hold, "kind" | "pod">) =>
  kind === "outgrown" || (kind === "workers" && pod.isDriver);

/** A moved job may change its flavor. */
const withoutFlavor = (pod: Pod) => ({
  ...pod,
  size: Object.fromEntries(plainTypesOf([pod]).map((type) => [type, pod.size[type]])),
});

const hasSize = (pod: Pod, size: Pod["size"]) =>
  plainTypesOf([pod, { ...pod, size }]).every((type) => pod.size[type] === size[type]);

export function isFreeInSum({ nodes, placed }: Cluster, pods: Pod[]): boolean {
  const free = (type) => nodes.reduce((n, node) => n + Math.max(0, freeOn(node, placed, type)), 0);
  return typesOf(pods).every((type) => free(type) >= sumOf(pods, type));
}

/**
 * Promise 7: an expected member does not lose its capacity to waiting work. Holding capacity emits
 * no effect, so this also tells the other checks what may be held or nominated.
 */
export class HeldCapacity implements Check {
  private holds: Hold[] = [];
  private nominated: Pod[] = [];
  /** Workers that may have exchanged their held places for nominations, which do not expire. */
  private nominatedWorkers: Pod[] = [];
  private readonly failures = new Map<Job, Pod[]>();
  private readonly cluster: Cluster;

  constructor(private readonly checker: Checker) {
    this.cluster = checker.cluster;
  }

  /** The asks and expected members for which capacity may be set aside. */
  pods(at = this.cluster.now): Pod[] {
    const expected = this.holds.filter(({ until }) => until >= at).map(({ pod }) => pod);
    return [...expected, ...this.nominated.filter((ask) => includes(this.cluster.pending, ask))];
  }

  /** The same, each in every flavor to which it could be charged. */
  charges(): Pod[] {
    const { flavorNames } = this.cluster;
    return this.pods().map((pod) => ({
      ...pod,
      size: Object.assign({}, pod.size, ...flavorNames.map((name) => inFlavor(pod, name)?.size)),
    }));
  }

  /** The lost members whose place or quota is certainly held. */
  firmPlaces(): Pod[] {
    return this.holds
      .filter(({ kind, firmUntil }) => kind !== "moved" && firmUntil > this.cluster.now)
      .map(({ pod }) => pod);
  }

  mayHold(job: Job, node: Node): boolean {
    return this.holds.some(
      ({ kind, pod, isQuotaOnly }) =>
        pod.job === job && (kind !== "replacement" || isQuotaOnly || pod.node === node),
    );
  }

  mayHaveExchangedPlace(ask: Pod): boolean {
    return includes(this.nominatedWorkers, ask);
  }

  expects(job: Job): boolean {
    return this.holds.some(({ pod }) => pod.job === job);
  }

  request(request): void {
    const { kind, applicationID, allocationKey, terminationType, replacementExpected } = request;
    const { cluster } = this;
    if (kind === "configure" || (request.action === "UPDATE" && request.attributes))
      this.loosen(() => true);
    for (const hold of kind === "node" ? this.holds : []) {
      if (hold.kind === "replacement") hold.isQuotaOnly = true;
      else hold.firmUntil = 0;
      if (hold.pod.node?.id === request.nodeID) hold.onNodeUntil = 0;
    }
    if (kind === "updateGang" || kind === "allocation")
      this.loosen(({ id }) => id === applicationID);
    if (kind === "removeApplication")
      this.holds = this.holds.filter(({ pod }) => pod.job.id !== applicationID);
    if (terminationType === "STOPPED_BY_RM")
      this.loosen(({ id }) => id === applicationID, replacementExpected);
    if (terminationType === "TIMEOUT") this.noteCancelled(cluster.find(allocationKey));
    const pod = replacementExpected && cluster.find(allocationKey);
    if (!pod) return;
    const failed = [...(this.failures.get(pod.job) ?? []), pod];
    this.failures.set(pod.job, failed);
    const count = failed.length;
    // A member keeps its placeholder's place on a shrunk or drained node; a replacement cannot.
    const isOverfull = typesOf([pod]).some((type) => freeOn(pod.node, cluster.placed, type) < 0);
    const isClosed =
      pod.node.isDraining || windowsAgainst(pod.job, pod.node, cluster.now).length > 0;
    const isUnchanged =
      cluster.changedAt <= pod.startedAt && !isOverfull && !isClosed && !pod.job.isRelabelled;
    const isFirm = count === 1 && isUnchanged && hasMinimum(pod.job, cluster.running);
    if (countIn(failed, pod.job, pod.group) <= maxFailures)
      this.add("replacement", pod, gracePeriodMs, isFirm);
    if (count <= 3 && isUnchanged && !pod.stopping)
      this.holds.at(-1).onNodeUntil = this.holds.at(-1).until;
  }

  start(pods: Pod[]): void {
    const [{ job }] = pods;
    this.loosen((holder) => holder !== job && mayPreempt(job, holder));
    // A gang without a running member gives way to one that has places too.
    if (this.expects(job)) this.loosen((holder) => holder !== job && !this.cluster.runs(holder));
    for (const { group, size, node } of pods) {
      const own = this.holds.filter(
        (hold) => hold.pod.job === job && hold.pod.group === group && !isAmount(hold),
      );
      if (own.length === 0) this.useAmounts(job, size);
      // Outside a gang, a task of another size leaves the place to the task that has failed.
      const usable = own.filter(({ pod }) => job.gang || hasSize(pod, size));
      const places = usable.filter(({ kind }) => kind !== "workers");
      const isHere = ({ kind, pod }: Hold) => kind === "replacement" && pod.node === node;
      const taken = places.find(isHere) ?? places[0] ?? usable[0];
      for (const hold of own) hold.onNodeUntil = 0;
      if (taken) this.checker.count(`checked 7-${taken.kind}`);
      this.holds = this.holds.filter((hold) => hold !== taken);
    }
    if (!job.gang?.minResources || this.cluster.runs(job)) return;
    // `minResources` states amounts, so later members may have filters or sizes that fit nowhere.
    const isFirm =
      !job.hasStarted &&
      !Object.values(job.filters).some(Boolean) &&
      pods.every(({ rack }) => !rack) &&
      fits({ job, asks: pods }, this.cluster.nodes, []);
    for (const pod of withRest({ job, asks: pods }).slice(pods.length))
      this.add("workers", pod, longestHoldMs, isFirm);
  }

  evict({ preemptor, victims, rules }: Eviction): void {
    this.loosen(
      (holder) =>
        !preemptor ||
        mayPreempt(preemptor.job, holder) ||
        victims.some(({ job }) => job === holder),
    );
    if (preemptor?.subgang)
      this.nominated.push(...within(preemptor.job, preemptor.subgang, this.cluster.pending));
    else if (preemptor) this.nominated.push(...withRest(preemptor));
    for (const [pod, rule] of rules)
      if (rule === "consolidation") this.add("moved", withoutFlavor(pod), longestHoldMs, true);
  }

  rest(until: number): void {
    const { cluster } = this;
    if (cluster.hasReleases) {
      // A preemptor needs no victims of its own to be nominated for capacity that is being freed.
      this.nominated = cluster.pending
        .filter(({ job }) => job.policy.allowPreemptOther || job.requiredNode)
        .flatMap((ask) => withRest({ job: ask.job, asks: [ask] }));
      this.nominatedWorkers = this.nominated.filter(
        (ask) =>
          this.mayHaveExchangedPlace(ask) ||
          this.holds.some(({ kind, pod }) => kind === "workers" && pod.job === ask.job),
      );
    } else {
      this.nominated = [];
      this.nominatedWorkers = [];
      this.checkStalled();
      for (const { kind, pod, firmUntil, isQuotaOnly } of this.holds) {
        if (cluster.now >= firmUntil) {
          this.checker.excuse(`7-${kind}`);
          continue;
        }
        if (isQuotaOnly) {
          const full = findFullQuota({ job: pod.job, asks: [pod] }, cluster.placed);
          this.checker.verify("7-quota", full && `${full.name} holds no quota for ${pod.job.id}`);
          continue;
        }
        if (isAmount({ kind, pod })) {
          const own = this.holds.filter(
            (hold) => hold.pod.job === pod.job && hold.firmUntil > cluster.now,
          );
          const isLost = !isFreeInSum(
            cluster,
            own.map((hold) => hold.pod),
          );
          this.checker.verify(`7-${kind}`, isLost && `too little is held for ${pod.job.id}`);
          continue;
        }
        // A group of a tree that starts anew may need more members than it has held places.
        const places = this.holds.filter((hold) => hold.pod.job === pod.job).length;
        const waits = cluster
          .demandsOf(pod.job)
          .some(
            ({ asks, subgang }) =>
              asks[0].group === pod.group &&
              asks[0].isDriver === pod.isDriver &&
              !(subgang && asks.length > places),
          );
        const isLost = !isFreeInSum(cluster, [pod]);
        if (waits || isLost)
          this.checker.fail(`7-${kind}`, `no capacity is held for ${pod.job.id}`);
      }
    }
    this.holds = this.holds.filter((hold) => hold.until >= until);
  }

  /** A placeholder that was too small for a worker leaves its capacity to the workers. */
  private noteCancelled(pod: Pod | undefined): void {
    const { cluster } = this;
    if (!pod?.job.workersAsked) return;
    const { job, node, startedAt } = pod;
    const hasWorkers = cluster.placed.some((p) => p.job === job && !p.isPlaceholder && !p.isDriver);
    const isUnchanged = cluster.changedAt <= startedAt && node.windows.length === 0;
    const isFirm = isUnchanged && !hasWorkers && cluster.now < startedAt + gracePeriodMs;
    this.add("outgrown", pod, longestHoldMs, isFirm && cluster.runs(job));
  }

  /** A worker uses up as much of what is held for its driver as it needs. */
  private useAmounts(job: Job, size: Pod["size"]): void {
    const due = { ...size };
    for (const hold of this.holds.filter((each) => each.pod.job === job && isAmount(each))) {
      const left = { ...hold.pod.size };
      for (const type in left) {
        const taken = Math.min(left[type], due[type] ?? 0);
        left[type] -= taken;
        due[type] &&= due[type] - taken;
      }
      hold.pod = { ...hold.pod, size: left };
    }
    this.holds = this.holds.filter(({ pod }) => Object.values(pod.size).some(Boolean));
  }

  /** Gangs without a running member must not each hold a part of what one of them needs. */
  private checkStalled(): void {
    const { cluster } = this;
    const isStalled = (job: Job) =>
      job.gang && !job.isTree && !cluster.runs(job) && cluster.demandsOf(job).length > 0;
    const places = this.holds
      .filter(({ pod, onNodeUntil }) => onNodeUntil > cluster.now && isStalled(pod.job))
      .map(({ pod }) => pod);
    const jobs = new Set(places.map(({ job }) => job));
    if (jobs.size < 2 || this.holds.some(({ kind }) => kind !== "replacement")) return;
    const others = this.pods().filter(({ job }) => !jobs.has(job));
    // Free capacity beside the places may be reserved, so each node counts only with its places.
    const nodes = cluster.nodes.map((node) => {
      const held = (type: string) => sumOf(places, type, (pod) => pod.node === node);
      return { ...node, size: Object.fromEntries(typesOf(places).map((t) => [t, held(t)])) };
    });
    for (const job of jobs) {
      if (Object.values(job.filters).some(Boolean) || !hasSlot(cluster, job)) continue;
      const open = nodesOpenTo({ ...cluster, nodes }, job);
      const keepsFlavor = ({ asks, flavor }) =>
        asks.every((ask) => flavorsOfMates(ask, places).every((name) => name === flavor));
      const canStart = cluster
        .demandsOf(job)
        .some(
          (demand) => keepsFlavor(demand) && fits(demand, open, [...cluster.placed, ...others]),
        );
      this.checker.verify("7-stalled", canStart && `${job.id} fits in the places of stalled gangs`);
    }
  }

  private add(kind: Hold["kind"], pod: Pod, durationMs: number, isFirm: boolean): void {
    const { now } = this.cluster;
    const capMs = capOf(pod.job);
    this.holds.push({
      kind,
      pod,
      until: now + (kind === "moved" ? durationMs + pod.job.graceMs : Math.min(durationMs, capMs)),
      firmUntil: isFirm ? now + Math.min(gracePeriodMs, capMs) : 0,
    });
  }

  private loosen(isAffected: (holder: Job) => boolean, keepsNodes = false): void {
    for (const hold of this.holds.filter(({ pod }) => isAffected(pod.job))) {
      hold.firmUntil = 0;
      if (!keepsNodes) hold.onNodeUntil = 0;
    }
  }
}
