import type { Millis } from "../../core/base/time.js";
import type { AddApplication } from "../../core/contract/input.js";
import { sharedSlotTag } from "../../core/model/application/shared-slot.js";
import { noResources, plus } from "../../core/model/resources/resources.js";
import { type ClusterBook, groupKeyOf, jobKeyOf } from "../cache/cluster-book.js";
import { type Application, firstOf } from "../cache/entries.js";
import { isSchedulable } from "../cache/pod-state.js";
import type { GangPlan, Submission } from "../cache/submission.js";
import type { Gang } from "../objects/declarations/gang.js";
import type { Texts } from "../objects/parsing/object-meta.js";
import { quote } from "../objects/parsing/quote.js";
import type { Report } from "../objects/parsing/read-amounts.js";
import type { PodFacts } from "../objects/pods/read-pod.js";
import { findGang } from "./gangs/find-gang.js";
import { existingSlots, planGang, type Wait } from "./gangs/plan-gang.js";
import { findUnit } from "./subgroups/find-unit.js";

/** A submission that has not been sent yet. */
export type PlannedSubmission = Submission & { readonly request: AddApplication };

/** What the core should be sent for an application as it is now, or what it waits for. */
export function planSubmission(
  book: ClusterBook,
  app: Application,
  warn: Report = () => {},
): PlannedSubmission | Wait {
  const first = app.detachedFrom ?? firstOf(app);
  const unit = findUnit(book, first);
  const owner = unit?.owner ?? first;
  const group = unit ?? book.podGroups.get(groupKeyOf(first));
  for (const warning of group?.warnings ?? []) {
    warn(`PodGroup ${quote(first.podGroup)}: ${warning}`);
  }
  const gang = findGang(book, app);
  if (gang === null && hasTopologyRequest(book, first))
    warn("The topology request is ignored: the pod is not in a gang.");
  const outcome = planStart(book, app, gang, warn);
  const isWait = outcome !== null && "until" in outcome;
  // Bound pods are charged to their queue in any case.
  if (isWait && !app.hasStarted) return outcome;
  const rejection = isWait ? null : findRejection(book, app, outcome);
  const plan = isWait || rejection !== null ? null : outcome;
  const slots = plan?.slots ?? (app.hasStarted ? existingSlots(app) : []);
  const keptQueue = app.hasStarted ? app.submission?.queueName : undefined;
  const queueName = keptQueue ?? owner.queueName ?? resolveFlatQueue(book, owner);
  const runTimeLimitMs = runTimeLimitOf(book, app);
  const request: AddApplication = {
    kind: "addApplication",
    applicationID: app.id,
    ugi: owner.ugi,
    tags: tagsOf(book, app, first),
    ...(queueName && { queueName }),
    ...(runTimeLimitMs && { runTimeLimitMs }),
    // The core rejects a total above the queue's maximum. Other schedulers let such a gang wait.
    placeholderAsk:
      plan !== null && !app.hasStarted && first.podGroupFormat === undefined && !first.flatQueueName
        ? plan.total
        : slots.map(({ size }) => size).reduce(plus, noResources),
    ...(plan && {
      gang: plan.declaration,
      executionTimeoutMilliSeconds: plan.gang.timeoutMs,
      gangSchedulingStyle: plan.gang.style,
    }),
  };
  const placeholders =
    slots.length === 0 ? null : new Map(slots.map((slot) => [slot.name, { ...slot }]));
  return {
    request,
    plan,
    queueName,
    blocker: typeof gang === "string" ? gang : rejection,
    placeholders,
    hasBound: false,
    isDraining: false,
  };
}

function tagsOf(book: ClusterBook, { hasStarted }: Application, first: PodFacts): Texts {
  return {
    ...book.namespaces.get(first.namespace)?.tags,
    namespace: first.namespace,
    ...(hasStarted && { "application.create.force": "true" }),
    ...(findUnit(book, first)?.sharesSlot && { [sharedSlotTag]: "true" }),
  };
}

function findRejection(book: ClusterBook, app: Application, plan: GangPlan | null): string | null {
  const known = app.hasStarted ? book.rejectedGangs.get(app) : undefined;
  return known && known.declaration === JSON.stringify(plan?.declaration) ? known.reason : null;
}

function hasTopologyRequest({ jobs }: ClusterBook, pod: PodFacts): boolean {
  return Boolean(pod.podSet ?? pod.gangDefaults?.topology ?? jobs.get(jobKeyOf(pod))?.topology);
}

function planStart(
  book: ClusterBook,
  app: Application,
  gang: Gang | null | string,
  warn: Report,
): GangPlan | Wait | null {
  const backoff = book.backoffs.get(app);
  if (backoff !== undefined && backoff.until > book.now) return backoff;
  if (typeof gang === "string") return { reason: gang, until: null };
  if (!app.hasStarted && ![...app.members].some((pod) => isSchedulable(book, pod))) {
    return { reason: "none of its pods can be scheduled yet", until: null };
  }
  return gang === null || app.hasTimedOut ? null : planGang(book, app, gang, warn);
}

/** The queue that a pod or its PodGroup names in the way of Volcano, KAI or Kueue. */
export function flatQueueOf(book: ClusterBook, pod: PodFacts): string | undefined {
  const declared = book.podGroups.get(groupKeyOf(pod))?.queue;
  // Volcano fills in "default" where the user names no queue.
  return declared === "default" ? pod.flatQueueName : (declared ?? pod.flatQueueName);
}

/** Such names have no path: they mean the one queue of that name, at any depth. */
function resolveFlatQueue(book: ClusterBook, pod: PodFacts): string | undefined {
  const name = flatQueueOf(book, pod);
  if (name === undefined) return undefined;
  const suffix = `.${name.toLowerCase()}`;
  const paths = [...(book.partition?.queues.keys() ?? [])].filter((path) => path.endsWith(suffix));
  return paths.length === 1 ? paths[0] : name;
}

/** The longest limit among the members, provided that each has one. */
function runTimeLimitOf(book: ClusterBook, { members }: Application): Millis | undefined {
  let longest = 0;
  for (const { facts } of members) {
    const sources = [facts, book.jobs.get(jobKeyOf(facts)), book.podGroups.get(groupKeyOf(facts))];
    const limits = sources.flatMap((source) => source?.runTimeLimitMs ?? []);
    // A driver's limit covers the pods that it creates.
    if (facts.isOriginator && limits.length > 0) return Math.min(...limits);
    longest = Math.max(longest, Math.min(...limits));
  }
  return Number.isFinite(longest) ? longest : undefined;
}
