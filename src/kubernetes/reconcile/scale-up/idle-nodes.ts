import { refuseNode } from "../../../constraints/index.js";
import type { Millis } from "../../../core/base/time.js";
import { excessOf, isZero } from "../../../core/model/resources/resources.js";
import type { ClusterBook } from "../../cache/cluster-book.js";
import type { Pod } from "../../cache/entries.js";
import type { Attempt } from "../../objects/read-buffer.js";
import type { NodeFacts } from "../../objects/read-node.js";
import { hostTerms, requiring, type VirtualPod } from "./virtual-pods.js";

/** The most nodes that an attempt records, because annotations are limited in size. */
const maxRecordedNodes = 500;

/**
 * A waiting request keeps every empty node that suits it from being removed. This class limits how
 * long requests keep such a node, also if it passes from one gang to the next. They keep it for
 * `keepMs`, and avoid it for as long again, so that the autoscaler removes it. A node that outlasts
 * both is taken to be permanent.
 */
export class IdleNodes {
  /** By node name: since when requests have kept it. */
  readonly keptSince = new Map<string, Millis>();
  private empty: readonly NodeFacts[] = [];

  constructor(private readonly keepMs: Millis) {}

  /** Finds the empty nodes, and forgets the others. */
  update({ nodes }: ClusterBook): void {
    this.empty = [...nodes.values()].flatMap(({ facts, pods }) =>
      facts?.isSchedulable && ![...pods].some(isWorkload) ? facts : [],
    );
    const names = new Set(this.empty.map(({ name }) => name));
    for (const name of this.keptSince.keys()) if (!names.has(name)) this.keptSince.delete(name);
  }

  /** Keeps pods off overdue nodes. The attempt records its nodes, and ends in time for them. */
  restrict(pods: readonly VirtualPod[], attempt: Attempt, now: Millis): readonly VirtualPod[] {
    const keyed = new Map(
      pods.map((pod) => [JSON.stringify([pod.constraints, pod.resources]), pod]),
    );
    const kinds = [...keyed.values()];
    const names = new Set(attempt.keptSince.map(([name]) => name));
    const overdue: NodeFacts["labels"][] = [];
    for (const node of this.empty.filter((each) => kinds.some((pod) => suits(each, pod)))) {
      const since = this.keptSince.getOrInsertComputed(node.name, () => now);
      names.add(node.name);
      if (now < since + this.keepMs)
        attempt.withdrawAt &&= Math.min(attempt.withdrawAt, now + this.keepMs);
      else if (now < since + 2 * this.keepMs) overdue.push(node.labels);
    }
    attempt.keptSince = [...this.keptSince]
      .filter(([name]) => names.has(name))
      .slice(-maxRecordedNodes);
    const terms = hostTerms("NotIn", overdue);
    return pods.map((pod) => requiring(pod, terms));
  }
}

function isWorkload({ facts }: Pod): boolean {
  return !/^(DaemonSet|Node)\//.test(facts.controller ?? "");
}

function suits({ name: id, labels, taints, allocatable }: NodeFacts, pod: VirtualPod): boolean {
  const fits = isZero(excessOf(pod.resources, allocatable));
  return fits && !refuseNode(pod.constraints ?? {}, { id, labels, taints });
}
