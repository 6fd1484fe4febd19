import type { Resources } from "../../../core/model/resources/resources.js";
import { fieldKeys } from "../parsing/field-keys.js";
import type { Texts } from "../parsing/object-meta.js";
import type { Quantities } from "../parsing/pod-object.js";
import type { Gang } from "./gang.js";

/** The annotations from which `readGang` makes the same gang. */
export function writeGang({ taskGroups, style, timeoutMs }: Gang): Texts {
  const groups = taskGroups.map(({ minResource, constraints, ...group }) => ({
    ...group,
    ...constraints,
    minResource: writeAmounts(minResource),
  }));
  const seconds = Math.ceil(timeoutMs / 1000);
  return {
    [fieldKeys.taskGroups]: JSON.stringify(groups),
    [fieldKeys.policy]: `gangSchedulingStyle=${style} placeholderTimeoutInSeconds=${seconds}`,
  };
}

/** Amounts of the core in the notation of Kubernetes, as one container asks for them. */
export function writeAmounts(resources: Resources): Quantities {
  const named = Object.entries(resources).filter(([type]) => type !== "pods");
  return Object.fromEntries(
    named.map(([type, amount]) => (type === "vcore" ? ["cpu", `${amount}m`] : [type, `${amount}`])),
  );
}
