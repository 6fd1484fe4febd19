import type { Pod } from "./book.js";
import type { AffinityTerm, PodRules } from "./pod-rules.js";
import { type Label, labelOf } from "./selectors.js";
import type { NodeInfo } from "./topology-counts.js";

/** By node, a number of pods above zero. */
export type PodsByNode = Map<string, number>;

/** A required anti-affinity term, and the placed pods that have it. */
export interface ExistingAntiAffinity extends AffinityTerm {
  readonly holders: PodsByNode;
}

type TermsByText = Map<string, ExistingAntiAffinity>;

/** The most label keys that are indexed. Selectors on further keys scan all nodes. */
const maxIndexedKeys = 32;

const nowhere: ReadonlyMap<string, number> = new Map();

/**
 * Finds placed pods and their anti-affinity terms by label. Each gang brings a term of its own,
 * such as `job=train-7`, which would otherwise be matched against all pods of the cluster.
 */
export class PlacedPods {
  /** By the key and value of the label that a term requires (undefined: none), and by its text. */
  private readonly terms = new Map<string | undefined, Map<string | undefined, TermsByText>>();
  /** By label key and value. A key is indexed once a selector has used it. */
  private readonly byLabel = new Map<string, Map<string, PodsByNode>>();

  constructor(
    private readonly nodes: ReadonlyMap<string, NodeInfo>,
    private readonly rulesOf: (pod: Pod) => PodRules,
  ) {}

  get hasAntiAffinities(): boolean {
    return this.terms.size > 0;
  }

  /** The anti-affinity terms of placed pods that match a pod, ordered by their text. */
  antiAffinitiesAgainst(pod: Pod): readonly ExistingAntiAffinity[] {
    if (this.terms.size === 0) return [];
    const found: ExistingAntiAffinity[] = [];
    const collect = (terms: TermsByText | undefined): void => {
      if (terms) for (const term of terms.values()) if (term.pods.matches(pod)) found.push(term);
    };
    collect(this.terms.get(undefined)?.get(undefined));
    for (const key in pod.labels) collect(this.terms.get(key)?.get(pod.labels[key]));
    return found.sort((a, b) => (a.text < b.text ? -1 : 1));
  }

  /** The nodes of the placed pods that have an anti-affinity term. */
  holdersOf({ pods, text }: AffinityTerm): ReadonlyMap<string, unknown> {
    const [key, value] = pods.label ?? [];
    return this.terms.get(key)?.get(value)?.get(text)?.holders ?? nowhere;
  }

  /** The nodes that have a pod with a label, and perhaps others. */
  nodesWith(label: Label | undefined): ReadonlyMap<string, unknown> {
    if (label === undefined) return this.nodes;
    const [key, value] = label;
    let byValue = this.byLabel.get(key);
    if (byValue === undefined) {
      if (this.byLabel.size >= maxIndexedKeys) return this.nodes;
      byValue = new Map();
      this.byLabel.set(key, byValue);
      for (const node of this.nodes.values()) countLabel(byValue, key, node, 1);
    }
    return byValue.get(value) ?? nowhere;
  }

  /** Adds the pods of a node to the index, or with -1 removes them. */
  count(node: NodeInfo, one: 1 | -1): void {
    for (const [key, byValue] of this.byLabel) countLabel(byValue, key, node, one);
    for (const pod of node.pods)
      if (pod.constraints != null)
        for (const rule of this.rulesOf(pod).apart) this.countTerm(rule, node.id, one);
  }

  private countTerm(rule: AffinityTerm, id: string, one: 1 | -1): void {
    const [key, value] = rule.pods.label ?? [];
    const byValue = this.terms.getOrInsertComputed(key, () => new Map());
    const terms = byValue.getOrInsertComputed(value, () => new Map());
    const term = terms.getOrInsertComputed(rule.text, () => ({ ...rule, holders: new Map() }));
    addCount(term.holders, id, one);
    if (term.holders.size === 0) terms.delete(rule.text);
    if (terms.size === 0) byValue.delete(value);
    if (byValue.size === 0) this.terms.delete(key);
  }
}

/** Changes a count in a map that holds no zeros. */
export function addCount(counts: Map<string, number>, key: string, change: number): void {
  const count = (counts.get(key) ?? 0) + change;
  if (count > 0) counts.set(key, count);
  else counts.delete(key);
}

function countLabel(
  byValue: Map<string, PodsByNode>,
  key: string,
  { id, pods }: NodeInfo,
  one: 1 | -1,
): void {
  for (const { labels } of pods) {
    const value = labels == null ? undefined : labelOf(labels, key);
    if (value === undefined) continue;
    const nodes = byValue.get(value) ?? new Map<string, number>();
    addCount(nodes, id, one);
    if (nodes.size > 0) byValue.set(value, nodes);
    else byValue.delete(value);
  }
}
