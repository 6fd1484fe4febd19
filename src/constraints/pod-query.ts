import type { Pod } from "./book.js";
import type { Expression, LabelSelector, Labels, PodTerm } from "./constraints.js";
import { findRequiredLabel, type Label, labelOf, matchesLabels } from "./selectors.js";

/** Looks up the labels of a namespace. */
export type FindLabels = (namespace: string) => Labels;

/** A predicate on pods, with `text` as its cache key. */
export interface PodQuery {
  readonly text: string;
  readonly matches: (pod: Pod) => boolean;
  /** A label that every matching pod has, by which they can be looked up. */
  readonly label?: Label | undefined;
}

/** The namespace of a pod, or `default`. */
export function namespaceOf({ namespace }: Pod): string {
  return namespace ?? "default";
}

/** The pods that an affinity term selects. */
export function podsOf(term: PodTerm, owner: Pod, labelsOf: FindLabels): PodQuery {
  const selector = narrowed(term, owner);
  const { namespaceSelector } = term;
  const listed = term.namespaces ?? [];
  const isOwn = listed.length === 0 && namespaceSelector == null;
  const namespaces = isOwn ? [namespaceOf(owner)] : listed;
  const isMeant = (namespace: string) =>
    namespaces.includes(namespace) ||
    (namespaceSelector != null && matchesLabels(namespaceSelector, labelsOf(namespace)));
  return {
    text: JSON.stringify([selector, namespaces, namespaceSelector]),
    label: findRequiredLabel(selector),
    matches: (pod) => matchesLabels(selector, pod.labels ?? {}) && isMeant(namespaceOf(pod)),
  };
}

/** The pods that a spread constraint counts: in the same namespace, and not terminating. */
export function peersOf(term: Pick<PodTerm, "labelSelector" | "matchLabelKeys">, owner: Pod) {
  const selector = narrowed(term, owner);
  const namespace = namespaceOf(owner);
  const query: PodQuery = {
    text: JSON.stringify([selector, namespace, "stays"]),
    label: findRequiredLabel(selector),
    matches: (pod) =>
      pod.isLeaving !== true &&
      namespaceOf(pod) === namespace &&
      matchesLabels(selector, pod.labels ?? {}),
  };
  return query;
}

/** Builds the query for the pods that match all these queries. */
export function inAll(queries: readonly PodQuery[]): PodQuery {
  const [only] = queries;
  if (only !== undefined && queries.length === 1) return only;
  return {
    text: JSON.stringify(queries.map(({ text }) => text)),
    label: only?.label,
    matches: (pod) => queries.every((query) => query.matches(pod)),
  };
}

/** A selector with what `matchLabelKeys` and `mismatchLabelKeys` add to it. */
function narrowed(
  { labelSelector, matchLabelKeys, mismatchLabelKeys }: Partial<PodTerm>,
  { labels = {} }: Pod,
): LabelSelector | undefined {
  if (labelSelector == null) return undefined;
  const own = (keys: readonly string[] | undefined, operator: string): Expression[] =>
    (keys ?? []).flatMap((key) => {
      const value = labelOf(labels, key);
      return value === undefined ? [] : [{ key, operator, values: [value] }];
    });
  const added = [...own(matchLabelKeys, "In"), ...own(mismatchLabelKeys, "NotIn")];
  if (added.length === 0) return labelSelector;
  return {
    ...labelSelector,
    matchExpressions: [...(labelSelector.matchExpressions ?? []), ...added],
  };
}
