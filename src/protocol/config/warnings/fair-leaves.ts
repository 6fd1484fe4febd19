import type { TextDraft } from "../draft.js";
import type { Warn } from "../issue.js";
import type { Visit } from "./visit.js";

const policy = "application.sort.policy";

/** Warns of configured and dynamic leaves whose sort policy, `fair`, rejects gangs. */
export function warnOfFairLeaves(visit: Visit, warn: Warn): void {
  const { queue, isLeaf, path } = visit;
  if (isLeaf && inForce(visit)?.text === "fair") {
    const place = queue.properties.get(policy)?.place ?? queue.place;
    warn("WARN_FAIR_LEAF", place, `${path} has the fair sort policy, which rejects gangs`);
  }
  const ofTemplate = queue.template?.properties.get(policy);
  if (ofTemplate?.text !== "fair") return;
  const message = "this template has the fair sort policy, which rejects gangs";
  warn("WARN_FAIR_LEAF", ofTemplate.place, message);
}

function inForce({ queue, parent }: Visit): TextDraft | undefined {
  return queue.properties.get(policy) ?? (parent === null ? undefined : inForce(parent));
}
