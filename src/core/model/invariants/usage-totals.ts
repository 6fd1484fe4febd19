import type { Table } from "../../base/table.js";
import type { Application } from "../application/application.js";
import { occupiesUserSlot } from "../application/shared-slot.js";
import { pathToRoot } from "../queue/tree.js";
import { type Usage, usageKey } from "../queue/usage.js";
import { isZero } from "../resources/resources.js";
import { type Checked, placedSizes, type Rule, unlessEqual, unlessSame } from "./rule.js";

function* userUsageIsSum(partition: Checked): Iterable<string> {
  yield* usageIsSum(partition, "user", partition.users, (app) => app.submission.user);
}

function* groupUsageIsSum(partition: Checked): Iterable<string> {
  yield* usageIsSum(partition, "group", partition.groups, (app) => app.group);
}

/** Checks that an application with allocations is counted, and an empty one is not. */
function* holdersAreCounted(partition: Checked): Iterable<string> {
  for (const { id, counted, asks, allocations } of partition.all) {
    if (allocations.size > 0 && !counted) yield `Q-189 ${id} has allocations and does not count`;
    if (allocations.size + asks.size === 0 && counted) yield `Q-205 ${id} has nothing and counts`;
  }
}

function* groupsAreOpenInNew(partition: Checked): Iterable<string> {
  for (const { id, state, group } of partition.all) {
    if (state === "New" && group !== null) yield `Q-195 ${id} is New and charged to ${group}`;
  }
}

/** The invariants of user and group usage. */
export const usageTotals: readonly Rule[] = [
  userUsageIsSum,
  groupUsageIsSum,
  holdersAreCounted,
  groupsAreOpenInNew,
];

function* usageIsSum(
  partition: Checked,
  kind: string,
  usages: Table<Usage>,
  nameOf: (app: Application) => string | null,
): Iterable<string> {
  const apps = chargedBy(partition, nameOf);
  for (const key of new Set([...usages.keys(), ...apps.keys()])) {
    const usage = usages.get(key);
    const its = apps.get(key) ?? [];
    const counted = its.filter(occupiesUserSlot).length;
    const label = `I-16 ${kind} ${key}`;
    yield* unlessSame(label, usage?.allocated ?? {}, its.flatMap(placedSizes));
    yield* unlessEqual(`${label} applications`, usage?.applications ?? 0, counted);
    if (usage === undefined) continue;
    if (usageKey(usage.name, usage.path) !== key) yield `${label} is about another`;
    if (isZero(usage.allocated) && usage.applications === 0) yield `Q-203 ${kind} ${key} is empty`;
  }
}

/** The counted applications of each user or group at each queue, by `usageKey`. */
function chargedBy(
  partition: Checked,
  nameOf: (app: Application) => string | null,
): ReadonlyMap<string, readonly Application[]> {
  const charged = new Map<string, Application[]>();
  for (const app of partition.all) {
    const name = app.counted || app.allocations.size > 0 ? nameOf(app) : null;
    if (name === null) continue;
    for (const path of pathToRoot(app.submission.queue)) {
      const key = usageKey(name, path);
      charged.getOrInsert(key, []).push(app);
    }
  }
  return charged;
}
