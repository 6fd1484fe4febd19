import type { PartitionDraft } from "../draft.js";
import type { Warn } from "../issue.js";
import type { Visit } from "./visit.js";

/** Warns if no ACL in a partition allows submissions. */
export class Submitters {
  private areNamed = false;

  /** Records the ACLs of one queue. */
  look({ submitAcl, adminAcl }: Visit): void {
    for (const { everybody, users, groups } of [submitAcl, adminAcl]) {
      this.areNamed ||= everybody || users.length + groups.length > 0;
    }
  }

  /** Call after all queues were recorded. */
  warn({ place }: PartitionDraft, warn: Warn): void {
    if (this.areNamed) return;
    const message = "no queue has a submitacl or adminacl, so no user can submit";
    warn("WARN_NOBODY_SUBMITS", place, message);
  }
}
