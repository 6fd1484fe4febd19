import { must } from "../../base/fail.js";
import { placeholdersOf } from "../../index/bundle.js";
import { leaveDoors, type Waiter } from "../../index/door.js";
import type { ApplicationEntry, NodeEntry, PartitionEntry } from "../../index/entries.js";
import { findStopped } from "../../index/find-up.js";
import type { GangClaim } from "../../index/gang-claim.js";
import { couldHold } from "../../index/scarcity.js";
import { findGangDoors, type GangDoors } from "../../ledger/accounts.js";
import type { View } from "../../ledger/view.js";
import { anyOf, hasHostSay, termsOf } from "../member/terms.js";
import { chooseNodes, hopedForNodes } from "./choose-nodes.js";
import type { Decision } from "./decision.js";
import { canNeverStart, Gatekeeper } from "./gatekeeper.js";
import type { HopedForNodes } from "./hoped-for-nodes.js";
import { isStop, waitAt } from "./stop.js";

/**
 * Starts the gang that has waited longest, if it finds its room in all that is free, kept for it or
 * not; else has kept for it what it needs. One gang at a time. Source: L-15.
 */
export function tryImpatient(view: View, partition: PartitionEntry): Decision | undefined {
  const { gangClaim: claim, impatient } = partition;
  if (claim === null) return impatient.isReady ? findNext(view, partition) : undefined;
  return claim.isReady ? tryClaimant(view, partition, claim) : keepMore(claim);
}

/** The first that only others keep from starting. */
function findNext(view: View, partition: PartitionEntry): Decision | undefined {
  const { impatient } = partition;
  impatient.isReady = false;
  leaveDoors(impatient);
  impatient.lasting.clear();
  const hopedFor = isFit(partition) ? hopedForNodes(view, partition) : undefined;
  for (const app of impatient.gangs) {
    if (mayClaim(view, app, hopedFor)) return { kind: "claimForGang", app };
  }
  waitForReach(view, partition, impatient, impatient.gangs);
  return undefined;
}

/**
 * Whether a gang would start if others were gone that end in time. Source: L-15, L-16.
 *
 * @param hopedFor  the nodes as they would be then; undefined: under this gate one member is enough
 */
function mayClaim(view: View, app: ApplicationEntry, hopedFor: HopedForNodes | undefined): boolean {
  if (!isInReach(app)) return false;
  if (hopedFor === undefined) return isWelcome(view, app);
  return hopedFor.place(app) !== undefined;
}

function isInReach(app: ApplicationEntry): boolean {
  return findStopped(app.queue) === undefined && !canNeverStart(app);
}

function isFit({ choices }: PartitionEntry): boolean {
  return choices.startGate === "fit";
}

/** Whether a node could take one member: under `quota` that starts a gang. */
function isWelcome(view: View, app: ApplicationEntry): boolean {
  const nodes = [...app.partition.nodes.values()].filter(({ schedulable }) => schedulable);
  return placeholdersOf(app).some(({ size, asks }) => {
    const large = nodes.filter((node) => couldHold(node, size));
    return [...asks].some((ask) => {
      const { refuse } = termsOf(view, ask);
      return large.some((node) => refuse(node) === undefined);
    });
  });
}

function tryClaimant(
  view: View,
  partition: PartitionEntry,
  claim: GangClaim,
): Decision | undefined {
  const { app } = claim;
  claim.isReady = false;
  leaveDoors(claim);
  if (!isInReach(app)) return { kind: "giveUpForGang", app };
  const outcome = withNodesOpen(partition, claim, () => {
    const [bundle] = placeholdersOf(app).sort(app.queue.order);
    const first = must(bundle, "a gang that waits to start has a placeholder ask");
    return new Gatekeeper(view).ask(first);
  });
  if (!isStop(outcome)) return outcome;
  const more = findNodes(view, claim);
  if (more === undefined) return { kind: "giveUpForGang", app };
  // Whoever has to end before there is a place must find the room to go on until then.
  const nodes = findGangDoors(app).places.length > 0 ? [] : more;
  const doors = newDoors(claim);
  if (isAny(doors) || nodes.length > 0) return { kind: "keepForGang", claim, doors, nodes };
  waitAt(partition, claim, outcome);
  waitForReach(view, partition, claim, [app]);
  return undefined;
}

/** The nodes that are to be kept besides; undefined where nobody's end would help. */
function findNodes(view: View, claim: GangClaim): readonly NodeEntry[] | undefined {
  if (isFit(claim.app.partition)) return chooseNodes(view, claim);
  return isWelcome(view, claim.app) ? [] : undefined;
}

/** Others may have filled an account meanwhile that had room for the gang before. */
function keepMore(claim: GangClaim): Decision | undefined {
  const doors = newDoors(claim);
  return isAny(doors) ? { kind: "keepForGang", claim, doors, nodes: [] } : undefined;
}

function newDoors(claim: GangClaim): GangDoors {
  const { accounts, places } = findGangDoors(claim.app);
  return {
    accounts: accounts.filter((account) => !claim.accounts.has(account)),
    places: places.filter((account) => !claim.places.has(account)),
  };
}

function isAny({ accounts, places }: GangDoors): boolean {
  return accounts.length + places.length > 0;
}

/** Until nodes, quotas or limits are others, or the host may have changed its mind. */
function waitForReach(
  view: View,
  partition: PartitionEntry,
  waiter: Waiter,
  gangs: Iterable<ApplicationEntry>,
): void {
  partition.waiting.forClusterChange.wait(waiter, 0);
  if (!hasHostSay(view)) return;
  const asks = [...gangs].flatMap(placeholdersOf).flatMap((bundle) => [...bundle.asks]);
  const heeds = anyOf(asks.map((ask) => termsOf(view, ask)));
  partition.waiting.forHost.wait(waiter, 0, null, heeds);
}

/** What is kept for a gang is there for it. */
function withNodesOpen<Answer>(
  { nodeIndex }: PartitionEntry,
  claim: GangClaim,
  ask: () => Answer,
): Answer {
  const keep = (keptFor: GangClaim | null) => {
    for (const node of claim.nodes) {
      node.keptFor = keptFor;
      nodeIndex.refresh(node);
    }
  };
  keep(null);
  const answer = ask();
  keep(claim);
  return answer;
}
