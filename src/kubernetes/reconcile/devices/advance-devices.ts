// Gets the devices of placed pods ready, so that the pods can be bound. With dynamic resource
// allocation, the core only counts devices. Once it has placed a pod, the shim
//
// 1. chooses particular devices, which gives the pod a plan (`plan-devices.ts`);
// 2. writes the allocation, and the pod as a consumer, into each ResourceClaim (`requestWrites`);
// 3. waits until the watch shows those writes (`checkClaim`);
// 4. waits until the driver has set the devices' binding conditions (`checkConditions`).
//
// Nothing here blocks. `advanceDevices` is called again and again for the same pods, and each time
// works out from the book how far they are. Steps 3 and 4 each time out after ten minutes. The pod
// then gives up its node and avoids it for a while.

import type { Millis } from "../../../core/base/time.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import { isWritten } from "../../cache/devices/claim-writes.js";
import type { PlannedClaim, PodPlan } from "../../cache/devices/device-cache.js";
import { type Hold, hasSameDevices } from "../../cache/devices/holds.js";
import type { Pod } from "../../cache/entries.js";
import { deviceID } from "../../devices/pool.js";
import { hasRoom, shareIn } from "../../devices/usage.js";
import { sharesOf } from "../../filters/devices/device-plan.js";
import { quote } from "../../objects/parsing/quote.js";
import { avoidNode } from "../faults/denials.js";
import { type Placed, planDevices } from "./plan-devices.js";

/**
 * How far a pod or a claim is.
 *
 * - `ready`: the pod can be bound.
 * - `waiting`: a write or a binding condition is outstanding.
 * - `blocked`: another claim has yet to give up a device, so nothing may be written.
 * - `failed`: the pod must give up its node.
 */
type Progress = "ready" | "waiting" | "blocked" | "failed";

/** This is as long as kube-scheduler waits for binding conditions. */
const timeoutMs = 600_000;

/** Takes the pods of one gang, or a single pod, a step towards their bindings. */
export function advanceDevices(
  book: ClusterBook,
  batch: Iterable<Placed>,
): Exclude<Progress, "blocked"> {
  const { needs, plans } = book.devices;
  if (needs.size === 0) return "ready";
  const placed = [...batch].filter(([pod]) => needs.has(pod) || plans.has(pod));
  const unplanned = placed.filter(([pod]) => !plans.has(pod));
  if (unplanned.length > 0 && !planDevices(book, unplanned)) return "failed";
  // In a dry run, no API server would confirm the writes.
  if (book.isOffline) return "ready";
  const progresses = placed.flatMap(([pod]) => {
    const plan = plans.get(pod);
    return plan ? [new PodProgress(book, pod, plan)] : [];
  });
  const states = progresses.map((each) => each.check());
  if (states.includes("failed")) return "failed";
  if (states.every((state) => state === "ready")) return "ready";
  // The claims of a gang are written together, so one blocked pod holds back all the writes.
  if (!states.includes("blocked")) requestWrites(book, progresses);
  return "waiting";
}

/**
 * When the first placed pod stops waiting for the writes of its claims; null if none waits. Timers
 * would outlast the writes, nearly all of which show at once.
 */
export function nextWriteDeadline({ bindings, devices, now }: ClusterBook): Millis | null {
  let next: Millis | null = null;
  for (const [pod, { binding }] of devices.plans) {
    const at = binding.placedAt + timeoutMs;
    if (at > now && bindings.has(pod)) next = Math.min(next ?? at, at);
  }
  return next;
}

/**
 * Queues the claim writes of the pods that have not requested theirs yet. A claim gets one write,
 * however many of the pods share it.
 */
function requestWrites(book: ClusterBook, pods: readonly PodProgress[]): void {
  const consumersByKey = new Map<string, { name: string; uid: string }[]>();
  for (const { pod, plan } of pods) {
    if (plan.isSent) continue;
    plan.isSent = true;
    const { namespace, name, uid } = pod.facts;
    for (const planned of plan.claims) {
      if (isWritten(book, pod, planned)) continue;
      const { key, allocation, extended } = planned;
      const consumers = consumersByKey.getOrInsert(key, []);
      consumers.push({ name, uid });
      // The write for an earlier pod has this same list, so it covers this pod too.
      if (consumers.length > 1) continue;
      book.actions.push({
        kind: "reserveDevices",
        pod: pod.facts,
        nodeName: plan.binding.nodeName,
        claimName: key.slice(namespace.length + 1),
        claim: book.devices.claims.get(key) ?? null,
        allocation,
        consumers,
        extended,
      });
    }
  }
}

class PodProgress {
  constructor(
    private readonly book: ClusterBook,
    readonly pod: Pod,
    readonly plan: PodPlan,
  ) {}

