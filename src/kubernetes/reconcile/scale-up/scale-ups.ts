// Asks a node autoscaler for the nodes of whole gangs. It does so with buffers of virtual pods
// (`virtual-pods.ts`). The caller of `plan` writes the buffers. They cover:
//
// - each demand that would start if the cluster had more nodes;
// - capacity that is in use without a bound pod, so that its nodes are not removed as empty. That
//   is the held places, and pods that wait for their bindings.
//
// The nodes may never all arrive, and those that do would idle. So an application with a demand has
// an *attempt*, which alternates between two phases. While `withdrawAt` is set, its nodes are
// requested. If the gang has not started by then, the request is withdrawn, and `retryAt` is set
// for a backoff. For example, with a timeout of 15 minutes, the backoffs last 7.5, 15, 22.5 and
// then always 30 minutes, plus some jitter.

import { addCount } from "../../../constraints/placed-pods.js";
import { hashOf } from "../../../core/base/hash.js";
import type { Millis } from "../../../core/base/time.js";
import {
  type CapacityNeeds,
  type CapacityQuestion,
  capacityNeeds,
  type NodeDemand,
} from "../../../query/capacity-needs.js";
import type { IsWithdrawn } from "../../../query/outstanding.js";
import { renderTime } from "../../../query/render-amount.js";
import { type Application, findFirst, firstOf, keyOf, type Pod } from "../../cache/entries.js";
import { toOneLine } from "../../objects/parsing/quote.js";
import type { PauseSettings } from "../../objects/pods/pause-pod.js";
import type { Attempt } from "../../objects/read-buffer.js";
import type { Cause, WaitingPod } from "../reports/waiting-pods.js";
import type { Shim } from "../shim.js";
import { DomainChoice } from "./domains.js";
import { IdleNodes } from "./idle-nodes.js";
import { podsOfBindings, podsOfHeldPlaces } from "./members.js";
import { type Buffer, toBuffers } from "./virtual-pods.js";

/** The most buffers in one namespace. Further gangs are left to their Unschedulable pods. */
const maxBuffersPerNamespace = 200;
const maxBackoffSteps = 4;
const maxFailedDomains = 8;
/**
 * If a gang is not submitted this long after its request's deadline, its attempt is dropped without
 * counting as a timeout. It gets a new one once it is submitted.
 */
const unsubmittedGraceMs = 60_000;

/** Decides which capacity an autoscaler is asked for, and for how long. It has no I/O. */
export class ScaleUps {
  /** By application ID. */
  readonly attempts = new Map<string, Attempt>();
  /** By application ID: until when it gets no buffers, because one was refused, and why. */
  readonly refusals = new Map<string, { readonly until: Millis; readonly reason: string }>();
  /**
   * By application ID: the pending reason that its attempt gives its pods, as of the latest plan.
   */
  private readonly causes = new Map<string, Cause>();
  /** By application ID: why its request cannot have buffers. */
  private readonly fallbacks = new Map<string, string>();
  private readonly idleNodes: IdleNodes;
  /** The time of the latest plan. */
  private now: Millis = 0;

  /** @param timeoutMs  how long a request lasts before it is withdrawn */
  constructor(
    private readonly shim: Shim,
    private readonly timeoutMs: Millis,
  ) {
    this.idleNodes = new IdleNodes(Math.floor(timeoutMs / 2));
  }

  /** Continues an attempt of the previous leader. */
  adopt(id: string, attempt: Attempt): void {
    this.attempts.set(id, attempt);
    for (const [name, since] of attempt.keptSince) this.idleNodes.keptSince.set(name, since);
  }

  /**
   * Whether an application's demand in a flavor is withdrawn: it is in a backoff, or that flavor
   * has timed out. Such a demand leaves its quota to the work behind it.
   */
  readonly isWithdrawn: IsWithdrawn = (id, flavor) => {
    const { retryAt, failedFlavors = [] } = this.attempts.get(id) ?? {};
    // "" stands for a demand without a flavor.
    return retryAt !== undefined || failedFlavors.includes(flavor ?? "");
  };

