import type { Expression, LabelSelector, Labels, NodeSelectorTerm } from "./constraints.js";

/** Reads a label. Inherited properties, such as `constructor`, are not labels. */
export function labelOf(labels: Labels, key: string): string | undefined {
  return Object.hasOwn(labels, key) ? labels[key] : undefined;
}

/** Whether labels have all that a selector asks for; an absent selector matches nothing. */
export function matchesLabels(selector: LabelSelector | undefined, labels: Labels): boolean {
  if (selector == null) return false;
  const { matchLabels, matchExpressions } = selector;
  return hasAll(labels, matchLabels ?? {}) && meetsAll(labels, matchExpressions ?? []);
}

/** One label of a pod. */
export type Label = readonly [key: string, value: string];

/**
 * Finds a label without which a selector cannot match; undefined if there is none. Of several it
 * takes the last, which is usually the most specific.
 */
export function findRequiredLabel(selector: LabelSelector | undefined): Label | undefined {
  const labels: Label[] = Object.entries(selector?.matchLabels ?? {});
  for (const { key, operator, values } of selector?.matchExpressions ?? [])
    if (operator === "In" && values?.length === 1) labels.push([key, values[0] ?? ""]);
  return labels.at(-1);
}

/** The first wanted label that is missing or has another value, as `key=value`. */
export function findMissing(labels: Labels, wanted: Labels): string | undefined {
  const key = Object.keys(wanted).find((each) => labelOf(labels, each) !== wanted[each]);
  return key === undefined ? undefined : `${key}=${wanted[key]}`;
}

/** Whether a node matches one node selector term. */
export function matchesTerm(term: NodeSelectorTerm, labels: Labels, nodeID: string): boolean {
  const { matchExpressions, matchFields } = term;
  const [expressions, fields] = [matchExpressions ?? [], matchFields ?? []];
  if (expressions.length + fields.length === 0) return false;
  return meetsAll(labels, expressions) && meetsAll({ "metadata.name": nodeID }, fields);
}

/** A term in words: `zone in a, b and gpu exists`. */
export function renderTerm({ matchExpressions, matchFields }: NodeSelectorTerm): string {
  const expressions = [...(matchExpressions ?? []), ...(matchFields ?? [])];
  return expressions.map(renderExpression).join(" and ");
}

function renderExpression({ key, operator, values }: Expression): string {
  const words: Readonly<Record<string, string>> = {
    In: "in",
    NotIn: "not in",
    Exists: "exists",
    DoesNotExist: "does not exist",
    Gt: "above",
    Lt: "below",
  };
  return [key, labelOf(words, operator) ?? operator, (values ?? []).join(", ")].join(" ").trim();
}

/** Whether `labels` has every wanted label, with the same value. */
export function hasAll(labels: Labels, wanted: Labels): boolean {
  return findMissing(labels, wanted) === undefined;
}

function meetsAll(labels: Labels, expressions: readonly Expression[]): boolean {
  return expressions.every((each) => meets(labelOf(labels, each.key), each));
}

function meets(value: string | undefined, { operator, values }: Expression): boolean {
  const listed = values ?? [];
  switch (operator) {
    case "In":
      return value !== undefined && listed.includes(value);
    case "NotIn":
      return value === undefined || !listed.includes(value);
    case "Exists":
      return value !== undefined;
    case "DoesNotExist":
      return value === undefined;
    case "Gt":
      return numberIn(value) > numberIn(listed[0]);
    case "Lt":
      return numberIn(value) < numberIn(listed[0]);
    default:
      return false;
  }
}

/** Parses an integer. Anything else is NaN, so that both comparisons fail. */
function numberIn(text: string | undefined): number {
  return text !== undefined && /^[+-]?\d+$/.test(text) ? Number(text) : Number.NaN;
}