  /**
   * Returns the worst progress among the pod's claims, in the order failed, blocked, waiting,
   * ready. Sets `plan.delay` to the pod's pending reason, unless it only waits for a write.
   */
  check(): Progress {
    const { book, pod, plan } = this;
    // Since its placement, the pod has become unschedulable, for example because a claim was
    // deleted.
    if (book.devices.needs.get(pod)?.problem !== undefined) return "failed";
    plan.delay = undefined;
    let progress: Progress = "ready";
    for (const claim of plan.claims) {
      const ofClaim = this.checkClaim(claim);
      if (ofClaim === "failed") return ofClaim;
      if (progress !== "blocked" && ofClaim !== "ready") progress = ofClaim;
    }
    return progress;
  }

  private checkClaim(claim: PlannedClaim): Progress {
    const { book, pod, plan } = this;
    const hold = book.devices.holds.find(claim.key);
    if (!hold || !hasSameDevices(hold.allocation, claim.allocation)) return "failed";
    const isDone = isWritten(book, pod, claim);
    // Before the write is requested, the devices must be free, or it would allocate them twice.
    // After it shows, they are checked again, because another scheduler may have written at the
    // same time. In between, the claim only waits for the write.
    const availability = isDone || !plan.isSent ? this.checkAvailability(claim, hold) : "ready";
    if (availability !== "ready") return availability;
    if (isDone) return this.checkConditions(claim);
    if (book.now < plan.binding.placedAt + timeoutMs) return "waiting";
    return this.giveUp(`${claim.subject} was not written in time`);
  }

  /**
   * Checks that a claim's devices are not taken by other claims, which another scheduler may have
   * allocated. If only ending holds are in the way, the claim is `blocked` until they end.
   *
   * @param own  the claim's own hold
   */
  private checkAvailability({ key, subject, allocation }: PlannedClaim, own: Hold): Progress {
    const { book, plan } = this;
    const stock = book.devices.inventory.stockOn(plan.binding.nodeName).devices;
    const ending = new Set<Hold>();
    // Whether each device is available if only the holds that pass `counts` use devices.
    const fitsBeside = (counts: (hold: Hold) => boolean): boolean =>
      allocation.devices.results.every((result) => {
        const id = deviceID(result);
        const device = stock.find((each) => each.id === id);
        // The node no longer lists the device. That is fine if the claim already shows it, because
        // a driver need not go on listing an allocated device.
        if (device === undefined) return own.state === "observed";
        const isOther = (hold: Hold): boolean => hold.key !== key && counts(hold);
        const share = shareIn(result);
        return result.adminAccess || hasRoom(device, share, (d) => sharesOf(book, d, isOther));
      });
    if (fitsBeside(() => true)) return "ready";
    // As a side effect, `stays` collects the ending holds.
    const stays = (hold: Hold): boolean => {
      if (book.devices.isEnding(hold, book.now)) ending.add(hold);
      return !ending.has(hold);
    };
    if (!fitsBeside(stays))
      return this.giveUp(`the devices for ${subject} are no longer available`);
    for (const { endsBy = book.now } of ending) this.wakeAt(endsBy);
    plan.delay = `waiting for other claims to release the devices for ${subject}`;
    return "blocked";
  }

  private checkConditions({ key, subject, allocation }: PlannedClaim): Progress {
    const { book, plan } = this;
    const statuses = book.devices.claims.get(key)?.devices ?? [];
    let awaited: string | undefined;
    for (const result of allocation.devices.results) {
      if (!result.bindingConditions?.length) continue;
      const isTrue = (type: string): boolean =>
        statuses.some(
          (status) =>
            deviceID(status) === deviceID(result) &&
            status.conditions.some((each) => each.type === type && each.status === "True"),
        );
      const failure = result.bindingFailureConditions?.find(isTrue);
      if (failure !== undefined) return this.giveUp(`a device of ${subject} has ${quote(failure)}`);
      awaited ??= result.bindingConditions.find((type) => !isTrue(type));
    }
    if (awaited === undefined) return "ready";
    const allocatedAt = Date.parse(allocation.allocationTimestamp ?? "");
    const deadline = (Number.isNaN(allocatedAt) ? plan.binding.placedAt : allocatedAt) + timeoutMs;
    const condition = `the condition ${quote(awaited)} of ${subject}`;
    if (book.now >= deadline) return this.giveUp(`${condition} was not met in time`);
    this.wakeAt(deadline);
    plan.delay = `waiting for ${condition}`;
    return "waiting";
  }

  private wakeAt(at: number): void {
    if (this.pod.application !== null) this.book.timers.add(this.pod.application, at);
  }

  private giveUp(reason: string): Progress {
    avoidNode(this.book, this.pod, this.plan.binding.nodeName, reason);
    return "failed";
  }
}
