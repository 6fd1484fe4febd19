import { refusePorts } from "../../constraints/host-ports.js";
import type { ConditionsHost } from "../../constraints/index.js";
import type { Millis } from "../../core/base/time.js";
import type { AskedMember, Site } from "../../core/contract/host.js";
import { terminationMarginMs } from "../../core/model/application/termination-grace.js";
import { amountOf, typesOf } from "../../core/model/resources/resources.js";
import { type ClusterBook, findMember } from "../cache/cluster-book.js";
import type { Pod } from "../cache/entries.js";
import { isUnreachable } from "../objects/read-node.js";

/** Outweighs any sum of affinity weights. */
const nominatedScore = 1_000_000;

/**
 * Honours `status.nominatedNodeName` as set by another scheduler or the previous leader: nominated
 * pods of equal or higher priority count as if they were on their node.
 */
export function nominationHost(book: ClusterBook): ConditionsHost {
  return {
    conditionsOf: (ask, _, replaced) => {
      if (book.nominated.size === 0 || replaced !== null) return null;
      const pod = findMember(book, ask);
      const own = pod?.facts.nominatedNodeName;
      if (own === undefined && !yieldsToAny(book, ask)) return null;
      return {
        key: JSON.stringify(["nominated", ask.priority, own]),
        refuse: (site) =>
          site.id === own || leavesEnough(book, ask, site)
            ? undefined
            : "nominated for another pod",
        score: own === undefined ? undefined : ({ id }) => (id === own ? nominatedScore : 0),
      };
    },
  };
}

function yieldsToAny({ nominated }: ClusterBook, ask: AskedMember): boolean {
  for (const [, pods] of nominated.entries())
    for (const pod of pods) if (yieldsTo(ask, pod)) return true;
  return false;
}

function yieldsTo(ask: AskedMember, { application, inCore, facts }: Pod): boolean {
  if (facts.priority < ask.priority) return false;
  return application === null || (inCore.as === "ask" && application.id !== ask.applicationID);
}

function leavesEnough(book: ClusterBook, ask: AskedMember, site: Site): boolean {
  const nominated = [...book.nominated.get(site.id)]
    .filter((pod) => yieldsTo(ask, pod) && !site.members.some(({ key }) => key === pod.facts.uid))
    .map(({ facts }) => facts);
  if (nominated.length === 0) return true;
  if (refusePorts(findMember(book, ask)?.facts.hostPorts ?? [], nominated)) return false;
  const users = [
    ask,
    ...nominated,
    ...site.members,
    ...(book.nodes.get(site.id)?.foreignPods ?? []),
  ];
  return typesOf(ask.resources).every(
    (type) =>
      users.reduce((sum, { resources }) => sum + amountOf(resources, type), 0) <=
      amountOf(site.total, type),
  );
}

/** Whether the previous leader preempted for a pod, and its victims are terminating on time. */
export function isAwaitingVictims(book: ClusterBook, pod: Pod): boolean {
  return victimsOverdueAt(book, pod) > book.now;
}

/**
 * For a pod for which the previous leader preempted, sets a timer for when its victims are overdue.
 * If they are stuck, the pod may then preempt again.
 */
export function wakeWhenVictimsAreOverdue(book: ClusterBook, pod: Pod): void {
  const at = victimsOverdueAt(book, pod);
  if (at > book.now && pod.application !== null) book.timers.add(pod.application, at);
}

/** When the last terminating pod on an inherited nominated node is overdue; 0 without one. */
function victimsOverdueAt(book: ClusterBook, pod: Pod): Millis {
  const { nominatedNodeName = "" } = pod.facts;
  if (!book.nominated.get(nominatedNodeName).has(pod)) return 0;
  // The pods of an unreachable node may never finish terminating, so they are not waited for.
  if (isUnreachable(book.nodes.get(nominatedNodeName)?.facts)) return 0;
  let at = 0;
  for (const { facts } of book.nodes.get(nominatedNodeName)?.pods ?? [])
    if (facts.isLeaving) at = Math.max(at, (facts.deletionAt ?? book.now) + terminationMarginMs);
  return at;
}
