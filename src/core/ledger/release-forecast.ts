import type { Millis } from "../base/time.js";
import type { NodeEntry, PartitionEntry } from "../index/entries.js";
import type { ReleaseForecast } from "../index/preemption/release-forecast.js";
import { queuesUp } from "../index/queues/find-up.js";
import { isAwaited } from "../index/reservations/expected-ends.js";
import { type Amounts, addTo, isEmpty, takeFrom } from "../model/resources/amounts.js";

/**
 * Returns what the releases in progress will free on a partition's nodes and in its quotas. The
 * result is cached until a release becomes overdue, and only changed nodes are read again.
 */
export function releaseForecastOf(partition: PartitionEntry, now: Millis): ReleaseForecast {
  const { ends, nodeIndex } = partition;
  let forecast = partition.releaseForecast;
  if (forecast === null || now < forecast.at || ends.nextOverdueAfter(forecast.at) <= now) {
    forecast = { at: now, nodes: nodeIndex.emptyCopy(), byNode: new Map(), freed: new Map() };
    nodeIndex.changed = new Set([...ends.awaitedAt(now)].flatMap(({ node }) => node ?? []));
    partition.releaseForecast = forecast;
  }
  for (const node of nodeIndex.changed ?? []) {
    removeNode(forecast, node);
    addNode(forecast, node);
  }
  nodeIndex.changed?.clear();
  return forecast;
}

/** Records that a release on a node has begun or ended. The forecast is dropped with the last. */
export function updateReleaseForecast(partition: PartitionEntry, node: NodeEntry): void {
  partition.nodeIndex.touch(node);
  if (partition.ends.releasing.size > 0) return;
  partition.releaseForecast = null;
  partition.nodeIndex.changed = null;
}

function removeNode({ nodes, byNode, freed }: ReleaseForecast, node: NodeEntry): void {
  const known = byNode.get(node);
  if (known === undefined) return;
  nodes.remove(known);
  byNode.delete(node);
  for (const [totals, size] of known.charges) {
    const amounts = freed.get(totals) ?? [];
    takeFrom(amounts, size);
    if (isEmpty(amounts)) freed.delete(totals);
  }
}

/** Adds to the forecast a copy of a node without its awaited releases, if it has any. */
function addNode({ at, nodes, byNode, freed }: ReleaseForecast, node: NodeEntry): void {
  const releasing = [...node.members].filter((member) => isAwaited(member, at));
  if (releasing.length === 0) return;
  const allocated: Amounts = [...node.allocated];
  if (node.allocated.rest !== undefined) allocated.rest = [...node.allocated.rest];
  for (const { size } of releasing) takeFrom(allocated, size);
  const charges = releasing.flatMap(({ app, size, released }) => {
    const queues = released === "PREEMPTED_BY_SCHEDULER" ? queuesUp(app.queue) : [];
    return [
      ...app.scopes.map((scope) => [scope.allocated, size] as const),
      ...queues.map((queue) => [queue.preempting, size] as const),
    ];
  });
  for (const [totals, size] of charges) {
    addTo(freed.getOrInsert(totals, []), size);
  }
  const copy = Object.assign({}, node, { allocated, original: node, releasing, charges });
  nodes.insert(copy);
  byNode.set(node, copy);
}
