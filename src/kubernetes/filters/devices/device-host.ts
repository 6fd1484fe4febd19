// The core counts devices, and this filter checks that particular ones can be chosen. It remembers
// nothing: what is in use follows from the claims and from the members of the node, so the core can
// try placements and victims and roll them back.
//
// A claim is deallocated a moment after its pods are gone. If the filter waited for that, a
// preemptor would look for further victims. So it treats such devices as free, and the binding
// waits for them instead.

import type { ConditionsHost } from "../../../constraints/index.js";
import type { AskedMember, Conditions, Site, Sites } from "../../../core/contract/host.js";
import { type ClusterBook, findMember } from "../../cache/cluster-book.js";
import type { PodNeeds } from "../../cache/devices/device-cache.js";
import type { Pod } from "../../cache/entries.js";
import { presenceCheck } from "../presence.js";
import { type Attempt, batchOf, DevicePlan, freedOn, tentativePodsOn } from "./device-plan.js";
import { expectedClaimConditions } from "./expected-claims.js";
import { heldOnSite } from "./held-devices.js";
import { inheritedNomineesOn } from "./nominees.js";
import { placeholderConditions, refusePlainRequest } from "./plain-requests.js";
import { findQueueRefusal } from "./queue-rules.js";

/** A preferred alternative outweighs the largest weight of one node affinity term. */
const scorePerRank = -200;

/** Restricts each pod to the nodes on which its claims can be allocated. */
export function deviceHost(book: ClusterBook): ConditionsHost {
  const isPresent = presenceCheck();
  const { needs: allNeeds, inventory } = book.devices;
  return {
    conditionsOf: (ask, sites) => {
      if (ask.placeholder && inventory.isEmpty) return null;
      if (ask.placeholder) {
        const expected = expectedClaimConditions(book, ask, (each) => isPresent(each, sites));
        return expected ?? placeholderConditions(book, ask);
      }
      // The core gives the parts of a hold an empty key.
      if (ask.key === "" && !inventory.isEmpty)
        return expectedClaimConditions(book, ask, (each) => isPresent(each, sites));
      const pod = allNeeds.size === 0 ? undefined : findMember(book, ask);
      const needs = pod && allNeeds.get(pod);
      if (!pod || !needs) return null;
      const refusal = findQueueRefusal(book, pod, needs);
      if (refusal !== undefined)
        return { key: refusal, ignoresMembers: true, refuse: () => refusal };
      const filter = new DeviceFilter(book, pod, needs, sites, (each) => isPresent(each, sites));
      return filter.conditionsFor(ask);
    },
  };
}

class DeviceFilter {
  /** The tentative allocations of the whole cluster, after so many changes of its nodes. */
  private everywhere: { readonly plan: DevicePlan; readonly changes: number } | undefined;
  private readonly dependsOnOtherNodes: boolean;
  private readonly emptyPlan: DevicePlan;

  constructor(
    private readonly book: ClusterBook,
    private readonly pod: Pod,
    private readonly needs: PodNeeds,
    private readonly sites: Sites,
    private readonly isPresent: (pod: Pod) => boolean,
  ) {
    const { users, holds, inventory } = book.devices;
    this.emptyPlan = new DevicePlan(book);
    this.dependsOnOtherNodes =
      needs.claims.some(({ key }) => users.get(key).size > 1 && !holds.find(key)) ||
      inventory.hasNetworkDevices(() => [
        ...needs.extended.map(([, className]) => className),
        ...needs.claims.flatMap(({ spec }) => spec.requests.flat().map((r) => r.deviceClassName)),
      ]);
  }

  conditionsFor(ask: AskedMember): Conditions {
    const { book, needs } = this;
    const hasChoice = needs.claims.some(({ spec }) => spec.requests.some((all) => all.length > 1));
    const score = (site: Site): number => {
      const attempt = this.attemptOn(site);
      return typeof attempt === "string" ? 0 : scorePerRank * attempt.rank;
    };
    return {
      // Only its own application may use the devices of a held place.
      key: this.pod.application?.expected ? needs.key + ask.applicationID : needs.key,
      refuse: (site) => {
        for (const [type] of needs.extended) {
          const refusal = refusePlainRequest(book, ask, type, site);
          if (refusal !== undefined) return refusal;
        }
        const attempt = this.attemptOn(site);
        return typeof attempt === "string" ? attempt : undefined;
      },
      score: hasChoice ? score : undefined,
    };
  }

  /** Other pods get the devices that they will really get. Only its own gang can make way. */
  private attemptOn(site: Site): Attempt | string {
    const { book, pod } = this;
    const node = book.nodes.get(site.id)?.facts;
    if (!node) return "the node is gone";
    const isFreed = freedOn(book, site, this.isPresent);
    const held = heldOnSite(book, site);
    if (this.dependsOnOtherNodes) return this.planEverywhere().tryPods([pod], node, isFreed, held);
    const others = this.othersOn(site);
    const nominees = this.nomineesBeside(others, site);
    if (others.length + nominees.length === 0)
      return this.emptyPlan.tryPods([pod], node, isFreed, held);
    const plan = new DevicePlan(book);
    const isPeer = (other: Pod): boolean => batchOf(other) === batchOf(pod);
    const strangers = others.filter((other) => !isPeer(other));
    if (!plan.assumePods(strangers, node, isFreed, held))
      return "its devices are promised to other pods";
    plan.assumePods(nominees, node, isFreed, held);
    return plan.tryPods([...others.filter(isPeer), pod], node, isFreed, held);
  }

  private othersOn(site: Site): readonly Pod[] {
    return tentativePodsOn(this.book, site).filter((other) => other !== this.pod);
  }

  /** The nominations of the core are among the members of a node. Inherited ones are not. */
  private nomineesBeside(others: readonly Pod[], site: Site): readonly Pod[] {
    const nominees = inheritedNomineesOn(this.book, site.id, [this.pod]);
    return nominees.length === 0 ? nominees : nominees.filter((each) => !others.includes(each));
  }

  private planEverywhere(): DevicePlan {
    const changes = this.sites.changed.length;
    if (this.everywhere?.changes === changes) return this.everywhere.plan;
    const { book } = this;
    const plan = new DevicePlan(book);
    for (const site of this.sites.all) {
      const node = book.nodes.get(site.id)?.facts;
      const others = this.othersOn(site);
      const pods = [...others, ...this.nomineesBeside(others, site)];
      if (node && pods.length > 0)
        plan.assumePods(pods, node, freedOn(book, site, this.isPresent), heldOnSite(book, site));
    }
    this.everywhere = { plan, changes };
    return plan;
  }
}
