import type { Request } from "../../../core/contract/input.js";
import type { Effect } from "../../../core/contract/response.js";
import type { HeldPlace } from "../../../core/model/application/held-place.js";
import type { ClusterBook } from "../../cache/cluster-book.js";

/**
 * Reports held places that other work has reclaimed. The core emits no effect for that, so these
 * are the places that end in a call which gives no other cause.
 */
export class ReclaimedHolds {
  /** By application, its places after the previous call. */
  private readonly held = new Map<string, readonly HeldPlace[]>();

  constructor(private readonly book: ClusterBook) {}

  /** Call it after each call of the core, once the book has the new partition. */
  report(requests: readonly Request[], effects: readonly Effect[], now: number): void {
    const { onDecision, partition } = this.book;
    if (onDecision === undefined || partition === undefined) return;
    const changed = applicationsIn(requests, effects);
    const isClosed = (id: string): boolean => partition.nodes.get(id)?.schedulable !== true;
    for (const id of new Set([...this.held.keys(), ...changed])) {
      const before = this.held.get(id) ?? [];
      const app = partition.applications.get(id);
      if (app?.held === undefined) this.held.delete(id);
      else this.held.set(id, app.held);
      if (app === undefined || changed.has(id) || before.length <= (app.held?.length ?? 0))
        continue;
      // An ask of its own that preempts takes its place at once.
      if ([...app.asks.rows()].some(({ claim }) => claim?.madeAt === now)) continue;
      const nodes = nodesOfEnded(before, app.held ?? [], now).filter((node) => !isClosed(node));
      if (nodes.length === 0) continue;
      const preemptor = findPreemptor(effects, new Set(nodes));
      onDecision({
        event: "hold-reclaimed",
        application: id,
        queue: app.submission.queue,
        places: nodes.length,
        ...(preemptor !== undefined && { preemptor }),
      });
    }
  }
}

function applicationsIn(requests: readonly Request[], effects: readonly Effect[]): Set<string> {
  const ids = new Set<string>();
  for (const each of [...requests, ...effects]) {
    if ("applicationID" in each) ids.add(each.applicationID);
    else if ("releases" in each)
      for (const { applicationID } of each.releases) ids.add(applicationID);
  }
  return ids;
}

/** The node of each place that has ended before its time. */
function nodesOfEnded(
  before: readonly HeldPlace[],
  after: readonly HeldPlace[],
  now: number,
): readonly string[] {
  const left = new Map<string, number>();
  for (const { nodeID } of after) left.set(nodeID, (left.get(nodeID) ?? 0) + 1);
  return before.flatMap(({ nodeID, expiresAt }) => {
    if (expiresAt <= now) return [];
    const count = left.get(nodeID) ?? 0;
    left.set(nodeID, count - 1);
    return count > 0 ? [] : nodeID;
  });
}

/** The application that is placed on one of the nodes, or else the only one that evicts pods. */
function findPreemptor(effects: readonly Effect[], nodes: ReadonlySet<string>): string | undefined {
  const evicting = new Set<string>();
  for (const effect of effects) {
    if (effect.kind === "newAllocation" && nodes.has(effect.nodeID)) return effect.applicationID;
    for (const { preemption } of "releases" in effect ? effect.releases : [])
      if (preemption?.ask) evicting.add(preemption.ask.applicationID);
  }
  return evicting.size === 1 ? [...evicting][0] : undefined;
}
