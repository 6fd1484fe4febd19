/** The users and groups that a rule applies to. Source. */
export interface PlacementFilter {
  readonly type: "allow" | "deny";
  readonly users: readonly string[];
  readonly groups: readonly string[];
}

/** One way to find the queue of an application; tried in the order given. Source. */
export interface PlacementRule {
  readonly name: "provided" | "user" | "fixed" | "tag";
  /** Whether to create a missing queue. */
  readonly create: boolean;
  /** Null: applies to all users. */
  readonly filter: PlacementFilter | null;
  /** Finds the queue above; null: root. */
  readonly parent: PlacementRule | null;
  /** `fixed`: a queue path, lower case. `tag`: a tag name, lower case. Else empty. */
  readonly value: string;
}

/** Whether a rule, or one of its parents, names a queue after the tag `namespace`. */
export function usesNamespace({ name, value, parent }: PlacementRule): boolean {
  if (name === "tag" && value.toLowerCase() === "namespace") return true;
  return parent !== null && usesNamespace(parent);
}
