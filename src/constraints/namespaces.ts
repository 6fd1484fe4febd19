import type { Book } from "./book.js";
import type { Labels } from "./constraints.js";
import { hasAll } from "./selectors.js";

const noLabels: Labels = {};

/** The labels of namespaces, and whether they are still what they were. */
export class Namespaces {
  /** Another number as soon as labels that were asked for have changed. */
  version = 0;
  private readonly known = new Map<string, Labels>();

  constructor(private readonly book: Book) {}

  readonly labelsOf = (namespace: string): Labels => {
    const labels = this.find(namespace);
    // What was there before stays until `refresh` has compared it.
    if (!this.known.has(namespace)) this.known.set(namespace, labels);
    return labels;
  };

  /** Looks whether anything has changed. */
  refresh(): this {
    for (const [namespace, old] of this.known) {
      const labels = this.find(namespace);
      if (labels === old) continue;
      this.known.set(namespace, labels);
      if (!hasAll(labels, old) || !hasAll(old, labels)) this.version += 1;
    }
    return this;
  }

  private find(namespace: string): Labels {
    return this.book.labelsOfNamespace?.(namespace) ?? noLabels;
  }
}
