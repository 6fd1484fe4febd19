import { ascending, compare, inOrder, type Order } from "../base/order.js";
import type { Size } from "../model/resources/amounts.js";
import type { ApplicationRank } from "../policy/application-order.js";
import { askOrder } from "../policy/ask-order.js";
import { confinedKey, courseOf, holdOf, isConfined, usesStartGate } from "./course.js";
import { goOn, leaveDoors } from "./door.js";
import type { ApplicationEntry, AskStanding, Bundle, GroupEntry, MemberEntry } from "./entries.js";
import { isWay, Line, type Way } from "./line.js";
import { OrderedList } from "./ordered.js";

/** The order in which asks are tried. Source: Q-147. */
export const memberOrder: Order<MemberEntry> = (a, b) => askOrder(a.shape, b.shape);

/** The order in which a task group's placeholders are replaced. Source: G-30. */
export const placeholderOrder: Order<MemberEntry> = (a, b) =>
  a.order - b.order || compare(a.shape.key, b.shape.key);

/** The order of a leaf's ask sets: by application, then by first ask. */
export function bundleOrder(order: Order<ApplicationRank>): Order<Bundle> {
  return (a, b) => {
    if (a.app !== b.app)
      return a.app.rank === null || b.app.rank === null ? 0 : order(a.app.rank, b.app.rank);
    const [ask, other] = [a.asks.first, b.asks.first];
    return ask === undefined || other === undefined ? 0 : memberOrder(ask, other);
  };
}

/** The order of reserved asks, which is independent of the queue's order. Source: C-18. */
export const claimOrder: Order<Bundle> = inOrder(
  ascending((bundle) => bundle.asks.first?.claim?.madeAt ?? 0),
  ascending((bundle) => bundle.asks.first?.shape.key ?? ""),
  ascending((bundle) => bundle.app.submission.id),
);

/** Adds a pending ask to its ask set. */
export function enlist(ask: MemberEntry): void {
  const bundle = bundleFor(ask);
  loosen(bundle);
  bundle.asks.insert(ask);
  ask.bundle = bundle;
}

/** Removes an ask that is no longer pending, or is to be skipped, from its ask set. */
export function delist(ask: MemberEntry): void {
  const { bundle } = ask;
  if (bundle === null) return;
  loosen(bundle);
  bundle.asks.remove(ask);
  ask.bundle = null;
}

/** An application's pending placeholders, by size. */
export function placeholdersOf({ bundles }: ApplicationEntry): Bundle[] {
  return [...bundles.values()].filter(({ placeholder, asks }) => placeholder && asks.size > 0);
}

/** Moves an ask to the set with the same node filter key. Empty: not known yet. */
export function sortBy(conditions: string, ask: MemberEntry): void {
  delist(ask);
  ask.conditions = conditions;
  enlist(ask);
}

/** Unindexes an ask set from its class, before its sort keys change. */
export function loosen(bundle: Bundle): void {
  if (bundle.isLoose) return;
  bundle.isLoose = true;
  bundle.app.loose.push(bundle);
  bundle.line?.part(bundle);
}

/** Indexes an application's unindexed ask sets, adding the eligible ones to their classes. */
export function placeBundles(app: ApplicationEntry): void {
  for (const bundle of app.loose) {
    const { line: old } = bundle;
    bundle.isLoose = false;
    bundle.line = bundle.asks.size === 0 ? null : lineFor(bundle);
    bundle.line?.join(bundle);
    if (bundle.asks.size === 0) dropBundle(bundle);
    if (old !== null && old.bundles.size === 0) dropLine(app, old);
  }
  app.loose.length = 0;
}

/** Marks a placeholder as replaceable. */
export function offerPlaceholder(group: GroupEntry, placeholder: MemberEntry): void {
  group.free.insert(placeholder);
  refreshHold(placeholder.app, group);
}

/** Marks a placeholder as no longer replaceable. */
export function withdrawPlaceholder(group: GroupEntry, placeholder: MemberEntry): void {
  group.free.remove(placeholder);
  refreshHold(placeholder.app, group);
}

/** Recomputes whether a task group's members must wait for placeholders. */
export function refreshHold(app: ApplicationEntry, group: GroupEntry): void {
  const hold = holdOf(app, group);
  if (hold === group.hold) return;
  group.hold = hold;
  for (const bundle of group.bundles) loosen(bundle);
}

/** Adds a task group and links its existing members. */
export function addGroup(app: ApplicationEntry, group: GroupEntry): void {
  app.groups.set(group.name, group);
  for (const bundle of app.bundles.values()) {
    if (bundle.group === group.name) group.bundles.add(bundle);
  }
}

/** Requeues a changed application that is scheduled as a whole. */
export function retryWhole({ queue, submission }: ApplicationEntry): void {
  if (queue.settings.backoff === 0) return;
  const line = queue.lines.get(wholeKey(submission.id));
  if (line !== undefined && line.stays.length > 0) goOn(line);
}

/** In a leaf with backoff, all asks of an application form one class. Source: C-38. */
const wholeKey = (applicationID: string) => `placement ${applicationID}`;

function bundleFor(ask: MemberEntry): Bundle {
  const { app, shape, size, conditions } = ask;
  const { placeholder, requiredNode } = shape;
  const group = placeholder ? null : shape.taskGroupName;
  const kind = placeholder ? "placeholder" : group === null ? "plain" : `member ${group}`;
  const standing = standingOf(ask);
  // Reservations are per ask, so a reserved ask has its own set.
  const apart =
    standing === "claim"
      ? ` claim ${shape.arrival}`
      : standing === "nominated"
        ? ` nominated on ${ask.claim?.node?.id}`
        : apartness(standing, requiredNode);
  const key = withConditions(conditions, `${confinedKey(ask)}${size.key} ${kind}${apart}`);
  const known = app.bundles.get(key);
  if (known !== undefined) return known;
  const asks = new OrderedList(memberOrder);
  const alike = { size, placeholder, group, conditions, standing, requiredNode };
  const bundle: Bundle = { app, key, ...alike, asks, line: null, isLoose: false };
  app.bundles.set(key, bundle);
  if (group !== null) app.groups.get(group)?.bundles.add(bundle);
  return bundle;
}

