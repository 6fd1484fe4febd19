import type { Constraints } from "../../constraints/index.js";
import type { Millis } from "../../core/base/time.js";
import { type Resources, resourcesOf } from "../../core/model/resources/resources.js";
import type { Texts } from "./object-meta.js";

/** Pods of one application that start together or not at all. */
export interface Gang {
  readonly taskGroups: readonly TaskGroup[];
  /** What happens when they do not come together in time: `Soft` starts those that are there. */
  readonly style: "Hard" | "Soft";
  /** How long its members may hold room without being whole; 0: the default. */
  readonly timeoutMs: Millis;
}

/** Members of a gang that are alike. */
export interface TaskGroup {
  readonly name: string;
  readonly minMember: number;
  /** What one member needs, `pods: 1` included. Empty: what the pods themselves ask for. */
  readonly minResource: Resources;
  /** Null: any node will do. */
  readonly constraints: Constraints | null;
  /** For pods that hold the room of members that do not exist yet. */
  readonly labels: Texts;
  readonly annotations: Texts;
}

/** A gang of more pods than this is in no cluster. */
export const maxMembers = 100_000;

/** What all members of these task groups need together. */
export function totalOf(taskGroups: readonly TaskGroup[]): Resources {
  const total = new Map<string, number>();
  for (const { minMember, minResource } of taskGroups) {
    for (const [type, amount] of Object.entries(minResource)) {
      total.set(type, (total.get(type) ?? 0) + minMember * amount);
    }
  }
  return resourcesOf(total);
}
