import { isExpression } from "../../../core/model/partition/placement-filter.js";
import { isGroupName, isUserName, isYuniKornUserName } from "../../../core/model/queue/names.js";
import { clip } from "../../issue.js";
import type { FilterDraft, RuleDraft, TextDraft } from "../draft.js";
import type { Warn } from "../issue.js";

/** Warns of filters that probably match other users than intended. */
export function warnOfFilters({ filter, parent }: RuleDraft, warn: Warn): void {
  if (parent !== undefined) warnOfFilters(parent, warn);
  if (filter === undefined) return;
  warnOfEntries(filter.users, filter.users.length > 1 ? isUserName : looksLikeUser, warn);
  warnOfEntries(filter.groups, isGroupName, warn);
  warnOfNobody(filter, warn);
}

/**
 * Whether the only entry of a user filter was probably meant as a name. Most regular expressions
 * are valid user names too, so this accepts only YuniKorn's narrower pattern, and OIDC subjects
 * such as `auth0|123`.
 */
function looksLikeUser(text: string): boolean {
  return isYuniKornUserName(text) || /^[a-z][\w-]*\|\d[\w-]*$/.test(text);
}

function warnOfEntries(
  entries: readonly TextDraft[],
  isName: (text: string) => boolean,
  warn: Warn,
): void {
  const [only, second] = entries;
  if (only === undefined) return;
  if (second === undefined) {
    if (!isName(only.text) || !isExpression(only.text)) return;
    const message = `"${clip(only.text)}" is run as a regular expression, not as a name`;
    warn("WARN_FILTER_EXPRESSION", only.place, message);
    return;
  }
  for (const { text, place } of entries) {
    if (isName(text)) continue;
    const message = `"${clip(text)}" is not a valid name and never matches in a list`;
    warn("WARN_FILTER_NOBODY", place, message);
  }
}

function warnOfNobody({ type, users, groups, place }: FilterDraft, warn: Warn): void {
  if (type.text.toLowerCase() !== "deny" || users.length + groups.length > 0) return;
  warn("WARN_FILTER_NOBODY", place, "a deny filter without names excludes all users");
}
