import { awaitsReplacement, heldOn } from "../application/ask.js";
import type { Partition } from "../partition/partition.js";
import { isRunningState } from "../profile/life-cycle.js";
import { isBelow, rootPath } from "../queue/tree.js";
import { sumOf } from "../resources/amounts.js";
import type { Resources } from "../resources/resources.js";
import { placedSizes, type Rule, unlessEqual, unlessSame } from "./rule.js";

/** I-04: a queue's pending total is the sum over its subtree. */
function* pendingIsSum(partition: Partition): Iterable<string> {
  for (const { path, pending } of partition.queues.rows()) {
    yield* unlessSame(`I-04 ${path} pending`, pending, pendingBelow(partition, path));
  }
}

/** I-05: a queue's allocated total is the sum over its subtree. */
function* allocatedIsSum(partition: Partition): Iterable<string> {
  for (const { path, allocated } of partition.queues.rows()) {
    yield* unlessSame(`I-05 ${path} allocated`, allocated, heldBelow(partition, path));
  }
}

/** C-225: a queue's preempting total is the sum of the victims in its subtree. */
function* preemptingIsSum(partition: Partition): Iterable<string> {
  for (const { path, preempting } of partition.queues.rows()) {
    const sizes = [...partition.applications.rows()]
      .filter((app) => isBelow(app.submission.queue, path))
      .flatMap((app) => [...app.allocations.rows()])
      .filter(({ released }) => released === "PREEMPTED_BY_SCHEDULER")
      .map(({ resources }) => resources);
    yield* unlessSame(`C-225 ${path} preempting`, preempting, sizes);
  }
}

/** I-05: every application lives in a leaf that exists. */
function* everyApplicationHasALeaf(partition: Partition): Iterable<string> {
  for (const app of partition.applications.rows()) {
    const leaf = partition.queues.get(app.submission.queue);
    if (leaf?.settings.kind !== "leaf")
      yield `I-05 ${app.id} is in no leaf: ${app.submission.queue}`;
  }
}

/** root is a parent, and every other queue has one. */
function* everyQueueHasAParent({ queues }: Partition): Iterable<string> {
  if (!queues.has(rootPath)) yield "Q-69 there is no root";
  for (const { path, settings } of queues.rows()) {
    const above = path === rootPath ? path : (settings.parent ?? "");
    if (queues.get(above)?.settings.kind !== "parent") yield `Q-69 ${path} stands below no parent`;
  }
}

/** I-07: node usage equals root's usage plus the capacity held for cross-node replacements. */
function* nodesMatchRoot(partition: Partition): Iterable<string> {
  const inTree = [...heldBelow(partition, rootPath), ...heldElsewhere(partition)];
  const onNodes = sumOf([...partition.nodes.rows()].map((node) => node.allocated));
  yield* unlessSame("I-07 on all nodes", onNodes, inTree);
}

/** I-25: a queue counts the running applications below it. */
function* runningIsCounted(partition: Partition): Iterable<string> {
  const running = [...partition.applications.rows()].filter((app) => isRunningState(app.state));
  for (const queue of partition.queues.rows()) {
    const below = running.filter((app) => isBelow(app.submission.queue, queue.path));
    yield* unlessEqual(`I-25 ${queue.path} running`, queue.running, below.length);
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

/** The capacity held for cross-node replacements (I-06). */
function heldElsewhere(partition: Partition): Resources[] {
  return [...partition.applications.rows()]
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
    .flatMap((app) => [...app.asks.rows()])
    .filter((ask) => !awaitsReplacement(ask))
    .map((ask) => ask.resources);
}
