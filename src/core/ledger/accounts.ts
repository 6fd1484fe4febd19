import { isBeforeGate, isConfined, needsNodesAtOnce } from "../index/course.js";
import type { Demand } from "../index/demand.js";
import type { Account, ApplicationEntry, MemberEntry } from "../index/entries.js";
import { ceilingOf, easeAccounts, roomAt, type Scarce } from "../index/scarcity.js";
import { type Amounts, isEmpty, listOf, type Sum, shift } from "../model/resources/amounts.js";
import { findGuaranteeShortage, type GuaranteeShortage } from "./never-preempt.js";
import { hasTimer } from "./timers.js";

/** A quota scope and the resource that it lacks. */
export type Shortage = QuotaShortage | GuaranteeShortage;

interface QuotaShortage {
  readonly at: "account";
  readonly account: Account;
  readonly what: Exclude<Scarce, "guarantee">;
  readonly need: number;
}

/**
 * The first shortage for a size in an application's scopes, from the leaf up. Source: C-02, G-16,
 * G-17, Q-80, Q-189, Q-191, Q-198.
 */
export function findShortage(app: ApplicationEntry, size: Sum): Shortage | undefined {
  return findNoEntry(app) ?? findFull(app.accounts, size, noneOwed);
}

/**
 * The same for one ask. A required-node ask ignores root's headroom, because it can preempt on its
 * node. Source: C-71.
 */
export function findShortageFor(ask: MemberEntry): Shortage | undefined {
  const { app, size, shape } = ask;
  const confined = isConfined(ask) ? findGuaranteeShortage(app, [ask]) : undefined;
  if (confined !== undefined) return confined;
  if (shape.requiredNode === null) return findShortage(app, size);
  const quotas = app.accounts.filter(({ isCluster }) => !isCluster);
  return findNoEntry(app) ?? findFull(quotas, size, noneOwed);
}

/**
 * The first shortage for a whole gang, counting quota reserved for started gangs. The `quota` gate
 * ignores root because the cluster may grow; without any quota, a leaf starts one gang at a time.
 * Source: G-20, S-20, L-17.
 */
export function findGangShortage(app: ApplicationEntry): Shortage | undefined {
  const entry = findNoEntry(app);
  if (entry !== undefined) return entry;
  const { queue, partition } = app;
  const { accounts, size } = wantedToStart(app);
  const isBounded = accounts.some(({ max }) =>
    size.types.some((type) => max?.[type] !== undefined),
  );
  if (isBounded || partition.choices.startGate === "fit") return findFull(accounts, size, owedAt);
  return isEmpty(queue.owed) ? undefined : { at: "account", account: queue, what: "gang", need: 1 };
}

/** The same for any demand. */
export function findDemandShortage({ app, asks, isGang, total }: Demand): Shortage | undefined {
  return (
    findGuaranteeShortage(app, asks) ??
    (isGang && isBeforeGate(app) ? findGangShortage(app) : findShortage(app, total))
  );
}

/** Where a demand lacks an application slot or its turn; or else headroom, the cluster apart. */
export interface ShortAccounts {
  readonly places: readonly Account[];
  readonly accounts: readonly Account[];
}

/** All quota scopes in which a demand is blocked. Source: B-21. */
export function findShortAccounts(demand: Demand): ShortAccounts {
  const { app, total } = demand;
  const places = app.accounts.filter((account) => lacksPlace(app, account));
  // The applications that have to end first must be able to get resources until then.
  if (places.length > 0) return { places, accounts: [] };
  if (!needsNodesAtOnce(demand) && findGangShortage(app)?.what === "gang")
    return { places: [app.queue], accounts: [] };
  const owed = isBeforeGate(app) ? owedAt : noneOwed;
  const isShort = (account: Account): boolean =>
    account.max !== null && !account.isCluster && findFull([account], total, owed) !== undefined;
  return { places, accounts: app.accounts.filter(isShort) };
}

/** Whether an application would take the last slot of an account, or its only turn to start. */
export function takesLastPlace(app: ApplicationEntry, account: Account): boolean {
  return (
    needsPlace(app, account) &&
    (account.maxApplications === 0 || isStateAware(app) || roomAt(account, "place") <= 1)
  );
}

