import type { Book, Pod } from "./book.js";
import type { Labels } from "./constraints.js";
import { type PodRules, readRules } from "./pod-rules.js";
import { hasAll } from "./selectors.js";

const noLabels: Labels = {};

/** Looks up namespace labels and detects changes to them. */
export class Namespaces {
  /** `refresh` increments it if labels that were looked up have changed. */
  version = 0;
  private readonly known = new Map<string, Labels>();
  private rulesByPod = new WeakMap<Pod, PodRules>();

  constructor(private readonly book: Book) {}

  readonly labelsOf = (namespace: string): Labels => {
    const labels = this.find(namespace);
    // The old labels stay until `refresh` has compared them.
    if (!this.known.has(namespace)) this.known.set(namespace, labels);
    return labels;
  };

  /**
   * Compiles a pod's rules. They say whether it matches its own terms, and that can change with the
   * labels of its namespace.
   */
  readonly rulesOf = (pod: Pod): PodRules =>
    this.rulesByPod.getOrInsertComputed(pod, () => readRules(pod, this.labelsOf));

  refresh(): this {
    for (const [namespace, old] of this.known) {
      const labels = this.find(namespace);
      if (labels === old) continue;
      this.known.set(namespace, labels);
      if (hasAll(labels, old) && hasAll(old, labels)) continue;
      this.version += 1;
      this.rulesByPod = new WeakMap();
      // A namespace without labels has probably been deleted. If it still exists, the new version
      // causes a recount, which looks it up again.
      if (Object.keys(labels).length === 0) this.known.delete(namespace);
    }
    return this;
  }

  private find(namespace: string): Labels {
    return this.book.labelsOfNamespace?.(namespace) ?? noLabels;
  }
}
