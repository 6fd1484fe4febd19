import { areExact, hasNegative, type Resources, renderResources } from "../resources/resources.js";
import type { Checked, Rule } from "./rule.js";

function nothingIsNegative(partition: Checked): Iterable<string> {
  return brokenIn("I-26", everything(partition), hasNegative);
}

function everyPartIsExact(partition: Checked): Iterable<string> {
  return brokenIn("Q-06", parts(partition), (amounts) => !areExact(amounts, true));
}

/** The rules about amounts. */
export const amounts: readonly Rule[] = [nothingIsNegative, everyPartIsExact];

/**
 * Yields a violation of `rule` for each named amount that is broken. Equal resources usually share
 * one object, which is checked only once.
 */
function* brokenIn(
  rule: string,
  amounts: Iterable<[string, Resources]>,
  isBroken: (resources: Resources) => boolean,
): Iterable<string> {
  const good = new Set<Resources>();
  for (const [name, resources] of amounts) {
    if (good.has(resources)) continue;
    if (isBroken(resources)) yield `${rule} ${name} ${renderResources(resources)}`;
    else good.add(resources);
  }
}

function* everything(partition: Checked): Iterable<[string, Resources]> {
  yield* parts(partition);
  yield [`partition ${partition.name} total`, partition.total];
  for (const queue of partition.queues.rows()) {
    yield [`${queue.path} allocated`, queue.allocated];
    yield [`${queue.path} pending`, queue.pending];
  }
  for (const node of partition.nodes.rows()) {
    yield [`${node.id} allocated`, node.allocated];
    yield [`${node.id} occupied`, node.occupied];
  }
  for (const { name, path, allocated } of partition.users.rows()) {
    yield [`user ${name} at ${path}`, allocated];
  }
  for (const { name, path, allocated } of partition.groups.rows()) {
    yield [`group ${name} at ${path}`, allocated];
  }
  for (const app of partition.all) {
    yield [`${app.id} pending`, app.pending];
    yield [`${app.id} allocated`, app.allocated];
    yield [`${app.id} allocatedPlaceholder`, app.allocatedPlaceholder];
    yield [`${app.id} wholeGang`, app.wholeGang];
    yield [`${app.id} placeholdersPlaced`, app.placeholdersPlaced];
  }
}

/** The quantities that totals are summed from. */
function* parts(partition: Checked): Iterable<[string, Resources]> {
  for (const node of partition.nodes.rows()) {
    yield [`${node.id} total`, node.total];
    for (const [key, size] of node.foreign.entries()) yield [`${node.id} foreign ${key}`, size];
  }
  for (const app of partition.all) {
    yield [`${app.id} placeholderAsk`, app.submission.placeholderAsk];
    for (const ask of app.asks.rows()) yield [`${app.id} ask ${ask.key}`, ask.resources];
    for (const one of app.allocations.rows()) yield [`${app.id} ${one.key}`, one.resources];
  }
}
