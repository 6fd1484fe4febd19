import type { AskedMember, Conditions, Site } from "../../../core/contract/host.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import { findWorkerClaims, leadsClaimants } from "../../cache/devices/worker-claims.js";
import { findFirst, type Pod } from "../../cache/entries.js";
import { allocate } from "../../devices/allocate.js";
import type { Usage } from "../../devices/usage.js";
import { freedOn, sharesOf } from "./device-plan.js";

/**
 * Keeps the placeholder of a member with claims off the nodes on which they could not be allocated
 * together with those of the pod that it is modelled on, and of the other such placeholders.
 */
export function expectedClaimConditions(
  book: ClusterBook,
  ask: AskedMember,
  isPresent: (pod: Pod) => boolean,
): Conditions | null {
  const slots = book.applications.get(ask.applicationID)?.submission?.placeholders;
  const uid = slots?.get(ask.key)?.claimsLike ?? findRunningLeader(book, ask);
  const model = uid === undefined ? undefined : book.pods.get(uid);
  if (model === undefined) return null;
  const own = book.devices.needs.get(model)?.claims.filter(({ isGenerated }) => isGenerated) ?? [];
  const expected = findWorkerClaims(book.devices, model.facts)?.claims ?? own;
  const claimsOf = ({ key }: AskedMember): typeof expected => {
    if (key === uid) return own;
    return key !== ask.key && slots?.get(key)?.claimsLike === uid ? expected : [];
  };
  const refuse = (site: Site): string | undefined => {
    const isFreed = freedOn(book, site, isPresent);
    // The model's own claims are solved again with the expected ones, so their holds do not count.
    const usage: Usage = (device) =>
      sharesOf(book, device, (hold) => !own.some(({ key }) => key === hold.key) && !isFreed(hold));
    const all = [...site.members.flatMap(claimsOf), ...expected];
    const compiled = all.map((claim) => claim.compiled);
    const result = allocate(compiled, book.devices.inventory.stockOn(site.id), usage);
    return "reason" in result ? `${all[result.claim]?.subject}: ${result.reason}` : undefined;
  };
  const ids = [own, expected].map((claims) => claims.map(({ compiled }) => compiled.id));
  return { key: JSON.stringify(["expected", uid, ids]), refuse };
}

/**
 * Returns the UID of the running leader pod whose workers have claims, if an ask stands for such
 * workers. After a failover, ganger holds their capacity again, in sum (an empty key) or one by
 * one.
 */
function findRunningLeader(book: ClusterBook, ask: AskedMember): string | undefined {
  const app = book.applications.get(ask.applicationID);
  if (!app?.hasStarted || !(ask.key === "" || app.expected?.get(ask.key)?.isInferred))
    return undefined;
  return findFirst(app, (pod) => leadsClaimants(book.devices, pod))?.uid;
}
