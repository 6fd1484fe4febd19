// The node filter for dynamic resource allocation. The scheduling core only counts devices. This
// filter checks that particular devices can be chosen for a pod's ResourceClaims on a node.
//
// The filter remembers nothing between calls of the core. What is in use follows from the claims in
// the book and from the members of the node, so the core can try placements and victims and roll
// them back. For example, a node has one large and one small GPU. If the core has tentatively put a
// pod there that needs the large one, a second such pod is refused, although a GPU is free by
// count.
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

/**
 * What a node's score loses for each preferred `firstAvailable` alternative that it cannot serve.
 * This outweighs the largest weight of one node affinity term, which is 100.
 */
const scorePerRank = -200;

/** Creates the node filter and score for devices. */
export function deviceHost(book: ClusterBook): ConditionsHost {
  const isPresent = presenceCheck();
  const { needs: allNeeds, inventory } = book.devices;
  return {
    conditionsOf: (ask, sites) => {
      if (ask.placeholder && inventory.isEmpty) return null;
      // A placeholder needs a node with devices for the claims that its member is expected to have.
      if (ask.placeholder) {
        const expected = expectedClaimConditions(book, ask, (each) => isPresent(each, sites));
        return expected ?? placeholderConditions(book, ask);
      }
      // So does a part of a gang's remainder, which has an empty key.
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

/** Answers for one pod whether its claims can be allocated on a node, and how well. */
class DeviceFilter {
  /**
   * The cached result of `planEverywhere`. It is valid while the core's list of changed nodes has
   * the length `changes`.
   */
  private everywhere: { readonly plan: DevicePlan; readonly changes: number } | undefined;
  /**
   * Whether pods on other nodes can affect the answer: the pod shares an unallocated claim, or may
   * get a device that several nodes can use.
   */
  private readonly dependsOnOtherNodes: boolean;
  /** A plan without tentative allocations, shared by all nodes that have none. */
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
      // Only its own application may use the devices of a held place, so an application with such
      // places needs a key of its own.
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

  /**
   * Tries to choose devices for the pod on a node. A string says why that is impossible. Other
   * tentative pods choose first, as they really will. Only those of the pod's own gang are solved
   * together with it, and so can make way.
   */
  private attemptOn(site: Site): Attempt | string {
    const { book, pod } = this;
    const node = book.nodes.get(site.id)?.facts;
    if (!node) return "the node is gone";
    const isFreed = freedOn(book, site, this.isPresent);
    const target = { node, isFreed, held: heldOnSite(book, site) };
    if (this.dependsOnOtherNodes) return this.planEverywhere().tryPods([pod], target);
    const others = this.othersOn(site);
    const nominees = this.nomineesBeside(others, site);
    if (others.length + nominees.length === 0) return this.emptyPlan.tryPods([pod], target);
    const plan = new DevicePlan(book);
    const isPeer = (other: Pod): boolean => batchOf(other) === batchOf(pod);
    const strangers = others.filter((other) => !isPeer(other));
    if (!plan.assumePods(strangers, target)) return "its devices are promised to other pods";
    // A nominee that finds no devices does not close the node.
    plan.assumePods(nominees, target);
    return plan.tryPods([...others.filter(isPeer), pod], target);
  }

  private othersOn(site: Site): readonly Pod[] {
    return tentativePodsOn(this.book, site).filter((other) => other !== this.pod);
  }

  /**
   * Lists the previous leader's nominees that are not among `others`. The core's own nominations
   * are members of the node.
   */
  private nomineesBeside(others: readonly Pod[], site: Site): readonly Pod[] {
    const nominees = inheritedNomineesOn(this.book, site.id, [this.pod]);
    return nominees.length === 0 ? nominees : nominees.filter((each) => !others.includes(each));
  }

  /** Returns a plan in which the tentative pods and nominees of all nodes have their devices. */
  private planEverywhere(): DevicePlan {
    const changes = this.sites.changed.length;
    if (this.everywhere?.changes === changes) return this.everywhere.plan;
    const { book } = this;
    const plan = new DevicePlan(book);
    for (const site of this.sites.all) {
      const node = book.nodes.get(site.id)?.facts;
      const others = this.othersOn(site);
      const pods = [...others, ...this.nomineesBeside(others, site)];
      if (!node || pods.length === 0) continue;
      const isFreed = freedOn(book, site, this.isPresent);
      plan.assumePods(pods, { node, isFreed, held: heldOnSite(book, site) });
    }
    this.everywhere = { plan, changes };
    return plan;
  }
}
