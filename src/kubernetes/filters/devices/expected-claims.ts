import type { AskedMember, Conditions, Site } from "../../../core/contract/host.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import type { Pod } from "../../cache/entries.js";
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
  const uid = slots?.get(ask.key)?.claimsLike;
  const model = uid === undefined ? undefined : book.pods.get(uid);
  const needs = model && book.devices.needs.get(model);
  if (needs === undefined) return null;
  const claims = needs.claims.filter(({ isGenerated }) => isGenerated);
  const isAlike = ({ key }: AskedMember): boolean =>
    key !== ask.key && (key === uid || slots?.get(key)?.claimsLike === uid);
  const refuse = (site: Site): string | undefined => {
    const isFreed = freedOn(book, site, isPresent);
    const usage: Usage = (device) =>
      sharesOf(
        book,
        device,
        (hold) => !claims.some(({ key }) => key === hold.key) && !isFreed(hold),
      );
    const all = [ask, ...site.members.filter(isAlike)].flatMap(() => claims);
    const compiled = all.map((claim) => claim.compiled);
    const result = allocate(compiled, book.devices.inventory.stockOn(site.id), usage);
    return "reason" in result ? `${all[result.claim]?.subject}: ${result.reason}` : undefined;
  };
  return { key: JSON.stringify(["expected", uid, needs.key]), refuse };
}