  /**
   * Advances all attempts, and returns the buffers that should exist now; undefined if the cluster
   * has no API for them. The shim must not be busy.
   *
   * @param waiting  the pending pods, whose reasons were computed with `isWithdrawn`
   */
  plan(waiting: readonly WaitingPod[], now: Millis): readonly Buffer[] | undefined {
    const { book, state, host } = this.shim;
    this.now = now;
    this.causes.clear();
    this.fallbacks.clear();
    for (const [id, { until }] of this.refusals) if (until <= now) this.refusals.delete(id);
    for (const id of this.attempts.keys()) if (this.isOver(id)) this.attempts.delete(id);
    if (!book.canScaleUp) return undefined;
    this.idleNodes.update(book);
    const placed = Map.groupBy([...book.bindings.keys()], ({ application }) => application);
    // A pod whose nodes a window closes is included too, because a buffer, unlike a pod, can avoid
    // those nodes.
    const lacking = waiting.filter(({ kind, wantsNode }) => wantsNode || kind === "window");
    const wanting = new Set(lacking.map(({ uid }) => book.pods.get(uid)?.application));
    if (state.partitions.length === 0) return [];
    const apps = [...book.applications.values()];
    const questions = apps.map(
      (app): CapacityQuestion => ({
        applicationID: app.id,
        // The first new nodes may change the pending reason, which must not end the request.
        wantsNodes: wanting.has(app) || this.attempts.get(app.id)?.withdrawAt !== undefined,
        // To an autoscaler, the nodes of placeholders without a pod look empty.
        virtualKeys: [...(app.submission?.placeholders?.values() ?? [])]
          .filter(({ isVirtual }) => isVirtual)
          .map(({ name }) => name),
        placedKeys: placed.get(app)?.map(keyOf) ?? [],
      }),
    );
    const needs = capacityNeeds(state, questions, this.isWithdrawn, host);
    const counts = new Map<string, number>();
    return apps.flatMap((app) => {
      const buffers = this.buffersOf(app, needs.get(app.id), placed.has(app));
      const { namespace = "" } = buffers[0] ?? {};
      if ((counts.get(namespace) ?? 0) + buffers.length > maxBuffersPerNamespace)
        return this.fallBack(app, "its namespace has too many");
      addCount(counts, namespace, buffers.length);
      return buffers;
    });
  }

  /**
   * Rewrites pending reasons according to the latest plan. The pods of a gang with an attempt lose
   * `wantsNode`: as Unschedulable pods, they would get nodes twice. The pods of a gang that can
   * have no buffer say why.
   */
  explain(waiting: readonly WaitingPod[]): readonly WaitingPod[] {
    return waiting.map((each) => {
      const pod = this.shim.book.pods.get(each.uid);
      const cause = pod?.inCore.as === "ask" && this.causes.get(pod.facts.applicationID);
      const note = pod && each.wantsNode && this.fallbacks.get(pod.facts.applicationID);
      if (!cause) return note ? { ...each, sentence: `${each.sentence}; ${note}` } : each;
      // A reason of the kind `never` says that the pod can never run. That is true only of the
      // present nodes, so its sentence is dropped.
      const detail = each.kind === "never" ? "" : `; ${each.sentence}`;
      return { ...each, ...cause, sentence: cause.sentence + detail };
    });
  }

  /** Leaves an application to its Unschedulable pods. */
  private fallBack({ id }: Application, reason: string): readonly Buffer[] {
    this.attempts.delete(id);
    this.causes.delete(id);
    this.fallbacks.set(id, toOneLine(`its gang gets no CapacityBuffer, because ${reason}`));
    return [];
  }

  private isOver(id: string): boolean {
    const { applications, partition, canScaleUp } = this.shim.book;
    const app = applications.get(id);
    if (!canScaleUp || app === undefined) return true;
    const { withdrawAt = Infinity } = this.attempts.get(id) ?? {};
    if (app.state !== "open" && this.now >= withdrawAt + unsubmittedGraceMs) return true;
    // If members have started or ended since the attempt began, it no longer describes what the
    // gang lacks.
    const allocated = partition?.applications.get(id)?.allocations.size ?? 0;
    const isPending = findFirst(app, ({ nodeName }) => nodeName === null) !== undefined;
    return !isPending || allocated !== this.attempts.get(id)?.allocated;
  }

  /**
   * Advances the attempt of one application, and returns its buffers.
   *
   * @param isBinding  whether it has pods that are placed but not bound yet
   */
  private buffersOf(
    app: Application,
    needs: CapacityNeeds | undefined,
    isBinding: boolean,
  ): readonly Buffer[] {
    const { book } = this.shim;
    const { demands = [], holdsPlaces, places = [], placed = [] } = needs ?? {};
    // Most applications need no nodes and have no capacity to keep.
    const isConcerned = demands.length > 0 || holdsPlaces || app.submission?.placeholders?.size;
    if (!isConcerned && !isBinding && !this.attempts.has(app.id)) return [];
    const refusal = this.refusals.get(app.id);
    if (refusal !== undefined) return this.fallBack(app, refusal.reason);
    if (findFirst(app, usesClaims)) return this.fallBack(app, "it uses ResourceClaims");
    const attempt = this.updateAttempt(app, demands[0]);
    const requested = attempt?.withdrawAt === undefined ? [] : demands;
    // A requested demand may include the very member that a place is held for. That place is left
    // out, or its capacity would be asked for twice.
    const kept = places.filter(({ isTakenByDemand }) => !isTakenByDemand || requested.length === 0);
    // These virtual pods keep existing nodes, and do not time out.
    const keepers = [...podsOfHeldPlaces(book, kept), ...podsOfBindings(book, placed)];
    if (attempt === undefined) return toBuffers(app.id, keepers, book.settings);
    const all = requested.flatMap((each) => new DomainChoice(this.shim, each, attempt).listPods());
    const pods = this.idleNodes.restrict(all, attempt, this.now);
    const cause = causeOf(attempt);
    if (cause !== undefined) this.causes.set(app.id, cause);
    // If the backoff is over, clear it, so that the next plan sees the application's demand again.
    if (this.now >= (attempt.retryAt ?? Infinity)) attempt.retryAt = undefined;
    const buffers = toBuffers(app.id, [...pods, ...keepers], book.settings);
    // An attempt survives a failover only in a buffer, so there must be one even during a backoff.
    if (buffers.length === 0) buffers.push(...emptyBufferOf(app, book.settings));
    return buffers.map((each) => ({ ...each, attempt }));
  }

