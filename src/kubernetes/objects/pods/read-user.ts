import type { UserGroupInformation } from "../../../core/contract/input.js";
import { isPlainObject } from "../../../protocol/plain-object.js";
import { fieldKeys } from "../parsing/field-keys.js";
import { findText, type Texts } from "../parsing/object-meta.js";
import { parseJson } from "../parsing/parse-json.js";
import type { Report } from "../parsing/read-amounts.js";

/** YuniKorn's default user. */
export const nobody: UserGroupInformation = Object.freeze({ user: "nobody" });

/** The warning about the user of a pod that was adopted, or that admission has sent to ganger. */
export const unverifiedUserWarning = `${fieldKeys.user} is ignored: it was not verified for ganger.`;

/** Reads the `user.info` annotation. If it is missing or invalid, the user is `nobody`. */
export function readUser(annotations: Texts | undefined, warn: Report): UserGroupInformation {
  const text = findText(annotations, fieldKeys.user);
  if (text === null && findText(annotations, fieldKeys.unverifiedUser) !== null)
    warn(unverifiedUserWarning);
  if (text === null) return nobody;
  const info = parseJson(text);
  if (isPlainObject(info)) {
    const { user, groups = [] } = info;
    if (isText(user) && Array.isArray(groups) && groups.every(isText)) return { user, groups };
  }
  warn(`Annotation ${fieldKeys.user} is invalid; using the user nobody.`);
  return nobody;
}

function isText(value: unknown): value is string {
  return typeof value === "string" && value !== "";
}
