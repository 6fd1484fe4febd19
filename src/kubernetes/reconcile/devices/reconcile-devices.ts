// Applies the changes of DeviceClasses, ResourceSlices, ResourceClaims and their pods to the book.
// The core only counts devices, so each node's devices are added to its allocatable resources, and
// each pod's to its requests. For example, a node that publishes eight GPUs gets 8 of their
// resource, and a pod that claims two requests 2.
//
// The watch collects the changes, and `reconcileDevices` applies them before the nodes and pods are
// sent to the core. It sends nothing itself, but marks a node or pod as dirty or stale.

import { isSame } from "../../../core/model/resources/resources.js";
import { type ClusterBook, markDirty, markStale, replan } from "../../cache/cluster-book.js";
import { leaderWorkerSetOf } from "../../cache/devices/worker-claims.js";
import type { Pod } from "../../cache/entries.js";
import { isCostly } from "../../devices/allocate.js";
import { quote } from "../../objects/parsing/quote.js";
import {
  dropEndedPlans,
  markLeavingConsumers,
  reviewLeftovers,
  unplaceOvertaken,
} from "./leftovers.js";
import { claimKeysOf, findNeeds } from "./pod-needs.js";
import { SharedClaims } from "./shared-claims.js";

/** Applies what has changed in `book.devices.changed`, and releases the leftover claims. */
export function reconcileDevices(book: ClusterBook): void {
  const { changed, needs, users, claims, leftovers } = book.devices;
  reconcileInventory(book);
  if (changed.workers) reviewLeaders(book);
  for (const pod of changed.pods) indexPod(book, pod);
  reactToUnexpectedRemovals(book);
  for (const key of changed.claims) unplaceOvertaken(book, key);
  dropEndedPlans(book);
  for (const key of changed.claims) markLeavingConsumers(book, key);
  for (const key of changed.claims) {
    const claim = claims.get(key);
    if (claim?.allocation) reportDuplicates(book, key);
    // Any allocated claim may be a leftover, and an extended claim may be one even without an
    // allocation.
    if ((claim?.allocation || claim?.isExtended) && !leftovers.has(key))
      leftovers.set(key, book.now + leftoverGraceMs);
  }
  reviewLeftovers(book);
  for (const key of changed.claims) for (const pod of users.get(key)) changed.pods.add(pod);
  for (const uid of changed.owners) {
    const owner = book.pods.get(uid);
    if (owner !== undefined) changed.pods.add(owner);
  }
  const shared = new SharedClaims(book);
  for (const pod of changed.pods) if (!pod.facts.hasEnded) recount(book, pod, shared);
  renewSearchBudgets(book);
  if (changed.mayFit) {
    const asks = [...needs.keys()].filter(({ inCore }) => inCore.as === "ask");
    markStale(book, asks);
  }
  changed.pods.clear();
  changed.claims.clear();
  changed.owners.clear();
  changed.mayFit = false;
}

/** How long a pod has to be placed where an earlier write has allocated its claim. */
const leftoverGraceMs = 5000;

const searchBudgetPeriodMs = 60_000;

/**
 * Once a minute, gives the claims a new budget of long searches. The short searches of a claim that
 * `isCostly` may miss a solution, and without a new budget its pod could be pending for ever.
 */
function renewSearchBudgets(book: ClusterBook): void {
  const { devices, now } = book;
  if (now < devices.searchBudgetsDueAt) return;
  devices.searchBudgetsDueAt = now + searchBudgetPeriodMs;
  devices.awaitsSearchBudget = false;
  const costly = [...devices.needs].filter(([, { claims }]) =>
    claims.some(({ compiled }) => isCostly(compiled)),
  );
  for (const [pod, { claims }] of costly) {
    for (const { compiled } of claims) compiled.longSearches = 0;
    if (pod.inCore.as === "ask") markStale(book, [pod]);
  }
}

/**
 * Adds the present counts of devices to the changed nodes. If the change also affects how claims
 * are resolved, it marks every pod with devices for a recount.
 */
function reconcileInventory(book: ClusterBook): void {
  const { inventory, changed } = book.devices;
  const refreshed = inventory.refresh();
  // Even if no device has changed, a dirty node may have new facts, which lack its devices. So this
  // returns early only in a cluster without devices.
  if (refreshed === undefined && inventory.isEmpty) return;
  const { nodes = [], affectsClaims = false } = refreshed ?? {};
  for (const name of nodes === "all" ? book.nodes.keys() : nodes) {
    inventory.forget(name);
    const node = book.nodes.get(name);
    if (node !== undefined) book.dirty.nodes.add(node);
  }
  for (const node of book.dirty.nodes) {
    if (node.facts === null) inventory.forget(node.name);
    else node.facts = inventory.withDevices(node.facts);
  }
  changed.mayFit ||= refreshed !== undefined;
  changed.workers ||= affectsClaims;
  if (!affectsClaims) return;
  for (const pod of book.pods.values()) if (pod.facts.devices) changed.pods.add(pod);
  // A placeholder gets no pod if one of its resources comes from devices, and that may just have
  // changed.
  for (const app of book.applications.values())
    if (app.submission?.placeholders && !app.hasStarted) book.dirty.applications.add(app);
}

