import { wildcard } from "../../../core/model/queue/limit.js";
import { clip } from "../../issue.js";
import type { LimitDraft, TextDraft } from "../draft.js";
import type { Warn } from "../issue.js";
import { above, type Visit } from "./visit.js";

/** Warns of wildcards that override other entries. */
export function warnOfWildcards(visit: Visit, warn: Warn): void {
  warnOfOpenQueue(visit, warn);
  warnOfLimitWildcard(visit, "groups", warn);
  warnOfLimitWildcard(visit, "users", warn);
}

function warnOfOpenQueue(visit: Visit, warn: Warn): void {
  const { queue, submitAcl, openAbove } = visit;
  if (openAbove === null || submitAcl.everybody) return;
  if (submitAcl.users.length + submitAcl.groups.length === 0) return;
  const where = clip(openAbove.path);
  const message = `this ACL has no effect: ${where} already allows all users`;
  warn("WARN_WILDCARD_SHADOWS", queue.submitAcl.place, message);
}

/** What the wildcard of a limit does to a group or user that only an ancestor's limit names. */
const consequences: Readonly<Record<Members, (name: string, path: string) => string>> = {
  // A user who matches a group wildcard is not charged to a group named by an ancestor.
  groups: (name, path) =>
    `matches members of group "${name}" at ${path}, whose limit then does not apply`,
  users: (name, path) => `also limits user "${name}", who is named at ${path}`,
};

/** Warns of the first group or user of an ancestor's limits that a queue's wildcard affects. */
function warnOfLimitWildcard(visit: Visit, members: Members, warn: Warn): void {
  const shared = findName(visit.queue.limits, members, (name) => name === wildcard);
  if (shared === undefined) return;
  const named = namesIn(visit.queue.limits, members);
  for (const { path, queue } of above(visit)) {
    const affected = findName(queue.limits, members, (name) => !named.has(name));
    if (affected === undefined) continue;
    const consequence = consequences[members](clip(affected.text), clip(path));
    warn("WARN_WILDCARD_SHADOWS", shared.place, `this wildcard ${consequence}`);
    return;
  }
}

type Members = "users" | "groups";

function findName(
  limits: readonly LimitDraft[],
  members: Members,
  isMeant: (name: string) => boolean,
): TextDraft | undefined {
  for (const limit of limits) {
    const found = limit[members].find(({ text }) => isMeant(text));
    if (found !== undefined) return found;
  }
  return undefined;
}

/** All names, the wildcard among them. */
function namesIn(limits: readonly LimitDraft[], members: Members): ReadonlySet<string> {
  return new Set(limits.flatMap((limit) => limit[members].map(({ text }) => text)));
}
