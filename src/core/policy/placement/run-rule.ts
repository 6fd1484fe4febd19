import { passesFilter } from "../../model/partition/placement-filter.js";
import type { PlacementRule } from "../../model/partition/placement-rule.js";
import { isQueueName } from "../../model/queue/names.js";
import { childPath, recoveryPath, rootPath } from "../../model/queue/tree.js";
import { ruleKinds, type Submitter } from "./rule-kinds.js";

/** The kind of the queue at a lower-case path; undefined if it does not exist. */
export type KindOf = (path: string) => "leaf" | "parent" | undefined;

/** A rule's result: a lower-case path, no match, or an error. */
export type RuleAnswer =
  | { readonly kind: "path"; readonly path: string }
  // `missing` is the queue that the rule names but may not create.
  | { readonly kind: "nothing"; readonly missing?: string }
  | { readonly kind: "error"; readonly detail: string };

const nothing: RuleAnswer = { kind: "nothing" };
const root: RuleAnswer = { kind: "path", path: rootPath };

/**
 * Evaluates a placement rule: parses its value into queue names and appends them to root or to the
 * parent rule's result.
 */
export function runRule(rule: PlacementRule, submitter: Submitter, kindOf: KindOf): RuleAnswer {
  const { findValue, read } = ruleKinds[rule.name];
  const value = findValue(rule, submitter);
  if (value === undefined || !isFor(rule, submitter)) return nothing;

  const { from, names } = read(value);
  if (!names.every(isQueueName)) {
    return error(`invalid queue name, by rule ${rule.name} from ${JSON.stringify(value)}`);
  }

  const above = from === "root" ? root : runParent(rule.parent, submitter, kindOf);
  if (above.kind !== "path") return above;

  const path = names.reduce(childPath, above.path).toLowerCase();
  if (isRecovery(path)) return nothing;
  // A confined submitter may request only a path below the parent rule's result, which keeps
  // tenants apart. A fixed parent is the same for all submitters, so it is only a default for short
  // names.
  const isPersonal = rule.name === "provided" && rule.parent?.name !== "fixed";
  if (from === "root" && isPersonal && submitter.isConfined) {
    const parent = runParent(rule.parent, submitter, kindOf);
    if (parent.kind !== "path" || !`${path}.`.startsWith(`${parent.path}.`)) return nothing;
  }
  // This test is the last, so that a confined submitter cannot tell which other queues exist.
  if (!rule.create && kindOf(path) === undefined) return { kind: "nothing", missing: path };
  return { kind: "path", path };
}

function runParent(rule: PlacementRule | null, submitter: Submitter, kindOf: KindOf): RuleAnswer {
  if (rule === null) return root;
  const answer = runRule(rule, submitter, kindOf);
  if (answer.kind !== "path" || kindOf(answer.path) !== "leaf") return answer;
  return error(`parent rule returned a leaf queue: ${answer.path}`);
}

/**
 * Whether the submitter passes the rule's filter. The filter of a parent rule is checked when that
 * rule runs.
 */
function isFor({ filter }: PlacementRule, { user, groups }: Submitter): boolean {
  return filter === null || passesFilter(filter, user, groups);
}

/** True for the recovery queue and all below it, where no rule may lead. */
function isRecovery(path: string): boolean {
  return path === recoveryPath || path.startsWith(`${recoveryPath}.`);
}

function error(detail: string): RuleAnswer {
  return { kind: "error", detail };
}
