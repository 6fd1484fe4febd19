import type { Submission } from "./application.js";
import { serviceTag } from "./tag-names.js";

/** Whether an application is not expected to end. A run-time limit overrides `serviceTag`. */
export function isService({ tags, runTimeLimitMs }: Submission): boolean {
  return runTimeLimitMs === undefined && tags[serviceTag] === "true";
}
