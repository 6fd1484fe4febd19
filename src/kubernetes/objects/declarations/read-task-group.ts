import { type Constraints, findPodFault } from "../../../constraints/index.js";
import { resourcesOf } from "../../../core/model/resources/resources.js";
import { isPlainObject } from "../../../protocol/plain-object.js";
import { constraintsOf } from "../parsing/constraints-of.js";
import type { Texts } from "../parsing/object-meta.js";
import type { Quantities } from "../parsing/pod-object.js";
import { quote } from "../parsing/quote.js";
import { type Report, readAmounts } from "../parsing/read-amounts.js";
import {
  either,
  type FieldsOf,
  fieldsOf,
  maybe,
  number,
  recordOf,
  type Shape,
  text,
} from "../parsing/shape.js";
import type { TaskGroup } from "./gang.js";

/** A task group as written in the annotation. */
interface GivenGroup extends Constraints {
  readonly name: string;
  readonly minMember: number;
  readonly minResource?: Quantities | undefined;
  readonly labels?: Texts | undefined;
  readonly annotations?: Texts | undefined;
}

const name: Shape<string> = (value): value is string => text(value) && value !== "";
const count: Shape<number> = (value): value is number =>
  Number.isSafeInteger(value) && Number(value) >= 0;

const fields: FieldsOf<GivenGroup> = {
  name,
  minMember: count,
  minResource: maybe(recordOf(either(text, number))),
  labels: maybe(recordOf(text)),
  annotations: maybe(recordOf(text)),
  nodeSelector: constraint("nodeSelector"),
  affinity: constraint("affinity"),
  tolerations: constraint("tolerations"),
  topologySpreadConstraints: constraint("topologySpreadConstraints"),
};
const isGivenGroup = fieldsOf(fields);

/** The API server validates constraints in a pod spec, but not in an annotation. */
function constraint<Name extends keyof Constraints>(name: Name): Shape<Constraints[Name]> {
  return (value): value is Constraints[Name] =>
    findPodFault({ constraints: { [name]: value } }) === undefined;
}

/** For error messages. The other fields are as in a pod spec. */
const expected: Readonly<Record<string, string>> = {
  name: "a string",
  minMember: "a non-negative integer",
  minResource: 'a map of quantities, such as {"cpu": "1"}',
  labels: "a map of strings",
  annotations: "a map of strings",
};

/** Reads one task group; undefined if it is invalid. */
export function readTaskGroup(given: unknown, refuse: Report): TaskGroup | undefined {
  if (!isGivenGroup(given)) {
    refuse(faultOf(given));
    return undefined;
  }
  const { name, minMember, labels = {}, annotations = {} } = given;
  const amounts = readAmounts(given.minResource, `task group ${quote(name)}`, refuse);
  const minResource = resourcesOf([...Object.entries(amounts), ["pods", 1]]);
  return { name, minMember, minResource, constraints: constraintsOf(given), labels, annotations };
}

function faultOf(given: unknown): string {
  if (!isPlainObject(given)) return `${quote(given)} is not a task group.`;
  const [wrong = ""] = Object.entries(fields).find(([name, shape]) => !shape(given[name])) ?? [];
  const { name, [wrong]: value } = given;
  const subject = text(name) ? `task group ${quote(name)}` : "a task group";
  const what = value === undefined ? `no ${wrong}` : `${wrong} ${quote(value)}`;
  return `${subject} has ${what}; expected ${expected[wrong] ?? "the format of a pod spec"}.`;
}
