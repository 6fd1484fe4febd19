import { isRestarting } from "../index/asks/eligibility.js";
import type { ApplicationEntry, QueueEntry, QuotaScope } from "../index/entries.js";
import { retryUnitSearches, usesGangPreemption } from "../index/preemption/preemptor-rules.js";
import { markScopesFreed } from "../index/waiting/mark-freed.js";
import { isRunningState } from "../model/profile/life-cycle.js";
import { markApplicationDirty, markQueueDirty, markUsageDirty } from "./view.js";

/**
 * Adds an application to, or removes it from, its queues' running and slot counts. Source: I-25,
 * Q-92, Q-93.
 */
export function countState(app: ApplicationEntry, one: 1 | -1): void {
  if (one < 0) markScopesFreed(app);
  else refreshKeptSlot(app);
  if (app.life.state === "Starting") app.queue.starting += one;
  if (!occupiesSlot(app)) return;
  // A preemptor may lack only this slot, and no freed node would wake it.
  if (one < 0 && app.realCount + app.placeholderCount === 0) retryUnitSearches(app.partition);
  const running = isRunningState(app.life.state);
  for (let queue: QueueEntry | null = app.queue; queue !== null; queue = queue.parent) {
    if (!app.sharesSlot && !app.life.waivesSlot) queue.slotsTaken += one;
    if (!running) continue;
    queue.running += one;
    markQueueDirty(app.partition, queue);
  }
}

/**
 * An idle application keeps its slot while it has placeholders, because members replace those
 * without waiting for a slot. This also lists the applications that may waive theirs.
 * Source: Q-93, C-26.
 */
export function refreshKeptSlot(app: ApplicationEntry): void {
  if (app.sharesSlot || !app.partition.options.restartsNeedSlot) return;
  const mayWaive = isRestarting(app) && app.scopes.some((scope) => scope.maxApplications > 0);
  app.partition.restarting[mayWaive || app.life.waivesSlot ? "add" : "delete"](app);
  const keepsSlot = app.realCount + app.placeholderCount > 0 && !occupiesSlot(app);
  if (keepsSlot === app.keepsSlot) return;
  app.keepsSlot = keepsSlot;
  for (const scope of app.scopes)
    if (scope.kind === "queue") scope.slotsTaken += keepsSlot ? 1 : -1;
}

/** Whether an application takes up an application slot of a queue, user or group. */
export function occupiesSlotAt(app: ApplicationEntry, { kind }: QuotaScope): boolean {
  if (app.sharesSlot || app.life.waivesSlot) return false;
  return kind === "queue" ? occupiesSlot(app) || app.keepsSlot : app.life.counted;
}

/** Whether an application occupies an application slot, or shares one. Source. */
export function occupiesSlot({ life }: ApplicationEntry): boolean {
  return isRunningState(life.state) || (life.state === "Accepted" && life.started);
}

/** Frees the queue, user and group slots of a restarting application, or takes them back. */
export function setSlotWaived(app: ApplicationEntry, isWaived: boolean): void {
  countState(app, -1);
  if (isWaived) app.life.waivesSlot = true;
  else delete app.life.waivesSlot;
  setCounted(app, !isWaived);
  refreshCounted(app);
  countState(app, 1);
  markUsageDirty(app);
  markApplicationDirty(app);
  app.partition.reservations.invalidateAll();
}

/** Notes that a member of an application was placed for the first time. */
export function markStarted(app: ApplicationEntry): void {
  if (app.life.started) return;
  countState(app, -1);
  app.life.started = true;
  countState(app, 1);
}

/**
 * Marks an application that lost all allocations as unstarted, freeing its queue, user and group
 * slots. Source: L-11.
 */
export function markUnstarted(app: ApplicationEntry): void {
  countState(app, -1);
  setCounted(app, false);
  markUsageDirty(app);
  app.life.started = false;
  app.placeholdersPlaced.fill(0);
  countState(app, 1);
}

/**
 * Counts an application for its user and group from its first allocation until it has neither
 * allocations nor asks, or becomes unstarted. Source, L-11.
 */
export function refreshCounted(app: ApplicationEntry): void {
  const holds = app.realCount + app.placeholderCount > 0;
  const wants = app.pendingCount + app.replacingCount > 0;
  const counted = holds || (app.life.counted && wants);
  if (counted === app.life.counted) return;
  setCounted(app, counted);
  if (!counted) markScopesFreed(app);
}

/** Adds an application to, or removes it from, its user's and group's counts. */
export function setCounted(app: ApplicationEntry, counted: boolean): void {
  const one = Number(counted) - Number(app.life.counted);
  app.life.counted = counted;
  if (!app.sharesSlot) for (const usage of app.usages) usage.slotsTaken += one;
}

/** Whether it waits for victims. In YuniKorn, a preemptor keeps no slot meanwhile. */
export function keepsSlotToPreempt(app: ApplicationEntry): boolean {
  return app.nominatedCount > 0 || (app.preemptingCount > 0 && usesGangPreemption(app.partition));
}

/** An application keeps a slot while capacity is nominated or held for it. */
export function trackNominee(app: ApplicationEntry): void {
  for (const scope of app.scopes) {
    scope.nominees ??= new Set();
    scope.nominees[keepsSlotToPreempt(app) || app.held !== null ? "add" : "delete"](app);
  }
}