/** Whether a scope has no application slot for an application. */
export function lacksPlace(app: ApplicationEntry, account: Account): boolean {
  if (!needsPlace(app, account)) return false;
  const isTurn = account === app.queue && isStateAware(app);
  return roomAt(account, "place") <= 0 || (isTurn && roomAt(account, "start") <= 0);
}

/** Whether an application still needs an application slot. */
function needsPlace({ life }: ApplicationEntry, { kind }: Account): boolean {
  return life.state === "Accepted" && !(kind === "queue" ? life.started : life.counted);
}

/** A scope whose maximum is too small for the whole gang. Source: L-16. */
export function findOutOfReach({ app, isGang, total }: Demand): Shortage | undefined {
  const { accounts, size } =
    isGang && isBeforeGate(app) ? wantedToStart(app) : { accounts: app.accounts, size: total };
  for (const account of accounts) {
    for (const [i, what] of size.types.entries()) {
      const need = size.amounts[i] ?? 0;
      if (need > ceilingOf(account, what)) return { at: "account", account, what, need };
    }
  }
  return undefined;
}

/** The resources that the start gate requires, and the scopes that it checks. */
function wantedToStart(app: ApplicationEntry): { accounts: readonly Account[]; size: Sum } {
  const { accounts, wholeGang, placeholdersAsked, partition } = app;
  if (partition.choices.startGate === "fit") return { accounts, size: listOf(placeholdersAsked) };
  return { accounts: accounts.filter(({ isCluster }) => !isCluster), size: wholeGang };
}

/** Why an Accepted application may not get its first allocation, if anything prevents it. */
function findNoEntry(app: ApplicationEntry): Shortage | undefined {
  if (app.life.state !== "Accepted") return undefined;
  if (isStateAware(app) && app.queue.starting > 0) {
    return { at: "account", account: app.queue, what: "start", need: 1 };
  }
  if (app.life.started && app.life.counted) return undefined;
  const full = app.accounts.find(
    (account) => roomAt(account, "place") <= 0 && needsPlace(app, account),
  );
  return full === undefined ? undefined : { at: "account", account: full, what: "place", need: 1 };
}

/** Such a leaf starts one application at a time. Source: G-16. */
function isStateAware({ partition, queue }: ApplicationEntry): boolean {
  return partition.choices.stateAware && queue.settings.applicationSortPolicy === "stateaware";
}

/** The first account without headroom for a size. */
export function findFull(
  accounts: readonly Account[],
  { types, amounts }: Sum,
  owed: (account: Account, type: number) => number = noneOwed,
): Shortage | undefined {
  for (const account of accounts) {
    if (account.max === null) continue;
    for (let i = 0; i < types.length; i++) {
      const type = types[i] ?? 0;
      const need = amounts[i] ?? 0;
      if (need <= roomAt(account, type) - owed(account, type)) continue;
      return { at: "account", account, what: type, need };
    }
  }
  return undefined;
}

const noneOwed = () => 0;

/** No quota is reserved for gangs at root. */
const owedAt = ({ owed, isCluster }: Account, type: number) => (isCluster ? 0 : (owed[type] ?? 0));

/**
 * Recomputes the quota reserved for the rest of a started gang, so that no other gang starts into
 * the same headroom. Source: L-12.
 */
export function refreshOwed(app: ApplicationEntry): void {
  if (app.gang.types.length === 0) return;
  const owed = owedBy(app);
  for (let type = 0; type < Math.max(owed.length, app.owed.length); type++) {
    const change = (owed[type] ?? 0) - (app.owed[type] ?? 0);
    if (change !== 0) for (const account of app.accounts) shift(account.owed, type, change);
  }
  easeAccounts(app);
  app.owed = owed;
}

/** The unplaced part of a gang, while its placeholder timer runs. */
function owedBy(app: ApplicationEntry): Amounts {
  const missing: Amounts = [];
  if (!app.life.started || app.life.timedOut || app.gone) return missing;
  app.wholeGang.types.forEach((type, i) => {
    const amount = (app.wholeGang.amounts[i] ?? 0) - (app.placeholdersPlaced[type] ?? 0);
    if (amount > 0) shift(missing, type, amount);
  });
  const isOwed = missing.length > 0 && hasTimer(app.partition, "placeholder", app.submission.id);
  return isOwed ? missing : [];
}