/**
 * Has each gang planned again that has not started and contains the leader pod of a
 * LeaderWorkerSet, because the claims of its future workers may have changed.
 */
function reviewLeaders(book: ClusterBook): void {
  book.devices.changed.workers = false;
  for (const app of book.applications.values()) {
    if (!app.isGang || app.hasStarted) continue;
    if ([...app.members].some(({ facts }) => leaderWorkerSetOf(facts))) replan(book, app);
  }
}

/**
 * Updates the index of the claims that a pod names, and marks those claims as changed. For a pod
 * that has ended, it records that Kubernetes is about to remove it from its claims.
 */
function indexPod(book: ClusterBook, pod: Pod): void {
  const { devices } = book;
  const { needs, users, changed, claimsByPod } = devices;
  const { uid, hasEnded } = pod.facts;
  const before = needs.get(pod)?.keys ?? [];
  const after = hasEnded ? [] : claimKeysOf(pod);
  for (const key of before) users.delete(key, pod);
  for (const key of after) users.add(key, pod);
  for (const key of [...before, ...after, ...claimsByPod.get(uid)]) changed.claims.add(key);
  if (!hasEnded) return;
  needs.delete(pod);
  changed.consumers.delete(uid);
  // A relabelled pod has not really ended: it goes on as another entry with the same UID.
  if (book.pods.get(uid)?.facts.hasEnded === false) return;
  for (const key of claimsByPod.get(uid)) devices.expectRemoval(key, [uid], book.now);
}

/**
 * Lets pending pods try again if a pod that is unbound or unknown was removed from a claim. A bound
 * pod needs none of this, because its release in the core wakes the asks that wait for its devices.
 */
function reactToUnexpectedRemovals({ devices: { changed }, pods }: ClusterBook): void {
  for (const uid of changed.consumers) changed.mayFit ||= !pods.get(uid)?.facts.nodeName;
  changed.consumers.clear();
}

/** Resolves a pod's needs again, and puts the counts of its devices into `facts.resources`. */
function recount(book: ClusterBook, pod: Pod, shared: SharedClaims): void {
  const { facts, application } = pod;
  const old = book.devices.needs.get(pod);
  const needs = findNeeds(book, pod, shared);
  if (old === undefined && needs === undefined) return;
  if (needs === undefined) book.devices.needs.delete(pod);
  else book.devices.needs.set(pod, needs);
  if (facts.nodeName !== null) rememberHolds(book, pod);
  const own = facts.resourcesWithoutDevices ?? facts.resources;
  const resources = needs?.resources ?? own;
  if (!isSame(resources, facts.resources))
    pod.facts = { ...facts, resources, resourcesWithoutDevices: own };
  const isResized = !isSame(old?.resources ?? own, resources);
  if (isResized) markDirty(book, pod);
  // A gang's plan includes the sizes of its pods.
  if (isResized && application?.isGang && old !== undefined) application.isStale = true;
  const isChanged = old?.key !== needs?.key || old?.problem !== needs?.problem;
  if (isChanged && !book.devices.plans.has(pod)) markStale(book, [pod]);
}

function rememberHolds({ devices }: ClusterBook, pod: Pod): void {
  const keys = [...devices.claimsByPod.get(pod.facts.uid)];
  const holds = keys.flatMap((key) => devices.holds.find(key) ?? []);
  // What was remembered of claims that no longer list the pod is kept.
  const earlier = devices.lastHolds.get(pod)?.filter(({ key }) => !keys.includes(key)) ?? [];
  if (holds.length > 0) devices.lastHolds.set(pod, [...earlier, ...holds]);
}

/**
 * Logs, once, that a claim has a device in common with another claim. The API server accepts that,
 * and two schedulers can cause it.
 */
function reportDuplicates(book: ClusterBook, key: string): void {
  const { devices, now } = book;
  const own = devices.holds.find(key);
  // The devices of an ending hold may rightly be given again.
  if (own === undefined || own.isReported || devices.isEnding(own, now)) return;
  for (const [id, hold] of devices.holds.rivalsOf(own)) {
    if (hold.state !== "observed" || devices.isEnding(hold, now)) continue;
    const claims = `${quote(hold.key)} and ${quote(key)}`;
    const advice = "only one scheduler may allocate a device";
    const reason = `device ${quote(id)} is allocated to both ${claims}; ${advice}`;
    book.actions.push({ kind: "report", about: "node", reason });
    own.isReported = true;
    hold.isReported = true;
    return;
  }
}
