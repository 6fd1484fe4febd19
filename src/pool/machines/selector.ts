import type { JobSpec } from "../job/job-spec.js";

/** The ask tag that holds a job's selector as JSON. */
export const selectorTag = "ganger/selector";

/** Why a machine with these labels is not selected; undefined if it is. */
export function findMismatch(
  selector: JobSpec["selector"],
  labels: Readonly<Record<string, string>>,
): string | undefined {
  const missing = Object.entries(selector ?? {}).find(([key, value]) => labels[key] !== value);
  return missing && `the machine lacks the label ${missing.join("=")}`;
}
