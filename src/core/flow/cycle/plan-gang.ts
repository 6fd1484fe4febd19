import { must } from "../../base/fail.js";
import { descending, inOrder } from "../../base/order.js";
import { memberOrder, placeholdersOf } from "../../index/bundle.js";
import type {
  ApplicationEntry,
  Bundle,
  MemberEntry,
  NodeEntry,
  PartitionEntry,
} from "../../index/entries.js";
import { NodeIndex } from "../../index/node-index.js";
import { freeOn } from "../../index/scarcity.js";
import { Transaction } from "../../ledger/transaction.js";
import type { View } from "../../ledger/view.js";
import type { Amounts, Size } from "../../model/resources/amounts.js";
import { leftOver, shareOf } from "../../policy/node-order/packing.js";
import { pickNode } from "../member/pick-node.js";
import { anyNode, anyOf, type Terms, termsOf } from "../member/terms.js";
import type { Decision, Placement } from "./decision.js";
import type { Stop } from "./stop.js";

/** What the host says of an ask, now that those before it have their place in the plan. */
type FindTerms = (ask: MemberEntry) => Terms;

/**
 * Places all pending placeholder asks of a gang on the nodes as they are, or says what stands in
 * the way. Decides only: the room that a plan takes on trial is given back. Source: L-16.
 */
export function planGang(view: View, app: ApplicationEntry): Decision | Stop {
  const bundles = placeholdersOf(app);
  const { nodeIndex } = app.partition;
  const short = bundles.find((bundle) => !hasRoomForEach(nodeIndex, bundle));
  if (short !== undefined) return { at: "nodes", size: short.size };
  const refused = new Set<Terms>();
  const plan = pack(app.partition, nodeIndex, bundles, (ask) =>
    noting(refused, termsOf(view, ask)),
  );
  if (plan !== undefined) return { kind: "startGang", placements: plan };
  if (refused.size === 0) return { at: "order" };
  return { at: "host", heeds: anyOf([...refused]) };
}

/** The same terms; those that refuse a node are noted. */
function noting(refused: Set<Terms>, terms: Terms): Terms {
  const refuse = (node: NodeEntry) => {
    const reason = terms.refuse(node);
    if (reason !== undefined) refused.add(terms);
    return reason;
  };
  return { ...terms, refuse };
}

/**
 * Whether a gang would find its place if nothing stood on the nodes; what the host would say is not
 * known. Worked out once for each kind of gang, until the cluster changes. Source: L-16.
 */
export function couldFit(app: ApplicationEntry): boolean {
  const { partition } = app;
  const bundles = placeholdersOf(app);
  const kind = bundles.map(({ size, asks }) => `${asks.size} x ${size.key}`).join(" ");
  const known = partition.couldFit.get(kind);
  if (known !== undefined) return known;
  const emptied = emptiedNodes(partition);
  const fits =
    bundles.every((bundle) => hasRoomForEach(emptied, bundle)) &&
    pack(partition, emptied, bundles, () => anyNode) !== undefined;
  if (partition.couldFit.size >= mostKinds) partition.couldFit.clear();
  partition.couldFit.set(kind, fits);
  return fits;
}

/** How many kinds of gangs are remembered: the cluster may stay as it is for long. */
const mostKinds = 1000;

/**
 * Where all of a gang would stand on these nodes, in their order, as far as the host accepts them.
 */
export function packGang(
  view: View,
  app: ApplicationEntry,
  nodes: NodeIndex<NodeEntry>,
): readonly Placement[] | undefined {
  const bundles = placeholdersOf(app);
  if (!bundles.every((bundle) => hasRoomForEach(nodes, bundle))) return undefined;
  const inOrder = (ask: MemberEntry) => ({ ...termsOf(view, ask), score: undefined });
  return pack(app.partition, nodes, bundles, inOrder);
}

function emptiedNodes({ nodes }: PartitionEntry): NodeIndex<NodeEntry> {
  const emptied = new NodeIndex<NodeEntry>(() => 0);
  // Also those that are kept for somebody: they will be free again.
  for (const node of nodes.values()) emptied.insert(openNode(node, []));
  return emptied;
}

/** The node as it would be with nothing on it but so much, and kept for nobody. */
export function openNode(node: NodeEntry, allocated: Amounts): NodeEntry {
  return { ...node, allocated, claims: new Set(), keptFor: null };
}

/** Counts how often a size fits, up to what is wanted; this rules most hopeless plans out. */
function hasRoomForEach(nodes: NodeIndex<NodeEntry>, { size, asks }: Bundle): boolean {
  let count = 0;
  const isEnough = (node: NodeEntry) => {
    count += timesOn(node, size);
    return count >= asks.size;
  };
  return nodes.firstFit(size, isEnough) !== undefined;
}

function timesOn(node: NodeEntry, { types, amounts }: Size): number {
  return Math.min(...types.map((type, i) => Math.floor(freeOn(node, type) / (amounts[i] ?? 1))));
}

/**
 * In ask order, each on the node that suits it best; where members differ in size and that fails,
 * the largest first, each where it leaves least.
 */
function pack(
  { total }: PartitionEntry,
  nodes: NodeIndex<NodeEntry>,
  bundles: readonly Bundle[],
  findTerms: FindTerms,
): readonly Placement[] | undefined {
  const asks = bundles.flatMap((bundle) => [...bundle.asks]).sort(memberOrder);
  const inTurn = placeEach(nodes, asks, (ask) => pickNode(nodes, ask, findTerms(ask)));
  if (inTurn !== undefined || bundles.length === 1) return inTurn;
  const largest = inOrder<MemberEntry>(
    descending(({ size }) => shareOf(size, total)),
    memberOrder,
  );
  return placeEach(nodes, asks.sort(largest), (ask) => findTightest(nodes, ask, findTerms(ask)));
}

function placeEach(
  nodes: NodeIndex<NodeEntry>,
  asks: readonly MemberEntry[],
  find: (ask: MemberEntry) => NodeEntry | undefined,
): readonly Placement[] | undefined {
  const trial = new Transaction(must(asks[0], "a gang has asks").app.partition, nodes);
  const placements: Placement[] = [];
  for (const ask of asks) {
    const node = find(ask);
    if (node === undefined) break;
    trial.allocate(ask, node);
    placements.push({ ask, node });
  }
  trial.rollback();
  return placements.length === asks.length ? placements : undefined;
}

function findTightest(
  nodes: NodeIndex<NodeEntry>,
  ask: MemberEntry,
  { refuse }: Terms,
): NodeEntry | undefined {
  let tightest: NodeEntry | undefined;
  let least = Number.POSITIVE_INFINITY;
  nodes.firstFit(ask.size, (node) => {
    const left = leftOver(node, ask.size);
    if (left < least && refuse(node) === undefined) {
      tightest = node;
      least = left;
    }
    return false;
  });
  return tightest;
}
