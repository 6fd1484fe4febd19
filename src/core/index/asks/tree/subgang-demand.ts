import { must } from "../../../base/fail.js";
import type { GroupChoice } from "../../../model/partition/reservation.js";
import type { ApplicationEntry } from "../../entries.js";
import { type Demand, demandOfGang } from "../demand.js";
import { rankOrder } from "../rank-order.js";
import type { GroupNode } from "./group-node.js";
import type { GroupTree } from "./group-tree.js";
import { type Choice, Chooser } from "./smallest-choice.js";
import { Tallies } from "./tallies.js";

/** The tree of an application that has a subgang. */
export function treeOf({ gangState }: ApplicationEntry): GroupTree {
  return must(gangState?.tree, "a subgang has its tree");
}

/**
 * The demand that a subgang with enough asks tries first: the asks that have preempted, if they
 * satisfy it, or else its smallest choice.
 */
export function demandOfSubgang(app: ApplicationEntry, subgang: GroupNode): Demand {
  if (subgang.knownDemand === null) {
    const chooser = new Chooser(treeOf(app), subgang);
    const nominated = ({ asks }: GroupNode): number =>
      asks.filter(({ claim }) => claim?.kind === "nomination").length;
    const choice = (app.nominatedCount > 0 && chooser.choose(nominated)) || chooser.choose();
    subgang.knownDemand = demandOfPart(app, subgang, must(choice, "the subgang is complete"));
  }
  return withRest(subgang.knownDemand);
}

/** The demand of a choice that satisfies a subgang. */
export function demandOfChoice(app: ApplicationEntry, subgang: GroupNode, choice: Choice): Demand {
  return withRest(demandOfPart(app, subgang, choice));
}

/** The demand of some asks of a subgang, without the gang's remainder. */
export function demandOfPart(app: ApplicationEntry, subgang: GroupNode, choice: Choice): Demand {
  const asks = [...choice].flatMap(([node, count]) => node.asks.slice(0, count).sort(rankOrder));
  return Object.assign(demandOfGang(app, asks), { subgang });
}

function withRest(demand: Demand): Demand {
  const isRoot = demand.subgang?.parent === undefined;
  return (isRoot && demand.app.gangState?.withRemainder(demand)) || demand;
}

/** The choice that a demand stands for. */
export function choiceOf({ app, asks }: Demand): Choice {
  const choice = new Map<GroupNode, number>();
  for (const { shape } of asks) {
    const node = must(treeOf(app).find(shape.taskGroupName), "a chosen ask is in the tree");
    choice.set(node, (choice.get(node) ?? 0) + 1);
  }
  return choice;
}

/** Whether a subgang could also start without one of the asks of its first demand. */
export function hasAlternatives({ app, subgang }: Demand): boolean {
  if (subgang === undefined) return false;
  if (subgang.knownAlternatives !== null) return subgang.knownAlternatives;
  const tallies = new Tallies(treeOf(app).possible);
  subgang.knownAlternatives = [...choiceOf(demandOfSubgang(app, subgang))].some(([node, count]) => {
    // Leave this group one ask short of its chosen number, while all others may use every ask.
    const less = node.available - count + 1;
    tallies.add(node, -less);
    const isSatisfied = tallies.isSatisfied(subgang);
    tallies.add(node, less);
    return isSatisfied;
  });
  return subgang.knownAlternatives;
}

/** The stored form of a subgang's demand; undefined for any other demand. */
export function encodeChoice(demand: Demand): GroupChoice | undefined {
  if (demand.subgang === undefined) return undefined;
  const members = [...choiceOf(demand)].map(([{ name }, minMember]) =>
    Object.freeze({ name, minMember }),
  );
  return Object.freeze({ group: demand.subgang.name, members: Object.freeze(members) });
}

/**
 * The demand of a stored choice or, if that no longer satisfies its subgang, the subgang's first
 * demand. Undefined if the subgang no longer waits, or lacks asks.
 */
export function decodeChoice(app: ApplicationEntry, stored: GroupChoice): Demand | undefined {
  const { tree } = app.gangState ?? {};
  const subgang = stored.group === "" ? tree?.root : tree?.find(stored.group);
  if (!subgang || !tree?.isSubgang(subgang) || !tree.possible.isSatisfied(subgang))
    return undefined;
  const counts = new Map(stored.members.map(({ name, minMember }) => [name, minMember]));
  const choice = new Chooser(tree, subgang).choose(({ name }) => counts.get(name) ?? 0);
  return choice ? demandOfChoice(app, subgang, choice) : demandOfSubgang(app, subgang);
}
