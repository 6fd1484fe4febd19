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

/** The order in which placeholders of a group are taken over. Source: G-30. */
export const placeholderOrder: Order<MemberEntry> = (a, b) =>
  a.order - b.order || compare(a.shape.key, b.shape.key);

/** The order in which a leaf tries bundles: by their applications, then by their first asks. */
export function bundleOrder(order: Order<ApplicationRank>): Order<Bundle> {
  return (a, b) => {
    if (a.app !== b.app)
      return a.app.rank === null || b.app.rank === null ? 0 : order(a.app.rank, b.app.rank);
    const [ask, other] = [a.asks.first, b.asks.first];
    return ask === undefined || other === undefined ? 0 : memberOrder(ask, other);
  };
}

/**
 * The order in which those are tried for whom room is kept, whatever their place in the queue.
 * Source: C-18.
 */
export const claimOrder: Order<Bundle> = inOrder(
  ascending((bundle) => bundle.asks.first?.claim?.madeAt ?? 0),
  ascending((bundle) => bundle.asks.first?.shape.key ?? ""),
  ascending((bundle) => bundle.app.submission.id),
);

/** Puts a pending ask with those of its application that are alike. */
export function enlist(ask: MemberEntry): void {
  const bundle = bundleFor(ask);
  loosen(bundle);
  bundle.asks.insert(ask);
  ask.bundle = bundle;
}

/** Takes out an ask that is not pending any more, or that is to be passed over. */
export function delist(ask: MemberEntry): void {
  const { bundle } = ask;
  if (bundle === null) return;
  loosen(bundle);
  bundle.asks.remove(ask);
  ask.bundle = null;
}

/** What an application has yet to place of its gang, by size. */
export function placeholdersOf({ bundles }: ApplicationEntry): Bundle[] {
  return [...bundles.values()].filter(({ placeholder, asks }) => placeholder && asks.size > 0);
}

/** Puts an ask with those to which the host says the same; an empty key: it has yet to speak. */
export function sortBy(conditions: string, ask: MemberEntry): void {
  delist(ask);
  ask.conditions = conditions;
  enlist(ask);
}

/** Takes a bundle out of its line, before something changes by which its place goes. */
export function loosen(bundle: Bundle): void {
  if (bundle.isLoose) return;
  bundle.isLoose = true;
  bundle.app.loose.push(bundle);
  bundle.line?.part(bundle);
}

/** Gives every loose bundle of an application its place: in a line, or beside them all. */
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

/** Notes that a placeholder can be taken over from now on. */
export function offerPlaceholder(group: GroupEntry, placeholder: MemberEntry): void {
  group.free.insert(placeholder);
  refreshHold(placeholder.app, group);
}

/** Notes that a placeholder cannot be taken over any more. */
export function withdrawPlaceholder(group: GroupEntry, placeholder: MemberEntry): void {
  group.free.remove(placeholder);
  refreshHold(placeholder.app, group);
}

/** Looks anew at what keeps the members of a task group from being placed the normal way. */
export function refreshHold(app: ApplicationEntry, group: GroupEntry): void {
  const hold = holdOf(app, group);
  if (hold === group.hold) return;
  group.hold = hold;
  for (const bundle of group.bundles) loosen(bundle);
}

/** Counts a new task group in, with the members of it that were there before. */
export function addGroup(app: ApplicationEntry, group: GroupEntry): void {
  app.groups.set(group.name, group);
  for (const bundle of app.bundles.values()) {
    if (bundle.group === group.name) group.bundles.add(bundle);
  }
}

/** Lets an application that is tried as a whole be tried again: something of it has changed. */
export function retryWhole({ queue, submission }: ApplicationEntry): void {
  if (queue.settings.backoff === 0) return;
  const line = queue.lines.get(wholeKey(submission.id));
  if (line !== undefined && line.stays.length > 0) goOn(line);
}

/** Where applications may pause, all that one wants to place is tried in one go. Source: C-38. */
const wholeKey = (applicationID: string) => `placement ${applicationID}`;

function bundleFor(ask: MemberEntry): Bundle {
  const { app, shape, size, conditions } = ask;
  const { placeholder, requiredNode } = shape;
  const group = placeholder ? null : shape.taskGroupName;
  const kind = placeholder ? "placeholder" : group === null ? "plain" : `member ${group}`;
  const standing = standingOf(ask);
  // Room is kept for one at a time, so whoever has a claim is alone.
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

/** What sets asks apart from others of their size; nothing for most of them. */
function apartness(standing: AskStanding, requiredNode: string | null): string {
  if (requiredNode !== null) return ` on ${requiredNode}`;
  return standing === "fresh" ? "" : ` ${standing}`;
}

/** Other keys begin with a size or a word, so none of them is like this one. */
function withConditions(conditions: string, key: string): string {
  return conditions === "" ? key : `(${conditions.length} ${conditions}) ${key}`;
}

/** Whether those of its leaf that are like it, and have these conditions, wait at a door. */
export function isHeld(ask: MemberEntry, conditions: string): boolean {
  const line = ask.app.queue.lines.get(placementKey(ask, conditions));
  return line !== undefined && line.stays.length > 0;
}

function dropBundle(bundle: Bundle): void {
  bundle.app.bundles.delete(bundle.key);
  if (bundle.group !== null) bundle.app.groups.get(bundle.group)?.bundles.delete(bundle);
}

/** The line of those that meet the same obstacles; null: it waits for something of its own. */
function lineFor(bundle: Bundle): Line | null {
  const { queue } = bundle.app;
  const course = courseOf(bundle);
  if (!isWay(course) && course !== "gang") return null;
  const key = sharedKey(bundle, course);
  const known = queue.lines.get(key);
  if (known !== undefined) {
    // A gang that was out of reach may have changed since.
    if ((course === "gang" || isAlone(bundle)) && known.stays.length > 0) goOn(known);
    return known;
  }
  const gangs = usesStartGate(bundle.app) ? queue.gate : queue.placement;
  const line = new Line(key, queue.order, course === "gang" ? gangs : queue[course]);
  queue.lines.set(key, line);
  return line;
}

/** All by which it is decided whether a bundle finds a way, and which; its place in order apart. */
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
  // Under `fit` it starts as a whole, so members of another size make it one of its own kind.
  if (app.nominatedCount > 0 || hasOtherPlaceholders(app, size))
    return `gang of ${app.submission.id}`;
  return `gang ${pendingPlaceholders} x ${kind}`;
}

/** What those of one leaf share who are placed, or not, for the same reasons. */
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
  // While all of them are placed anew, another one may have taken its name.
  if (queue.lines.get(line.key) === line) queue.lines.delete(line.key);
}

/** Whether asks fare unlike others of their size: by a nominated node, a domain or a repair. */
function isAlone({ standing, app: { gangState } }: Bundle): boolean {
  return (
    standing === "nominated" ||
    (gangState !== null && (gangState.topologyKey !== "" || gangState.isBelowMinimum))
  );
}
