import type { Application } from "../application/application.js";
import { awaitsReplacement, heldOn } from "../application/ask.js";
import type { Partition } from "../partition/partition.js";
import { isRunningState } from "../profile/life-cycle.js";
import { isBelow, pathToRoot, rootPath } from "../queue/tree.js";
import { sumOf } from "../resources/amounts.js";
import type { Resources } from "../resources/resources.js";
import { type Checked, placedSizes, type Rule, unlessEqual, unlessSame } from "./rule.js";

const pendingIsSum = sumRule("I-04", "pending", pendingSizes);

const allocatedIsSum = sumRule("I-05", "allocated", placedSizes);

const preemptingIsSum = sumRule("C-225", "preempting", (app) =>
  [...app.allocations.rows()]
    .filter(({ released }) => released === "PREEMPTED_BY_SCHEDULER")
    .map(({ resources }) => resources),
);

function sumRule(
  id: string,
  total: "pending" | "allocated" | "preempting",
  sizesOf: (app: Application) => Resources[],
): Rule {
  return function* (partition) {
    const sizes = collectBelow(total === "pending" ? partition.all : partition.active, sizesOf);
    for (const queue of partition.queues.rows())
      yield* unlessSame(`${id} ${queue.path} ${total}`, queue[total], sizes.get(queue.path) ?? []);
  };
}

/** By path, the parts of all applications in a queue's subtree. */
function collectBelow<Part>(
  applications: readonly Application[],
  partsOf: (app: Application) => Part[],
): ReadonlyMap<string, readonly Part[]> {
  const below = new Map<string, Part[]>();
  for (const [leaf, apps] of Map.groupBy(applications, (app) => app.submission.queue)) {
    const parts = apps.flatMap(partsOf);
    for (const path of pathToRoot(leaf)) {
      const known = below.getOrInsert(path, []);
      for (const part of parts) known.push(part);
    }
  }
  return below;
}

function* everyApplicationHasALeaf(partition: Checked): Iterable<string> {
  for (const app of partition.all) {
    const leaf = partition.queues.get(app.submission.queue);
    if (leaf?.settings.kind !== "leaf")
      yield `I-05 ${app.id} is in no leaf: ${app.submission.queue}`;
  }
}

function* everyQueueHasAParent({ queues }: Partition): Iterable<string> {
  if (!queues.has(rootPath)) yield "Q-69 there is no root";
  for (const { path, settings } of queues.rows()) {
    const above = path === rootPath ? path : (settings.parent ?? "");
    if (queues.get(above)?.settings.kind !== "parent") yield `Q-69 ${path} stands below no parent`;
  }
}

/**
 * Checks that node usage equals root's usage plus the capacity held for cross-node replacements.
 */
function nodesMatchRoot(partition: Checked): Iterable<string> {
  const inTree = [...heldBelow(partition, rootPath), ...heldElsewhere(partition)];
  const onNodes = sumOf([...partition.nodes.rows()].map((node) => node.allocated));
  return unlessSame("I-07 on all nodes", onNodes, inTree);
}

function* runningIsCounted(partition: Checked): Iterable<string> {
  const apps = partition.all.filter(({ state }) => isRunningState(state));
  const running = collectBelow(apps, (app) => [app]);
  for (const queue of partition.queues.rows()) {
    const below = running.get(queue.path) ?? [];
    const label = `I-25 ${queue.path} running`;
    yield* unlessEqual(label, queue.running, below.length);
  }
}

/** The rules about queues. */
export const queueTotals: readonly Rule[] = [
  pendingIsSum,
  allocatedIsSum,
  preemptingIsSum,
  everyApplicationHasALeaf,
  everyQueueHasAParent,
  nodesMatchRoot,
  runningIsCounted,
];

/** Lists the sizes of the asks that are counted on another node than their placeholder's. */
function heldElsewhere(partition: Checked): Resources[] {
  return partition.active
    .flatMap((app) => [...app.asks.rows()])
    .filter((ask) => heldOn(ask) !== null)
    .map((ask) => ask.resources);
}

/** The allocated sizes in a queue's subtree. */
export function heldBelow(partition: Partition, path: string): Resources[] {
  return [...partition.applications.rows()]
    .filter((app) => isBelow(app.submission.queue, path))
    .flatMap(placedSizes);
}

/** The pending sizes in a queue's subtree. */
export function pendingBelow(partition: Partition, path: string): Resources[] {
  return [...partition.applications.rows()]
    .filter((app) => isBelow(app.submission.queue, path))
    .flatMap(pendingSizes);
}

function pendingSizes({ asks }: Application): Resources[] {
  return [...asks.rows()].filter((ask) => !awaitsReplacement(ask)).map((ask) => ask.resources);
}
