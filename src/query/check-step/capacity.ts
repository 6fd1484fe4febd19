// These checks find a bug in which the scheduler exceeds the capacity of a node, the maximum of a
// queue, or the limit of a user or group.
//
// An excess alone proves nothing, because requests may cause one: a pod that was already running is
// reported, a pod is resized, or a quota is lowered. The checks do not see the requests. So they
// report an excess only if the usage has also grown, and `causeAmong` finds evidence that no
// request explains it.
//
// For example, a node with 8 GPUs goes from 6 to 10 in use. That is a violation if the scheduler is
// known to have placed the latest allocation there, or if no allocation is new or larger.

import type { Allocation } from "../../core/model/application/allocation.js";
import type { Application } from "../../core/model/application/application.js";
import { heldOn } from "../../core/model/application/ask.js";
import type { Node } from "../../core/model/node/node.js";
import type { Partition } from "../../core/model/partition/partition.js";
import { type FindLimit, findGroupLimit, findUserLimit } from "../../core/model/queue/limit.js";
import { isBelow } from "../../core/model/queue/tree.js";
import type { Usage } from "../../core/model/queue/usage.js";
import { sumOf } from "../../core/model/resources/amounts.js";
import {
  amountOf,
  noResources,
  type Resources,
  type ResourceType,
  typesOf,
} from "../../core/model/resources/resources.js";
import { allocationEffects, type Step, type StepRule, schedulingSurelyFrom } from "./step.js";

function* nodesWithinCapacity(step: Step): Iterable<string> {
  for (const node of step.after.nodes.rows()) {
    const earlier = step.before.nodes.get(node.id);
    for (const type of typesOf(node.allocated)) {
      const total = amountOf(node.total, type) - amountOf(node.occupied, type);
      const wasUsed = earlier === undefined ? 0 : amountOf(earlier.allocated, type);
      const used = amountOf(node.allocated, type);
      if (used <= total || used <= wasUsed) continue;
      const cause = causeOnNode(step, node, type);
      if (cause !== undefined) yield `I-08 ${node.id} ${type} ${used} of ${total}: ${cause}`;
    }
  }
}

function* queuesWithinMaximum(step: Step): Iterable<string> {
  for (const queue of step.after.queues.rows()) {
    const earlier = step.before.queues.get(queue.path);
    const max = queue.settings.max?.max ?? noResources;
    for (const type of exceededTypes(max, queue.allocated, earlier?.allocated)) {
      const cause = causeAmong(step, placedBelow(step.after, queue.path), type);
      const found = `${type} ${amountOf(queue.allocated, type)} of ${amountOf(max, type)}`;
      if (cause !== undefined) yield `I-15 ${queue.path} ${found}: ${cause}`;
    }
  }
}

function* usersAndGroupsKeepTheirLimits(step: Step): Iterable<string> {
  yield* usagesKeepTheirLimits(step, "users", findUserLimit, (app) => app.submission.user);
  yield* usagesKeepTheirLimits(step, "groups", findGroupLimit, (app) => app.group);
}

/**
 * Checks what each user or group uses in a queue against its limit there.
 *
 * @param nameOf  the user or group to which an application is charged; null: none
 */
function* usagesKeepTheirLimits(
  step: Step,
  table: "users" | "groups",
  findLimit: FindLimit,
  nameOf: (app: Application) => string | null,
): Iterable<string> {
  for (const usage of step.after[table].rows()) {
    const { name, path } = usage;
    const limits = step.after.queues.get(path)?.settings.limits ?? [];
    const max = findLimit(limits, name)?.maxResources ?? noResources;
    for (const type of exceededTypes(max, usage.allocated, usedBefore(step, usage, nameOf))) {
      const charged = placedBelow(step.after, path).filter(({ app }) => nameOf(app) === name);
      const cause = causeAmong(step, charged, type);
      const found = `${type} ${amountOf(usage.allocated, type)} of ${amountOf(max, type)}`;
      if (cause !== undefined) yield `Q-191 ${table} ${name} at ${path} ${found}: ${cause}`;
    }
  }
}

