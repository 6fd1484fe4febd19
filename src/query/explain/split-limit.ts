import type { AccountName } from "../../core/model/queue/account-name.js";
import { type Limit, wildcard } from "../../core/model/queue/limit.js";

type Subjects = Pick<Limit, "users" | "groups">;

/**
 * Divides the users and groups of a limit, so that one of them has an entry of its own. Their order
 * is kept: names must precede the wildcard, and a user is charged to the first listed group.
 */
export function splitLimit(limit: Subjects, at: AccountName): (Subjects & { isOwn: boolean })[] {
  const name = at.name ?? "";
  const key = at.kind === "user" ? "users" : "groups";
  const names = limit[key];
  const index = names.indexOf(names.includes(name) ? name : wildcard);
  const none = { users: [], groups: [], isOwn: false };
  return [
    { ...none, users: limit.users, groups: limit.groups, [key]: names.slice(0, index) },
    { ...none, [key]: [name], isOwn: true },
    { ...none, [key]: names.slice(index).filter((other) => other !== name) },
  ].filter(({ users, groups }) => users.length + groups.length > 0);
}
