import { type PlacementRule, usesNamespace } from "../../model/partition/placement-rule.js";
import { nameIn } from "../../model/queue/tree.js";
import type { Submitter } from "./rule-kinds.js";
import { type KindOf, runRule } from "./run-rule.js";

/** The queues that rules with the tag `namespace` give, also as the parents of other rules. */
export function namespaceQueuesOf(
  rules: readonly PlacementRule[],
  submitter: Submitter,
  kindOf: KindOf,
): readonly string[] {
  return rules.filter(usesNamespace).flatMap((rule) => {
    if (rule.parent && usesNamespace(rule.parent))
      return namespaceQueuesOf([rule.parent], submitter, kindOf);
    const answer = runRule(rule, submitter, kindOf);
    return answer.kind === "path" ? answer.path : [];
  });
}

/**
 * Whether a leaf belongs to the submitter's namespace: a rule that uses the namespace leads there.
 * Without such a rule, the leaf must have the name of the namespace.
 */
export function isOwnQueue(
  rules: readonly PlacementRule[],
  submitter: Submitter,
  path: string,
  kindOf: KindOf,
): boolean {
  const own = rules.filter(usesNamespace);
  if (own.length === 0) return nameIn(path) === submitter.findTag("namespace");
  return own.some((rule) => {
    const answer = runRule(rule, { ...submitter, isConfined: true }, kindOf);
    return answer.kind === "path" && answer.path === path;
  });
}
