import type { Allocation } from "../../core/model/application/allocation.js";
import type { Application } from "../../core/model/application/application.js";
import { heldOn } from "../../core/model/application/ask.js";
import type { Node } from "../../core/model/node/node.js";
import type { Partition } from "../../core/model/partition/partition.js";
import { type FindLimit, findGroupLimit, findUserLimit } from "../../core/model/queue/limit.js";
import type { Queue } from "../../core/model/queue/queue.js";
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

/** I-08: scheduling does not overcommit a node. */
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

/** I-15: scheduling does not exceed a queue's maximum. */
function* queuesWithinMaximum(step: Step): Iterable<string> {
  for (const queue of step.after.queues.rows()) {
    const earlier = step.before.queues.get(queue.path);
    const max = queue.settings.max?.max ?? noResources;
    for (const type of exceededTypes(max, queue, earlier)) {
      const cause = causeInQueue(step, queue, type);
      const found = `${type} ${amountOf(queue.allocated, type)} of ${amountOf(max, type)}`;
      if (cause !== undefined) yield `I-15 ${queue.path} ${found}: ${cause}`;
    }
  }
}

/** scheduling does not exceed a user limit. */
function* usersKeepTheirLimits(step: Step): Iterable<string> {
  yield* usagesKeepTheirLimits(step, "users", findUserLimit, (app) => app.submission.user);
}

/** scheduling does not exceed a group limit. */
function* groupsKeepTheirLimits(step: Step): Iterable<string> {
  yield* usagesKeepTheirLimits(step, "groups", findGroupLimit, (app) => app.group);
}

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
    for (const type of exceededTypes(max, usage, { allocated: usedBefore(step, usage, nameOf) })) {
      const charged = placedBelow(step.after, path).filter(({ app }) => nameOf(app) === name);
      const cause = causeAmong(step, charged, type);
      const found = `${type} ${amountOf(usage.allocated, type)} of ${amountOf(max, type)}`;
      if (cause !== undefined) yield `Q-191 ${table} ${name} at ${path} ${found}: ${cause}`;
    }
  }
}

/** The earlier usage of the applications now charged to a limit, which a reload may change. */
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
  usersKeepTheirLimits,
  groupsKeepTheirLimits,
];

interface HasUsage {
  readonly allocated: Resources;
}

/** The resources whose usage has grown and exceeds the maximum. */
function exceededTypes(
  max: Resources,
  after: HasUsage,
  before: HasUsage | undefined,
): ResourceType[] {
  return typesOf(max).filter((type) => {
    const used = amountOf(after.allocated, type);
    return used > amountOf(max, type) && used > amountOf(before?.allocated ?? noResources, type);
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

function causeInQueue(step: Step, queue: Queue, type: ResourceType): string | undefined {
  return causeAmong(step, placedBelow(step.after, queue.path), type);
}

/**
 * Evidence that requests alone did not cause an excess: no allocation is new or larger, or the
 * latest was scheduled, and no request follows scheduling.
 */
function causeAmong(
  step: Step,
  members: readonly Placed[],
  type: ResourceType,
): string | undefined {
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

function wasSurelyScheduled(step: Step, { app, allocation }: Placed): boolean {
  const from = schedulingSurelyFrom(step);
  return allocationEffects(step, app.id, allocation.key).some((at) => at >= from);
}

/** An ask awaiting replacement for which this step took capacity on the node. Source: G-36. */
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
