import type { ConditionsHost } from "../constraints/join-hosts.js";
import type { AskedMember, Conditions } from "../core/contract/host.js";

/** The tag of members that must not share a node with another member of their job. */
export const distinctNodesTag = "ganger/distinctNodes";

/**
 * Adds the rule of `distinctNodesTag` to a host. Unlike pod anti-affinity, it needs no index of the
 * placed pods. The planner asks for each member of a gang in turn, so the last key is reused.
 */
export function withDistinctNodes(host: ConditionsHost): ConditionsHost {
  let last = { applicationID: "", inner: "", key: "" };
  return {
    conditionsOf: (ask, sites, replaced) => {
      const conditions = host.conditionsOf(ask, sites, replaced);
      // A member takes the node of its placeholder, which is distinct already.
      if (ask.tags[distinctNodesTag] === undefined || replaced !== null) return conditions;
      const { applicationID } = ask;
      const inner = conditions?.key ?? "";
      if (last.applicationID !== applicationID || last.inner !== inner) {
        last = { applicationID, inner, key: `${applicationID} on distinct nodes ${inner}` };
      }
      return apartFromPeers(ask, last.key, conditions);
    },
  };
}

function apartFromPeers(ask: AskedMember, key: string, inner: Conditions | null): Conditions {
  const isPeer = (other: AskedMember): boolean =>
    other.applicationID === ask.applicationID && other.key !== ask.key;
  return {
    key,
    heeds: inner?.heeds,
    ignoresLabels: inner === null || inner.ignoresMembers || inner.ignoresLabels,
    score: inner?.score,
    refuse: (site) =>
      inner?.refuse(site) ??
      (site.members.some(isPeer) ? "the job already has a member on this node" : undefined),
  };
}
