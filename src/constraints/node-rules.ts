import type { Machine } from "./book.js";
import type { Constraints } from "./constraints.js";
import { findMissing, matchesTerm, renderTerm } from "./selectors.js";
import { countSoftTaints, findTaint, renderTaint } from "./taints.js";

/** The labels and taints of a node, with its name. */
export interface NamedMachine extends Machine {
  /** The node's name, which `matchFields` reads as `metadata.name`. */
  readonly id: string;
}

/**
 * Why the labels or taints of a node refuse a pod; undefined if they do not. Reasons do not name
 * the node, so that equal ones can be counted.
 */
export function refuseNode(constraints: Constraints, node: NamedMachine): string | undefined {
  return refuseLabels(constraints, node) ?? refuseTaints(constraints, node);
}

/** Why the selector or the required node affinity of a pod refuses a node. */
export function refuseLabels(
  { nodeSelector, affinity }: Constraints,
  { id, labels }: NamedMachine,
): string | undefined {
  const missing = nodeSelector == null ? undefined : findMissing(labels, nodeSelector);
  if (missing !== undefined) return `node selector ${missing} does not match`;
  const required = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  if (required == null) return undefined;
  const terms = required.nodeSelectorTerms ?? [];
  if (terms.some((term) => matchesTerm(term, labels, id))) return undefined;
  return `node affinity (${terms.map(renderTerm).join(", or ")}) does not match`;
}

/** Why a taint refuses a pod. */
export function refuseTaints(
  { tolerations }: Constraints,
  { taints }: NamedMachine,
): string | undefined {
  if (taints == null || taints.length === 0) return undefined;
  const taint = findTaint(taints, tolerations ?? []);
  return taint === undefined ? undefined : `untolerated taint ${renderTaint(taint)}`;
}

/**
 * Scores a node for a pod; higher is better. The score is the sum of the weights of the preferred
 * node affinity terms that match, less 100 for each untolerated `PreferNoSchedule` taint.
 */
export function scoreNode(
  { affinity, tolerations }: Constraints,
  { id, labels, taints }: NamedMachine,
): number {
  const preferred = affinity?.nodeAffinity?.preferredDuringSchedulingIgnoredDuringExecution ?? [];
  const met = preferred.filter(({ preference }) => matchesTerm(preference, labels, id));
  const weights = met.reduce((sum, { weight }) => sum + weight, 0);
  return weights - 100 * countSoftTaints(taints ?? [], tolerations ?? []);
}
