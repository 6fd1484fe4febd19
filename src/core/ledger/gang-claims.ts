import { leaveDoors } from "../index/door.js";
import type { ApplicationEntry, NodeEntry } from "../index/entries.js";
import { GangClaim } from "../index/gang-claim.js";
import { refreshPlace } from "../index/scarcity.js";
import type { GangDoors } from "./accounts.js";
import { clearTimer, setTimer } from "./timers.js";
import type { View } from "./view.js";

/** Lets a gang that has waited long enough claim the doors at which it waits. Source: L-15. */
export function startGangClaim(view: View, app: ApplicationEntry): void {
  const { partition, submission } = app;
  partition.gangClaim = new GangClaim(app, view.now);
  const dueAt = view.now + view.profile.timing.gangClaimTimeoutMs;
  const { id: subject, sequence } = submission;
  setTimer(partition, { kind: "claim", subject, dueAt, sequence });
}

/** From now on these take nobody else. */
export function keepForGang(
  claim: GangClaim,
  { accounts, places }: GangDoors,
  nodes: Iterable<NodeEntry>,
): void {
  const { partition } = claim.app;
  for (const account of accounts) claim.accounts.add(account);
  for (const account of places) claim.places.add(account);
  for (const account of [...accounts, ...places]) account.keptFor = claim;
  for (const node of nodes) {
    node.keptFor = claim;
    claim.nodes.add(node);
    partition.nodeIndex.refresh(node);
  }
  claim.enter();
  partition.touched = true;
}

/** Ends the claim of a gang, whoever ends it: all that was kept is open to everybody. */
export function endGangClaim({ partition, submission }: ApplicationEntry): void {
  const { gangClaim: claim } = partition;
  if (claim === null || claim.app.submission !== submission) return;
  partition.gangClaim = null;
  partition.touched = true;
  leaveDoors(claim);
  clearTimer(partition, "claim", submission.id);
  for (const account of [...claim.accounts, ...claim.places]) {
    account.keptFor = null;
    partition.waiting.freeAccount(account);
  }
  for (const node of claim.nodes) {
    node.keptFor = null;
    if (!node.gone) refreshPlace(partition, node);
  }
  partition.waiting.forUnreservedNode.open(0);
  partition.impatient.enter();
}

/** Notes that a gang has waited long enough, or that it waits no more or anew. */
export function setImpatient(app: ApplicationEntry, since: number | null): void {
  const { impatient } = app.partition;
  if (app.life.impatientSince === since) return;
  if (app.life.impatientSince !== null) impatient.gangs.remove(app);
  app.life.impatientSince = since;
  if (since === null) return;
  impatient.gangs.insert(app);
  impatient.enter();
}
