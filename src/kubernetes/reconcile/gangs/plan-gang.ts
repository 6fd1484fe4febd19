import type { Millis } from "../../../core/base/time.js";
import {
  amountOf,
  isZero,
  noResources,
  plus,
  typesOf,
} from "../../../core/model/resources/resources.js";
import { type ClusterBook, groupKeyOf } from "../../cache/cluster-book.js";
import { type Application, firstOf } from "../../cache/entries.js";
import { isSchedulable } from "../../cache/pod-state.js";
import type { GangPlan, PlaceholderSlot } from "../../cache/submission.js";
import type { Gang, TaskGroup } from "../../objects/declarations/gang.js";
import { groupApplicationID } from "../../objects/declarations/pod-group-spec.js";
import { quote } from "../../objects/parsing/quote.js";
import type { Report } from "../../objects/parsing/read-amounts.js";
import { placeholderName } from "../../objects/pods/placeholder-pod.js";
import { findUnit } from "../subgroups/find-unit.js";
import { declareGang } from "./declaration.js";
import { countTiedSurplus, type Minimum, type Shortfall, selectMinimum } from "./minimum.js";
import { countNeverBound } from "./start-deadline.js";

/** Why an application is not submitted to the core yet. */
export interface Wait {
  readonly reason: string;
  /** When to look again; null: only a change in the cluster helps. */
  readonly until: Millis | null;
}

/** YuniKorn's default placeholder timeout. */
const softTimeoutMs = 15 * 60_000;

/** Plans the submission of a gang. Null: its pods are scheduled one by one. */
export function planGang(
  book: ClusterBook,
  app: Application,
  gang: Gang,
  warn: Report,
): GangPlan | Wait | null {
  const minimum = selectMinimum(book, app, gang);
  const { pods, shortfalls, hasStarted } = minimum;
  const wait = hasStarted ? undefined : waitForMembers(book, app, gang, minimum);
  if (wait !== undefined) return wait;
  const slots = hasStarted ? existingSlots(app) : shortfalls.flatMap((each) => slotsFor(app, each));
  const faults = new Set<string>();
  const refuse = (fault: string) => faults.add(fault);
  const declaration = declareGang(book, app, gang, minimum, { refuse, warn });
  const { taskGroups, disruption } = declaration;
  if (faults.size > 0 && !hasStarted) return { reason: [...faults].join("; "), until: null };
  if (taskGroups.every(({ minMember }) => minMember === 0)) return null;
  const total = [...pods.map((pod) => pod.resources), ...slots.map(({ size }) => size)].reduce(
    plus,
    noResources,
  );
  const group = book.podGroups.get(groupKeyOf(firstOf(app)));
  const isWholeGroup =
    group && app.id === groupApplicationID(group.namespace, group.name, group.format);
  const minResources = (isWholeGroup && group.minResources) || noResources;
  if (typesOf(total).some((type) => amountOf(minResources, type) > amountOf(total, type))) {
    warn("spec.minResources of the PodGroup is ignored: its minMember pods request less.");
  }
  // Controllers also create groups of one, which must run in queues that accept no gangs.
  const isTrivial =
    pods.length === 1 && shortfalls.length === 0 && disruption === "member" && pods[0]?.podGroup;
  if (isTrivial && [declaration, ...taskGroups].every(({ topology }) => !topology)) return null;
  return {
    gang,
    declaration,
    slots,
    total,
    tiedSurplus: countTiedSurplus(book, app, gang),
    startSize: hasStarted ? countNeverBound(book, app, minimum) : pods.length,
  };
}

/** Undefined: the gang can be submitted. Null: a Soft gang has timed out. */
function waitForMembers(
  book: ClusterBook,
  app: Application,
  gang: Gang,
  { pods, shortfalls }: Minimum,
): Wait | null | undefined {
  const incomplete = shortfalls.filter(({ missing }) => missing > 0);
  const blocked = [...app.members].find(
    (pod) =>
      !pod.facts.isLeaving &&
      !isSchedulable(book, pod) &&
      incomplete.some(({ group }) => group.name === pod.facts.taskGroupName),
  );
  if (blocked)
    return {
      reason: `gang member ${quote(blocked.facts.name)} cannot be scheduled yet`,
      until: null,
    };
  const [first] = [...incomplete, ...shortfalls];
  if (first === undefined) {
    const fixesDomain = gang.hasNoMinimum || findUnit(book, firstOf(app))?.fixesDomain;
    return fixesDomain ? waitForSurplus(book, app) : undefined;
  }
  const { name, minMember } = first.role ?? first.group;
  const reason = `group ${quote(name)} has ${first.present} of ${minMember} members`;
  const isSoft = gang.style === "Soft";
  // A driver creates the missing members only once it runs.
  const hasDriver = isSoft && pods.some(({ isOriginator }) => isOriginator);
  if (
    incomplete.every(({ group }) => hasSize(group) || (hasDriver && !isZero(group.minResource)))
  ) {
    const until = app.joinedAt + book.settings.gatherMs;
    return until <= book.now || app.placeholders.size > 0 ? undefined : { reason, until };
  }
  const until = isSoft ? app.joinedAt + (gang.timeoutMs || softTimeoutMs) : null;
  return until !== null && until <= book.now ? null : { reason, until };
}

/** The first pod fixes the domain, so the core should see the pods that are still being created. */
function waitForSurplus(
  { now, settings: { gatherMs } }: ClusterBook,
  app: Application,
): Wait | undefined {
  const until = Math.min(app.joinedAt + gatherMs, firstOf(app).createdAt + 5 * gatherMs);
  return until <= now ? undefined : { reason: "waiting for further pods of its group", until };
}

/** Whether a placeholder would reserve more than a pod slot. */
function hasSize({ minResource }: TaskGroup): boolean {
  return typesOf(minResource).some((type) => type !== "pods");
}

/** The placeholders whose pods exist. */
export function existingSlots({ placeholders }: Application): readonly PlaceholderSlot[] {
  return [...placeholders.values()]
    .filter(({ facts, releaseType }) => releaseType === null && !facts.isLeaving)
    .map(({ facts }) => ({
      name: facts.name,
      taskGroupName: facts.taskGroupName ?? "",
      size: facts.resources,
    }));
}

/** Existing placeholder pods are used first. */
function slotsFor(
  app: Application,
  { group, present, missing }: Shortfall,
): readonly PlaceholderSlot[] {
  const { name: taskGroupName, minResource: size } = group;
  const slots = existingSlots(app)
    .filter((slot) => slot.taskGroupName === taskGroupName)
    .slice(0, missing);
  const owner = firstOf(app);
  for (let number = present; slots.length < missing; number++) {
    const name = placeholderName(owner, group, number);
    if (!app.placeholders.has(name)) slots.push({ name, taskGroupName, size });
  }
  return slots;
}
