import type { ConfigFault } from "../../core/model/config-fault.js";
import { atMost } from "../at-most.js";
import { clip } from "../issue.js";
import type { QueueDraft, RuleDraft } from "./draft.js";
import type { Report } from "./issue.js";
import { memoize } from "./memoize.js";
import { isQualified, kindOf } from "./rules.js";

/** The part of a rule's queue path that is known at validation time. */
interface StaticPath {
  /** The queue names below root, each with the rule that supplies it. */
  readonly steps: readonly Step[];
  /** Whether more rules add to it at run time. */
  readonly isDynamic: boolean;
}

interface Step {
  readonly name: string;
  readonly rule: RuleDraft;
}

/** Checks the static paths of placement rules against the configured queues. */
export function checkStaticPaths(
  rules: readonly RuleDraft[],
  root: QueueDraft,
  report: Report,
): void {
  // Only the queues that the rules visit are indexed.
  const childrenOf = memoize(indexChildren);
  for (const [index, rule] of rules.entries()) {
    const chain = chainOf(rule);
    const path = staticPathOf(chain);
    if (path === undefined) continue;
    const found = problemOf(path, rule, root, childrenOf);
    if (found === undefined) continue;
    const names = chain.map(({ name }) => name.text.toLowerCase()).join("->");
    const shown = `rule ${index} (${clip(names)})`;
    report(found.code, rule.place, `${shown}: ${found.message}`);
  }
}

/** Lists a rule and its parent rules, from the outermost parent inwards. */
function chainOf(rule: RuleDraft): readonly RuleDraft[] {
  const chain: RuleDraft[] = [];
  for (let at: RuleDraft | undefined = rule; at !== undefined; at = at.parent) chain.push(at);
  return chain.reverse();
}

/**
 * The path that a chain's leading fixed rules give; undefined if it has none, or one is invalid.
 */
function staticPathOf(chain: readonly RuleDraft[]): StaticPath | undefined {
  const steps: Step[] = [];
  let fixed = 0;
  for (const rule of chain) {
    if (kindOf(rule.name.text) !== "fixed") break;
    const { text } = rule.value;
    if (text === "" || text.length > atMost.queueName || (fixed > 0 && isQualified(text)))
      return undefined;
    fixed += 1;
    const names = text.toLowerCase().split(".");
    for (const name of isQualified(text) ? names.slice(1) : names) steps.push({ name, rule });
  }
  return fixed === 0 ? undefined : { steps, isDynamic: fixed < chain.length };
}

type Problem = Pick<ConfigFault, "code" | "message">;

function problemOf(
  { steps, isDynamic }: StaticPath,
  innermost: RuleDraft,
  root: QueueDraft,
  childrenOf: ChildrenOf,
): Problem | undefined {
  const path = `"${clip(["root", ...steps.map(({ name }) => name)].join("."))}"`;
  let queue: QueueDraft | undefined = root;
  for (const { name, rule } of steps) {
    if (queue !== undefined && queue !== root && !isParent(queue)) {
      const message = `${path} goes on below "${clip(queue.name)}", which is a leaf`;
      return { code: "CFG_RULE_BELOW_LEAF", message };
    }
    queue = queue && childrenOf(queue).get(name);
    // A wholly static path is created if the innermost rule has `create`. The static start of a
    // dynamic path needs it on each parent rule that names a missing queue.
    if (queue === undefined && !(isDynamic ? rule : innermost).create) {
      const from = `from "${clip(name)}" on`;
      const message = `${path} has non-existing queues, ${from}, and create is 'false'`;
      return { code: "CFG_RULE_QUEUE_MISSING", message };
    }
  }
  // A static path must end at a leaf, and a dynamic one at a parent, below which it continues.
  if (queue === undefined || isDynamic === (queue === root || isParent(queue))) return undefined;
  const message = isDynamic
    ? `${path} must lead to a parent, which is not a leaf, for the rules below it`
    : `${path} leads to a queue which is not a leaf`;
  return { code: "CFG_RULE_NOT_LEAF", message };
}

function isParent(queue: QueueDraft): boolean {
  return queue.parent || queue.queues.length > 0;
}

type ChildrenOf = (queue: QueueDraft) => ReadonlyMap<string, QueueDraft>;

const indexChildren: ChildrenOf = ({ queues }) =>
  new Map(queues.map((child) => [child.name.toLowerCase(), child]));
