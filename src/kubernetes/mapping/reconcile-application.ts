import type { Millis } from "../../core/base/time.js";
import type { AddApplication, AllocationAsk, Request } from "../../core/contract/input.js";
import { noResources, plus } from "../../core/model/resources/resources.js";
import { type Application, type ClusterBook, firstOf, nothing, type Pod } from "./cluster-book.js";
import type { Seat } from "./gang-seats.js";
import { gangOf, gather } from "./gather.js";
import { groupInCore, nameKinds } from "./kinds.js";
import { preemptionPolicyOf } from "./pod-requests.js";
import type { PodFacts } from "./read-pod.js";

/**
 * What the core has to hear of an application: that it is there, with the seats of its gang, once
 * that has come together; that it is not any more, when nobody is left who wants a node or has one.
 * One that still gathers stays restless until it is waited for no longer.
 */
export function reconcileApplication(
  book: ClusterBook,
  app: Application,
  now: Millis,
): readonly Request[] {
  book.restless.applications.delete(app);
  if (app.members.size === 0) return dissolve(book, app);
  if (app.state === "open") return [];
  const seats = gather(book, app, now);
  if (!("until" in seats)) return submit(book, app, seats);
  if (seats.until !== null) book.restless.applications.add(app);
  return [];
}

function submit(book: ClusterBook, app: Application, seats: readonly Seat[]): readonly Request[] {
  const { members, placeholders } = app;
  const first = firstOf(app);
  const gang = gangOf(book, app);
  app.state = "open";
  app.isGang = gang !== null;
  for (const seat of seats) app.seats.set(seat.name, seat);
  app.kinds = nameKinds(seats.flatMap(({ member }) => member ?? []));
  for (const pod of [...members, ...placeholders.values()]) book.restless.pods.add(pod);
  // Who holds a seat by a pod asks for it by itself.
  const withoutPod = seats.filter(({ name }) => !placeholders.has(name));
  return [
    {
      ...applicationRequest(book, app, first),
      placeholderAsk: seats.map(({ size }) => size).reduce(plus, noResources),
      ...(gang === null || typeof gang === "string"
        ? {}
        : { executionTimeoutMilliSeconds: gang.timeoutMs, gangSchedulingStyle: gang.style }),
    },
    ...withoutPod.map((seat) => seatAsk(book, app, first, seat)),
  ];
}

/** Has a pod made that holds a seat. */
export function makePod(
  book: ClusterBook,
  app: Application,
  seat: Seat,
  nodeName: string | null,
): void {
  const gang = gangOf(book, app);
  if (gang === null || typeof gang === "string") return;
  book.actions.push({ kind: "createPlaceholder", owner: firstOf(app), gang, seat, nodeName });
}

function applicationRequest(
  book: ClusterBook,
  { id, hasStarted }: Application,
  { namespace, queueName, ugi }: PodFacts,
): AddApplication {
  const tags: Record<string, string> = {
    ...book.namespaces.get(namespace)?.tags,
    namespace,
  };
  // Who runs already is taken whatever the queues say by now.
  if (hasStarted) tags["application.create.force"] = "true";
  const queue = queueName === null ? {} : { queueName };
  return { kind: "addApplication", applicationID: id, ugi, tags, ...queue };
}

function seatAsk(
  book: ClusterBook,
  app: Application,
  first: PodFacts,
  { name: allocationKey, size: resourceAsk, member, ...seat }: Seat,
): AllocationAsk {
  const taskGroupName = (member && groupInCore(app, member)) ?? seat.taskGroupName;
  const { applicationID, priority } = first;
  const preemptionPolicy = preemptionPolicyOf(book, first);
  const asked = { applicationID, allocationKey, taskGroupName, priority, resourceAsk };
  return { kind: "ask", placeholder: true, preemptionPolicy, ...asked };
}

/** Nobody is left for whom a seat could be held; who uses the id again begins afresh. */
function dissolve(book: ClusterBook, app: Application): readonly Request[] {
  const wasOpen = app.state === "open";
  forget(book, app);
  app.hasStarted = false;
  app.past.clear();
  const isLast = app.placeholders.size === 0 && book.applications.get(app.id) === app;
  if (isLast) book.applications.delete(app.id);
  return wasOpen ? [{ kind: "removeApplication", applicationID: app.id }] : [];
}

/**
 * The core has nothing of an application any more; whoever is left of it, or comes, starts anew.
 */
export function forget(book: ClusterBook, app: Application): void {
  app.state = "new";
  app.seats.clear();
  app.early.clear();
  app.kinds = new Map();
  for (const pod of [...app.members, ...app.placeholders.values()]) {
    loseRoom(book, pod);
  }
}

/** The core has nothing of a member any more; if it still wants a node, and may, it asks again. */
export function loseRoom(book: ClusterBook, pod: Pod): void {
  // What it takes as a stranger is told apart from that.
  if (pod.held.as !== "foreign") pod.held = nothing;
  book.restless.pods.add(pod);
}
