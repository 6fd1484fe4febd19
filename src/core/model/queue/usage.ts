import type { Resources } from "../resources/resources.js";

/**
 * A user's or group's usage in a queue's subtree. There is no record without usage or counted
 * applications.
 * @hidden
 */
export interface Usage {
  /** The user or group. */
  readonly name: string;
  /** The queue. The record at root is about the whole partition. */
  readonly path: string;
  /** The sum over everything placed, placeholders included. */
  readonly allocated: Resources;
  /** The number of applications that count towards its limit. */
  readonly applications: number;
}

/** The table key of a usage record. Neither names nor paths contain spaces. @hidden */
export function usageKey(name: string, path: string): string {
  return `${name} ${path}`;
}
