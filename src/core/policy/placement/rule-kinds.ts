import type { PlacementRule } from "../../model/partition/placement-rule.js";
import { rootPath } from "../../model/queue/tree.js";

/** The fields of a submission that placement rules read. */
export interface Submitter {
  readonly user: string;
  readonly groups: readonly string[];
  /** The queue named at submission; empty where none was. */
  readonly queueName: string;
  /**
   * Whether the submission has the tag `ganger/confined`, which restricts the queues it may name.
   */
  readonly isConfined?: boolean;
  /** The value of a tag, whose name ignores case; undefined where it is absent. */
  readonly findTag: (name: string) => string | undefined;
}

/** A relative queue path whose names are not validated yet. */
export interface Descent {
  /** The starting point: root, or the parent rule's result. */
  readonly from: "root" | "parent";
  readonly names: readonly string[];
}

/** How a kind of rule obtains and parses its value. */
export interface RuleKind {
  /** Undefined if the submission provides no value. */
  readonly findValue: (rule: PlacementRule, submitter: Submitter) => string | undefined;
  readonly read: (value: string) => Descent;
}

/** Each kind of rule by its name. */
export const ruleKinds: Readonly<Record<PlacementRule["name"], RuleKind>> = {
  provided: { findValue: (_, { queueName }) => unlessEmpty(queueName), read: readPathOrName },
  user: { findValue: (_, { user }) => user, read: readName },
  tag: { findValue: ({ value }, { findTag }) => unlessEmpty(findTag(value)), read: readPathOrName },
  fixed: { findValue: ({ value }) => value.toLowerCase(), read: readPath },
};

function unlessEmpty(value: string | undefined): string | undefined {
  return value === "" ? undefined : value;
}

function readName(value: string): Descent {
  return { from: "parent", names: [value.replaceAll(".", "_dot_")] };
}

function readPath(value: string): Descent {
  const names = value.split(".");
  return names[0] === rootPath
    ? { from: "root", names: names.slice(1) }
    : { from: "parent", names };
}

function readPathOrName(value: string): Descent {
  return value.startsWith(`${rootPath}.`) ? readPath(value) : readName(value);
}
