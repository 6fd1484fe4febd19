import { type Acl, invalidNamesIn } from "../../../core/model/queue/acl.js";
import { clip } from "../../issue.js";
import type { TextDraft } from "../draft.js";
import type { Warn } from "../issue.js";
import type { Visit } from "./visit.js";

/** Warns of ignored ACL entries, and of names next to a wildcard. */
export function warnOfAcls({ queue, adminAcl, submitAcl }: Visit, warn: Warn): void {
  warnOfAcl(queue.adminAcl, adminAcl, warn);
  warnOfAcl(queue.submitAcl, submitAcl, warn);
}

function warnOfAcl({ text, place }: TextDraft, acl: Acl, warn: Warn): void {
  const strangers = invalidNamesIn(text);
  if (acl.everybody) {
    if (acl.users.length + acl.groups.length + strangers.length === 0) return;
    const message = `"${clip(text)}" allows all users, so its other entries have no effect`;
    warn("WARN_WILDCARD_SHADOWS", place, message);
    return;
  }
  for (const item of strangers.slice(0, 10)) {
    const why = item === "*" ? "is not a wildcard inside a list" : "is not a valid name";
    warn("WARN_ACL_NAME", place, `"${clip(item)}" ${why} and is ignored`);
  }
  warnOfComma({ text, place }, acl, warn);
}

/** A space after a comma starts the group list, which is rarely intended. */
function warnOfComma({ text, place }: TextDraft, { groups }: Acl, warn: Warn): void {
  if (groups.length === 0 || !text.includes(", ")) return;
  const shown = clip(groups.join(","));
  warn("WARN_ACL_NAME", place, `"${shown}" is read as a list of groups because it follows a space`);
}
