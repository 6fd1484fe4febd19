import type { Application } from "../application/application.js";
import { awaitsReplacement } from "../application/ask.js";
import type { TaskGroup } from "../application/task-group.js";
import { noResources } from "../resources/resources.js";
import { type Checked, type Rule, unlessEqual, unlessSame } from "./rule.js";

function* allocatedIsSum(partition: Checked): Iterable<string> {
  for (const app of partition.all) {
    if (app.allocations.size === 0 && app.allocated === noResources) continue;
    const label = `I-01 ${app.id} allocated`;
    yield* unlessSame(label, app.allocated, placed(app, false));
  }
}

function* allocatedPlaceholderIsSum(partition: Checked): Iterable<string> {
  for (const app of partition.all) {
    if (app.allocations.size === 0 && app.allocatedPlaceholder === noResources) continue;
    const label = `I-02 ${app.id} allocatedPlaceholder`;
    yield* unlessSame(label, app.allocatedPlaceholder, placed(app, true));
  }
}

function* pendingIsSum(partition: Checked): Iterable<string> {
  for (const app of partition.all) {
    const pending = [...app.asks.rows()].filter((ask) => !awaitsReplacement(ask));
    const label = `I-03 ${app.id} pending`;
    yield* unlessSame(label, app.pending, pending.map(sizeOf));
  }
}

/** Checks that every placeholder of a task group is accounted for. */
function* groupsAddUp(partition: Checked): Iterable<string> {
  for (const app of partition.all) {
    const living = livingPlaceholders(app);
    for (const name of living.keys()) {
      if (!app.taskGroups.has(name))
        yield `I-13 ${app.id} ${name} has placeholders and no counters`;
    }
    for (const group of app.taskGroups.rows()) {
      const known = group.replaced + group.timedOut + (living.get(group.name) ?? 0);
      const label = `I-13 ${app.id} ${group.name} count`;
      yield* unlessEqual(label, group.count, known);
      yield* badCounters(app, group);
    }
  }
}

/** The rules about the totals that an application keeps of itself. */
export const applicationTotals: readonly Rule[] = [
  allocatedIsSum,
  allocatedPlaceholderIsSum,
  pendingIsSum,
  groupsAddUp,
];

function placed(app: Application, placeholder: boolean) {
  return [...app.allocations.rows()]
    .filter((allocation) => allocation.shape.placeholder === placeholder)
    .map(sizeOf);
}

function livingPlaceholders(app: Application): Map<string, number> {
  const living = new Map<string, number>();
  for (const { shape } of [...app.asks.rows(), ...app.allocations.rows()]) {
    if (!shape.placeholder || shape.taskGroupName === null) continue;
    living.set(shape.taskGroupName, (living.get(shape.taskGroupName) ?? 0) + 1);
  }
  return living;
}

function* badCounters(app: Application, group: TaskGroup): Iterable<string> {
  for (const [name, count] of Object.entries(group)) {
    if (typeof count === "number" && count < 0)
      yield `I-13 ${app.id} ${group.name} ${name} ${count}`;
  }
}

function sizeOf<T>(member: { readonly resources: T }): T {
  return member.resources;
}
