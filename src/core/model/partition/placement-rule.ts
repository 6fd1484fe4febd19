/** The users and groups that a placement rule applies to. Without names, it matches all users. */
export interface PlacementFilter {
  /**
   * Whether the rule applies only to the matching users, or to all other users. Default: `allow`.
   */
  readonly type: "allow" | "deny";
  /** User names. A single entry with a character such as `*` or `^` is a regular expression. */
  readonly users: readonly string[];
  /** Group names. A single entry with a character such as `*` or `^` is a regular expression. */
  readonly groups: readonly string[];
}

/** One way to find the queue of an application. The rules of a partition are tried in order. */
export interface PlacementRule {
  /**
   * Where the queue's name comes from: the submission's queue (`provided`), its user, the rule's
   * `value` (`fixed`), or one of its tags.
   */
  readonly name: "provided" | "user" | "fixed" | "tag";
  /** Whether to create the queue if it does not exist. Default: false. */
  readonly create: boolean;
  /** The users that the rule applies to; null: all. */
  readonly filter: PlacementFilter | null;
  /** The rule that finds the parent of the queue; null: the parent is root. */
  readonly parent: PlacementRule | null;
  /** For `fixed`, a queue path; for `tag`, a tag name; both in lower case. Otherwise empty. */
  readonly value: string;
}

/** Whether a rule, or one of its parents, names a queue after the tag `namespace`. */
export function usesNamespace({ name, value, parent }: PlacementRule): boolean {
  if (name === "tag" && value.toLowerCase() === "namespace") return true;
  return parent !== null && usesNamespace(parent);
}