/**
 * Sums what the applications that are now charged to a user or group used before the step. The
 * earlier usage row would not do, because a reload of the configuration may charge an application
 * to another group.
 */
function usedBefore(
  { before, after }: Step,
  { name, path }: Pick<Usage, "name" | "path">,
  nameOf: (app: Application) => string | null,
): Resources {
  const charged = placedBelow(before, path).filter(
    ({ app }) => nameOf(after.applications.get(app.id) ?? app) === name,
  );
  return sumOf(charged.map(({ allocation }) => allocation.resources));
}

/** The rules about capacities, quotas and limits. */
export const capacityRules: readonly StepRule[] = [
  nodesWithinCapacity,
  queuesWithinMaximum,
  usersAndGroupsKeepTheirLimits,
];

function exceededTypes(max: Resources, after: Resources, before = noResources): ResourceType[] {
  return typesOf(max).filter((type) => {
    const used = amountOf(after, type);
    return used > amountOf(max, type) && used > amountOf(before, type);
  });
}

interface Placed {
  readonly app: Application;
  readonly allocation: Allocation;
}

function causeOnNode(step: Step, node: Node, type: ResourceType): string | undefined {
  const askKey = findNewHoldOn(step, node.id, type);
  if (askKey !== undefined) return `capacity is held for ${askKey}`;
  return causeAmong(
    step,
    placedIn(step.after).filter((one) => one.allocation.nodeID === node.id),
    type,
  );
}

/**
 * Finds evidence that requests alone did not cause an excess, and returns it as text for the
 * message. Returns undefined if a request may be the cause. There are two kinds of evidence:
 *
 * - No allocation is new or larger, so the total has grown for no reason.
 * - The latest of the new or larger allocations is new, and was placed by the scheduler. Scheduling
 *   runs after all requests of a call, so it has seen their effects and should not have placed it.
 *
 * @param members  the allocations that count for the exceeded total, after the step
 */
function causeAmong(
  step: Step,
  members: readonly Placed[],
  type: ResourceType,
): string | undefined {
  // Unlike a key, `order` is never reused.
  const earlier = new Map(
    placedIn(step.before).map(({ allocation }) => [allocation.order, allocation] as const),
  );
  const grown = members.filter(({ allocation }) => {
    const was = earlier.get(allocation.order);
    const size = amountOf(allocation.resources, type);
    return size > (was === undefined ? 0 : amountOf(was.resources, type));
  });
  const [last] = [...grown].sort((a, b) => b.allocation.order - a.allocation.order);
  if (last === undefined) return "no allocation is new or larger";
  const isNew = !earlier.has(last.allocation.order);
  return isNew && wasSurelyScheduled(step, last) ? `${last.allocation.key} was placed` : undefined;
}

/**
 * Whether an allocation was announced in the part of the response's effects that can only come from
 * scheduling. An earlier one may come from a request that reported a running pod.
 */
function wasSurelyScheduled(step: Step, { app, allocation }: Placed): boolean {
  const from = schedulingSurelyFrom(step);
  return allocationEffects(step, app.id, allocation.key).some((at) => at >= from);
}

/**
 * Finds an ask for which this step began to keep some of a resource on the node, and returns its
 * key. An ask that replaces a placeholder on another node keeps capacity on its new node until the
 * placeholder has stopped. That counts as usage, although it is no allocation yet.
 */
function findNewHoldOn({ before, after }: Step, nodeID: string, type: ResourceType) {
  for (const app of after.applications.rows()) {
    for (const ask of app.asks.rows()) {
      if (heldOn(ask) !== nodeID || amountOf(ask.resources, type) === 0) continue;
      const earlier = before.applications.get(app.id)?.asks.get(ask.key);
      if (earlier === undefined || heldOn(earlier) !== nodeID) return ask.key;
    }
  }
  return undefined;
}

function placedBelow(partition: Partition, path: string): Placed[] {
  return placedIn(partition).filter(({ app }) => isBelow(app.submission.queue, path));
}

function placedIn(partition: Partition): Placed[] {
  return [...partition.applications.rows()].flatMap((app) =>
    [...app.allocations.rows()].map((allocation) => ({ app, allocation })),
  );
}
