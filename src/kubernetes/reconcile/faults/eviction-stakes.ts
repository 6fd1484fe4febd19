import { refuseNode } from "../../../constraints/index.js";
import { amountOf, typesOf } from "../../../core/model/resources/resources.js";
import { type ClusterBook, jobKeyOf } from "../../cache/cluster-book.js";
import type { Node, Pod } from "../../cache/entries.js";
import { MultiMap } from "../../cache/multi-map.js";
import { listRefusals } from "../../filters/refused-nodes.js";
import type { PodFacts } from "../../objects/pods/read-pod.js";
import { defaultBackoffLimit, retriesOfIndex } from "../../objects/read-job.js";

/**
 * Finds which waiting pods the eviction of a stuck pod would help, at one instant. An outage stops
 * thousands of pods, so pods of the same size and constraints share their answers.
 */
export class EvictionGains {
  private readonly waiting = new MultiMap<string, Pod>();
  private readonly freeNodes = new Map<string, readonly Node[]>();

  constructor(private readonly book: ClusterBook) {
    for (const [, unbound] of book.podsByJob.entries())
      for (const pod of unbound) if (pod.inCore.as === "ask") this.waiting.add(shapeOf(pod), pod);
  }

  /** Whether a matching pod of another application waits, and could use a bound pod's node. */
  isNodeWanted({ application, facts }: Pod, matches = (_: Pod): boolean => true): boolean {
    const node = this.book.nodes.get(facts.nodeName ?? "");
    return [...this.waiting.entries()].some(([, pods]) => {
      const [first] = pods;
      if (!first || !suits(node, first.facts, [])) return false;
      return [...pods].some((pod) => pod.application !== application && matches(pod));
    });
  }

  /** How many nodes, other than its own, have the free capacity for a pod. */
  countFreeNodes(pod: Pod): number {
    const [{ book }, { facts }, shape] = [this, pod, shapeOf(pod)];
    const free = this.freeNodes.getOrInsertComputed(shape, () =>
      [...book.nodes.values()].filter((node) => suits(node, facts, [...node.pods])),
    );
    const closed = new Set([facts, ...listRefusals(book, facts)].map(({ nodeName }) => nodeName));
    return free.filter(({ name }) => !closed.has(name)).length;
  }
}

function shapeOf({ facts }: Pod): string {
  return JSON.stringify([facts.resources, facts.constraints]);
}

function suits(node: Node | undefined, pod: PodFacts, beside: readonly Pod[]): boolean {
  if (!node?.facts?.isSchedulable) return false;
  const [{ allocatable }, { resources, constraints }] = [node.facts, pod];
  const used = (type: string) =>
    beside.reduce((sum, { facts }) => sum + amountOf(facts.resources, type), 0);
  const fits = (type: string) =>
    amountOf(resources, type) + used(type) <= amountOf(allocatable, type);
  return (
    typesOf(resources).every(fits) &&
    !refuseNode(constraints ?? {}, { id: node.name, ...node.facts })
  );
}

/**
 * The retries that the job of some pods would have left after their eviction. Negative: it may end.
 */
export function retriesAfterEvicting(book: ClusterBook, pods: readonly Pod[]): number {
  const left = pods.map(({ facts }) => retriesAfter(book, facts, pods.length));
  return left.reduce((least, each) => Math.min(least, each), Infinity);
}

function retriesAfter({ jobs }: ClusterBook, pod: PodFacts, evicted: number): number {
  // Nothing replaces a bare pod or a driver, and the retries of an operator are unknown, so these
  // count as having none.
  if (pod.isOriginator) return -evicted;
  if (jobKeyOf(pod) === "")
    return /^(Replica|Stateful)Set\//.test(`${pod.controller}`) ? Infinity : -evicted;
  const job = jobs.get(jobKeyOf(pod));
  const { onEviction = "Count", retriesLeft = defaultBackoffLimit } = job ?? {};
  if (onEviction !== "Count") return onEviction === "Ignore" ? Infinity : -evicted;
  return Math.min(retriesLeft - evicted, retriesOfIndex(job, pod) - 1);
}
