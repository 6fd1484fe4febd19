import type { Workload } from "./workload.js";

/** The log's spelling of a queue path or user, if the scheduler knows it by another name. */
export function findDisplayName(
  { displayNames = {} }: Pick<Workload, "displayNames">,
  name: string,
): string | undefined {
  return Object.hasOwn(displayNames, name) ? displayNames[name] : undefined;
}
