import type { Size } from "../../model/resources/amounts.js";
import { OrderedList } from "../collections/ordered.js";
import type {
  ApplicationEntry,
  HolderCandidates,
  MemberEntry,
  NodeEntry,
  PartitionEntry,
  QueueEntry,
} from "../entries.js";
import type { EmptyCluster } from "../nodes/node-pool.js";
import type { NodeSet } from "../nodes/node-set.js";
import { findStopped } from "../queues/find-up.js";

/** An ask with the size that it stands for. Its own changes if it is resized or gets a flavor. */
export type SizedAsk = { readonly ask: MemberEntry; readonly size: Size };

/** The nodes that the candidates of a leaf could use; see flow/reservation/usable-nodes.ts. */
export interface UsableNodes {
  cluster: EmptyCluster<NodeEntry>;
  nodes: NodeSet<NodeEntry> | undefined;
  /** The asks that have added to `nodes`. */
  readonly witnesses: MemberEntry[];
  /** By the cache key of a node filter, the first ask that had it, and the first of each size. */
  readonly filters: Map<
    string | undefined,
    { readonly witness: MemberEntry; readonly bySize: Map<string, SizedAsk> }
  >;
  /** The candidates that `nodes` does not include yet, and those that could never start. */
  readonly unseen: Set<ApplicationEntry>;
  readonly infeasible: Set<ApplicationEntry>;
}

/** The applications of a leaf that may get a reservation. The list is built on first use. */
export function candidatesOf(leaf: QueueEntry): HolderCandidates {
  if (leaf.candidates !== null) return leaf.candidates;
  leaf.candidates = new OrderedList((a, b) => leaf.rankOrder(a.rank, b.rank));
  for (const app of leaf.applications) listCandidate(app);
  return leaf.candidates;
}

/** Updates the entry of an application. Without backfill, only starving gangs are listed. */
export function listCandidate(app: ApplicationEntry): void {
  const { candidates } = app.queue;
  if (candidates === null) return;
  const rank = app.partition.choices.backfill || app.life.impatientSince !== null ? app.rank : null;
  app.queue.usableNodes?.unseen[rank === null ? "delete" : "add"](app);
  app.queue.usableNodes?.infeasible.delete(app);
  if (app.candidate !== null) app.candidate.kind = null;
  if (rank === (app.candidate?.rank ?? null)) return;
  if (app.candidate !== null) candidates.remove(app.candidate);
  app.candidate = rank === null ? null : { app, rank, kind: null };
  if (app.candidate !== null) candidates.insert(app.candidate);
}

/** The gangs whose replacements come before other work: by priority, then age. Source: B-05. */
export function gangsUnderRepair({ gangs }: PartitionEntry): ApplicationEntry[] {
  if (gangs.degraded.size === 0) return [];
  return [...gangs.degraded]
    .filter(
      ({ gangState, queue, pendingCount }) =>
        pendingCount > 0 && gangState?.isUnderRepair && findStopped(queue) === undefined,
    )
    .sort(
      (a, b) =>
        b.priorities.highest - a.priorities.highest ||
        a.submission.sequence - b.submission.sequence,
    );
}
