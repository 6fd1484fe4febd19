import { isGroupName, isUserName, isYuniKornUserName } from "../queue/names.js";
import { compileExpression, matches } from "./expression.js";
import type { PlacementFilter } from "./placement-rule.js";

/** True where a filter's only entry is run as a regular expression. */
export function isExpression(entry: string): boolean {
  return /[$^*+?()[{}|]/.test(entry);
}

/** Whether an entry is valid as a filter's only entry: a name or a regular expression. */
export function canStandAlone(entry: string, isName: (entry: string) => boolean): boolean {
  return isExpression(entry) ? compileExpression(entry) !== undefined : isName(entry);
}

/** True when the filter lets an application of this user pass. */
export function passesFilter(
  filter: PlacementFilter,
  user: string,
  groups: readonly string[],
): boolean {
  const isForAll = filter.users.length === 0 && filter.groups.length === 0;
  const meant =
    isForAll ||
    // A name such as `builder[bot]` is also compared literally, because as an expression it would
    // not match itself. A name that YuniKorn accepts, such as `host$`, remains an expression.
    (!isYuniKornUserName(user) && isUserName(user) && filter.users.includes(user)) ||
    isListed(filter.users, isUserName, [user]) ||
    isListed(filter.groups, isGroupName, groups);
  return meant === (filter.type === "allow");
}

function isListed(
  entries: readonly string[],
  isName: (entry: string) => boolean,
  names: readonly string[],
): boolean {
  const [only, second] = entries;
  if (only === undefined || names.length === 0) return false;
  if (second === undefined && isExpression(only)) {
    const expression = compileExpression(only);
    return expression !== undefined && names.some((name) => matches(expression, name));
  }
  return names.some((name) => isName(name) && entries.includes(name));
}
