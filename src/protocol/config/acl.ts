import { parseAcl } from "../../core/model/queue/acl.js";
import { clip } from "../issue.js";
import type { QueueDraft, TextDraft } from "./draft.js";
import type { Report } from "./issue.js";

/** Reports malformed ACLs. */
export function checkAcls({ adminAcl, submitAcl }: QueueDraft, report: Report): void {
  for (const { text, place } of [adminAcl, submitAcl]) {
    if (parseAcl(text) !== undefined) continue;
    report("CFG_ACL", place, `multiple spaces found in ACL: "${clip(text)}"`);
  }
}

/** Normalizes an ACL: `*` if it allows all users, undefined if it is blank. */
export function aclOf({ text }: TextDraft): string | undefined {
  if (parseAcl(text)?.everybody === true) return "*";
  return text.trim() === "" ? undefined : text;
}