  /**
   * Begins, times out or ends the attempt of an application, and returns it if it still has one.
   *
   * @param demand  its first demand; undefined if more nodes would not help it now
   */
  private updateAttempt(
    { id, state }: Application,
    demand: NodeDemand | undefined,
  ): Attempt | undefined {
    const known = this.attempts.get(id);
    // An application with an attempt can be outside the core after a failover, when its gang first
    // waits briefly for its missing members.
    if (known?.retryAt !== undefined || state !== "open") return known;
    if (demand === undefined) {
      // More nodes would not help, so the request ends.
      // - An attempt that has timed out is kept, so that its next backoff is longer.
      // - If flavors have failed, the demand may be missing only because none is left to try. So
      //   they are cleared. A backoff that ends at once (`retryAt` is now) then lets the next plan
      //   begin with the first flavor again.
      const retryAt = known?.failedFlavors.length ? this.now : undefined;
      if (known?.failures)
        Object.assign(known, { retryAt, withdrawAt: undefined, failedFlavors: [] });
      else this.attempts.delete(id);
      return this.attempts.get(id);
    }
    const allocated = this.shim.book.partition?.applications.get(id)?.allocations.size ?? 0;
    const attempt = known ?? {
      allocated,
      failures: 0,
      domains: {},
      failedDomains: [],
      failedFlavors: [],
      keptSince: [],
    };
    this.attempts.set(id, attempt);
    attempt.withdrawAt ??= this.now + this.timeoutMs;
    if (this.now >= attempt.withdrawAt) this.timeOut(attempt, demand);
    return attempt;
  }

  /**
   * Withdraws a request and begins its backoff. The next request avoids the topology domains of
   * this one or, if it had none left to try, its flavor.
   */
  private timeOut(attempt: Attempt, { first, queue, flavor }: NodeDemand): void {
    const application = first.applicationID;
    const reason = `its nodes${renderDomains(attempt)} did not all arrive in time`;
    // A request that has chosen no domain had none left to try.
    const tried = Object.values(attempt.domains);
    attempt.failedDomains =
      tried.length === 0 ? [] : [...attempt.failedDomains, ...tried].slice(-maxFailedDomains);
    if (tried.length === 0 && flavor !== undefined) attempt.failedFlavors.push(flavor);
    // Two gangs each got half of the last nodes of a pool, and time out together. If they returned
    // together, that would repeat. So each backoff gets a jitter: a 32-bit hash divided by 2^33,
    // which is between 0 and 0.5 steps. A step is half a timeout. A hash is the same under every
    // leader.
    const jitter = (hashOf(`${application} ${attempt.failures}`) >>> 0) / 2 ** 33;
    attempt.failures += 1;
    const steps = Math.min(attempt.failures, maxBackoffSteps) + jitter;
    const retryAt = this.now + Math.floor((steps * this.timeoutMs) / 2);
    Object.assign(attempt, { retryAt, withdrawAt: undefined, domains: {} });
    this.shim.book.onDecision?.({
      event: "scale-up-timed-out",
      application,
      queue,
      reason,
      retryAt: renderTime(retryAt),
    });
  }
}

/** Whether a pod gets devices through ResourceClaims, which a virtual pod cannot have. */
function usesClaims({ devices, resourcesWithoutDevices }: Pod["facts"]): boolean {
  return Boolean(devices?.claims ?? resourcesWithoutDevices);
}

function emptyBufferOf(app: Application, settings: PauseSettings): readonly Buffer[] {
  const pod = { namespace: firstOf(app).namespace, labels: {}, constraints: null, resources: {} };
  return toBuffers(app.id, [pod], settings).map((buffer) => ({ ...buffer, replicas: 0 }));
}

/** The pending reason for the phase of an attempt; undefined between two phases. */
function causeOf(attempt: Attempt): Cause | undefined {
  const { withdrawAt, retryAt } = attempt;
  if (retryAt !== undefined) {
    const sentence =
      "the nodes for its gang did not all arrive, " +
      `so the request to the autoscaler is withdrawn until ${renderTime(retryAt)}`;
    return { kind: "scale-up-backoff", sentence, wantsNode: false };
  }
  if (withdrawAt === undefined) return undefined;
  const sentence =
    `its gang waits until ${renderTime(withdrawAt)} ` +
    `for the autoscaler to add nodes${renderDomains(attempt)}`;
  return { kind: "scale-up", sentence, wantsNode: false };
}

/** Renders the domains that an attempt has chosen, as in " in zone=a"; empty if it has none. */
function renderDomains({ domains }: Attempt): string {
  const labels = Object.values(domains).flatMap((each) => Object.entries(each));
  return labels.length === 0
    ? ""
    : ` in ${[...new Set(labels.map((label) => label.join("=")))].join(", ")}`;
}
