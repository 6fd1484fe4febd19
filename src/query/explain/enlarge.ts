import { optional } from "../../core/base/optional.js";
import { isBeforeGate } from "../../core/index/course.js";
import type { MemberEntry } from "../../core/index/entries.js";
import { ceilingOf, roomAt } from "../../core/index/scarcity.js";
import { accountName } from "../../core/index/usage.js";
import type { Shortage } from "../../core/ledger/accounts.js";
import { type Transaction, tentatively } from "../../core/ledger/transaction.js";
import type { View } from "../../core/ledger/view.js";
import {
  amountOf,
  type Resources,
  resourcesOf,
  typesOf,
} from "../../core/model/resources/resources.js";
import { addFewestNodes } from "../add-fewest-nodes.js";
import { demandFor } from "../obstacles/describe-stop.js";
import { domainToGrow } from "../obstacles/topology.js";
import { attempt, isWithGang } from "./attempt.js";
import type { Change } from "./explanation.js";

/** A longer remedy is not worth reading. */
const maxChanges = 16;

/** The smallest increase of quotas and nodes with which an ask fits; undefined: none helps. */
export function enlarge(view: View, ask: MemberEntry): readonly Change[] | undefined {
  return tentatively(ask.app.partition, (transaction) => {
    const changes: Change[] = [];
    for (let stop = attempt(view, ask); stop !== undefined; stop = attempt(view, ask)) {
      if (changes.length === maxChanges) return undefined;
      const change =
        stop.at === "account" && !stop.account.isCluster
          ? raise(view, ask, transaction, stop)
          : growCluster(view, ask, transaction);
      if (change === undefined) return undefined;
      changes.push(change);
    }
    return changes;
  });
}

function raise(
  view: View,
  ask: MemberEntry,
  transaction: Transaction,
  { account, what, need }: Shortage,
): Change | undefined {
  const at = accountName(account);
  if (what === "place") {
    const to = account.placesTaken + need;
    transaction.set(account, "placesTaken", account.maxApplications - need);
    return Object.freeze({ kind: "raise-max-applications", at, to });
  }
  if (typeof what !== "number") return undefined;
  const owed = isWithGang(ask) && isBeforeGate(ask.app) ? (account.owed[what] ?? 0) : 0;
  const by = need - roomAt(account, what) + owed;
  transaction.charge(account.allocated, { types: [what], amounts: [by] }, -1);
  const to = ceilingOf(account, what) + by;
  return Object.freeze({ kind: "raise-max", at, resource: view.names.nameOf(what), by, to });
}

/** The fewest new nodes that suffice, each sized for one member. */
function growCluster(view: View, ask: MemberEntry, transaction: Transaction): Change | undefined {
  const { requiredNode } = ask.shape;
  if (requiredNode !== null) return undefined;
  const shape = shapeFor(ask);
  const demand = demandFor(ask);
  const attributes = domainToGrow(view, demand);
  const count = addFewestNodes(
    transaction,
    maxNodesPerMember * demand.asks.length,
    () => transaction.addNode(view.names, shape, attributes),
    () => attempt(view, ask) === undefined,
  );
  return count === undefined
    ? undefined
    : Object.freeze({ kind: "add-nodes", count, shape, ...optional("attributes", attributes) });
}

/** More than one is needed where the cluster is overcommitted. */
const maxNodesPerMember = 16;

/** The smallest node that holds any one member of the gang, or the single ask. */
function shapeFor(ask: MemberEntry): Resources {
  if (!isWithGang(ask)) return ask.size.resources;
  const sizes = [...new Set(demandFor(ask).asks.map(({ size }) => size.resources))];
  const types = new Set(sizes.flatMap(typesOf));
  return resourcesOf(
    [...types].map((type) => [type, Math.max(...sizes.map((size) => amountOf(size, type)))]),
  );
}
