import type { Application, Submission } from "./application.js";
import { sharedSlotTag } from "./tag-names.js";

/** Whether an application is exempt from every `maxapplications`. */
export function sharesSlot({ sharesApplicationSlot, tags }: Submission): boolean {
  return sharesApplicationSlot === true || tags[sharedSlotTag] === "true";
}

/** Whether an application occupies a slot of its user and of its group. */
export function occupiesUserSlot({ counted, submission }: Application): boolean {
  return counted && !sharesSlot(submission);
}
