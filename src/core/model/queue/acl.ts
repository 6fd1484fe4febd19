import { wildcard } from "./limit.js";
import { isGroupName, isUserName } from "./names.js";

/** A parsed access control list. */
export interface Acl {
  /** Whether it is the wildcard `*`, which allows all users. */
  readonly everybody: boolean;
  /** The users that it allows. */
  readonly users: readonly string[];
  /** The groups whose users it allows. */
  readonly groups: readonly string[];
}

/** The ACL that allows no user. */
export const noAcl: Acl = Object.freeze({
  everybody: false,
  users: Object.freeze([]),
  groups: Object.freeze([]),
});

/**
 * Parses `users[ groups]`, both comma-separated. Ignores invalid names. Undefined if there are more
 * than two fields.
 */
export function parseAcl(text: string): Acl | undefined {
  // Most queues have none.
  if (text === "") return noAcl;
  const [users = "", groups = "", third] = text.split(" ", 3);
  if (third !== undefined) return undefined;
  return Object.freeze({
    everybody: isWildcard(text) || users === wildcard || groups === wildcard,
    users: namesIn(users, isUserName),
    groups: namesIn(groups, isGroupName),
  });
}

/** Whether the ACL allows a user with these groups. */
export function allows(acl: Acl, user: string, groups: readonly string[]): boolean {
  if (acl.everybody || acl.users.includes(user)) return true;
  return groups.some((group) => acl.groups.includes(group));
}

/** The non-empty entries that parsing ignores. */
export function invalidNamesIn(text: string): readonly string[] {
  if (isWildcard(text)) return [];
  const [users = "", groups = ""] = text.split(" ");
  return [...odd(users, isUserName), ...odd(groups, isGroupName)];
}

function namesIn(field: string, isName: (item: string) => boolean): readonly string[] {
  return Object.freeze(field.split(",").filter(isName));
}

function odd(field: string, isName: (item: string) => boolean): string[] {
  if (field === wildcard) return [];
  return field.split(",").filter((item) => !isBlank(item) && !isName(item));
}

/** Whether a text is `*` amid white space. `trim` would also drop a byte order mark. */
function isWildcard(text: string): boolean {
  return /^\p{White_Space}*\*\p{White_Space}*$/u.test(text);
}

function isBlank(text: string): boolean {
  return /^\p{White_Space}*$/u.test(text);
}