function standingOf({ claim, isRipe }: MemberEntry): AskStanding {
  if (claim !== null) return claim.nominated ? "nominated" : "claim";
  return isRipe ? "ripe" : "fresh";
}

/** The key suffix that separates asks of equal size; usually empty. */
function apartness(standing: AskStanding, requiredNode: string | null): string {
  if (requiredNode !== null) return ` on ${requiredNode}`;
  return standing === "fresh" ? "" : ` ${standing}`;
}

/** Other keys start with a size or a word, so they cannot collide with this one. */
function withConditions(conditions: string, key: string): string {
  return conditions === "" ? key : `(${conditions.length} ${conditions}) ${key}`;
}

/** Whether the class of equivalent asks with this node filter is on a wait list. */
export function isHeld(ask: MemberEntry, conditions: string): boolean {
  const line = ask.app.queue.lines.get(placementKey(ask, conditions));
  return line !== undefined && line.stays.length > 0;
}

function dropBundle(bundle: Bundle): void {
  bundle.app.bundles.delete(bundle.key);
  if (bundle.group !== null) bundle.app.groups.get(bundle.group)?.bundles.delete(bundle);
}

/** The class of an ask set; null if its own application makes it ineligible. */
function lineFor(bundle: Bundle): Line | null {
  const { queue } = bundle.app;
  const course = courseOf(bundle);
  if (!isWay(course) && course !== "gang") return null;
  const key = sharedKey(bundle, course);
  const known = queue.lines.get(key);
  if (known !== undefined) {
    // An infeasible gang may have changed since.
    if ((course === "gang" || isAlone(bundle)) && known.stays.length > 0) goOn(known);
    return known;
  }
  const gangs = usesStartGate(bundle.app) ? queue.gate : queue.placement;
  const line = new Line(key, queue.order, course === "gang" ? gangs : queue[course]);
  queue.lines.set(key, line);
  return line;
}

/** The class key: everything that decides an ask set's outcome, except its position. */
function sharedKey(bundle: Bundle, course: Way | "gang"): string {
  const { app, size } = bundle;
  if (course === "claim") return `claim ${app.submission.id} ${app.stance} ${bundle.key}`;
  if (course === "takeover") return `takeover ${app.submission.id}`;
  if (course === "placement") {
    if (app.queue.settings.backoff > 0) return wholeKey(app.submission.id);
    return isAlone(bundle)
      ? `alone ${app.submission.id} ${app.stance} ${bundle.key}`
      : confinedKey(bundle.asks.first) + keyFor(bundle, bundle.conditions);
  }
  if (app.queue.settings.confinesNeverPreempt && app.gangState?.demand.asks.some(isConfined)) {
    return `confined ${app.submission.id}`;
  }
  if (app.gangState !== null && !usesStartGate(app)) {
    const { live, conditions, demand } = app.gangState;
    if (live + app.nominatedCount > 0) return `members of ${app.submission.id}`;
    return withConditions(conditions, `members ${demand.key} ${app.stance} ${app.payer}`);
  }
  const { wholeGang, pendingPlaceholders, stance, payer } = app;
  const kind = `${wholeGang.key} ${size.key} ${stance} ${payer}`;
  if (app.partition.choices.startGate === "quota") return `gang ${kind}`;
  // Under `fit` a gang starts whole, so one with mixed sizes has its own class.
  if (app.nominatedCount > 0 || hasOtherPlaceholders(app, size))
    return `gang of ${app.submission.id}`;
  return `gang ${pendingPlaceholders} x ${kind}`;
}

/** The key shared by a leaf's asks that succeed or fail for the same reasons. */
export function placementKey(ask: MemberEntry, conditions: string): string {
  const { app, size, shape } = ask;
  const { requiredNode } = shape;
  if (ask.bundle !== null && isAlone(ask.bundle)) return `ask ${shape.arrival}`;
  return (
    confinedKey(ask) + keyFor({ app, size, standing: standingOf(ask), requiredNode }, conditions)
  );
}

function keyFor(
  { app, size, standing, requiredNode }: Pick<Bundle, "app" | "size" | "standing" | "requiredNode">,
  conditions: string,
): string {
  const apart = apartness(standing, requiredNode);
  return withConditions(conditions, `${size.key}${apart} ${app.stance} ${app.payer}`);
}

/** Ends at the first of another size: a gang may have thousands. */
function hasOtherPlaceholders({ bundles }: ApplicationEntry, { key }: Size): boolean {
  for (const { placeholder, size } of bundles.values()) {
    if (placeholder && size.key !== key) return true;
  }
  return false;
}

function dropLine({ queue }: ApplicationEntry, line: Line): void {
  leaveDoors(line);
  // During reindexing, another class may already have this key.
  if (queue.lines.get(line.key) === line) queue.lines.delete(line.key);
}

/** Whether asks fare unlike others of their size: by a nominated node, a domain or a repair. */
function isAlone({ standing, app: { gangState } }: Bundle): boolean {
  return (
    standing === "nominated" ||
    (gangState !== null && (gangState.topologyKey !== "" || gangState.isBelowMinimum))
  );
}
