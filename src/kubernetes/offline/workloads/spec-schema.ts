import * as z from "zod";
import { InvalidObject } from "../../objects/parsing/parse-object.js";
import type { PodObject } from "../../objects/parsing/pod-object.js";
import { quote } from "../../objects/parsing/quote.js";
import { labels, podSchema, text } from "../object-schema.js";

/** A whole number from 0, such as replicas or seconds. */
export const count = z.int("a non-negative integer").min(0);

/** The size of a group of pods. */
export const size = z.int("a positive integer").min(1);

/** A mapping that is passed on, and validated in the object that it becomes a part of. */
export const mapping = z.looseObject({});

/** The metadata of a template. */
export const templateMetadata = z
  .object({ name: text.optional(), labels: labels.default({}), annotations: labels.default({}) })
  .prefault({});

/** Some fields of a pod. Unknown fields are kept. */
export const partialPod = z.custom<PodObject>().superRefine((value, context) => {
  const [issue] = podSchema.safeParse(value, { reportInput: true }).error?.issues ?? [];
  if (issue) context.addIssue({ ...issue, code: "custom", continue: false });
});

/** A pod template. */
export const podTemplate = partialPod.refine(
  ({ spec }) => spec?.containers !== undefined,
  "a pod template with spec.containers",
);

/** Validates a part of a manifest. Throws `InvalidObject` with the field, rule and value. */
export function parseField<Value>(schema: z.ZodType<Value>, value: unknown, path = "spec"): Value {
  const parsed = schema.safeParse(value, { reportInput: true, error: describeType });
  if (parsed.success) return parsed.data;
  const [issue] = parsed.error.issues;
  const field = [path, ...(issue?.path ?? [])].join(".");
  if (issue?.input === undefined) throw new InvalidObject(`${field} is required`);
  const got = typeof issue.input === "object" ? "" : `, got ${quote(issue.input)}`;
  throw new InvalidObject(`${field} must be ${issue.message}${got}`);
}

function describeType(issue: z.core.$ZodRawIssue): string {
  if (issue.code === "invalid_value") return `one of ${issue.values.join(", ")}`;
  return issue.code === "invalid_type" && issue.expected === "array" ? "a list" : "a mapping";
}

/** A count in a label, an annotation or a Spark property. */
export const countText = text.regex(/^[0-9]{1,9}$/, "a non-negative integer").transform(Number);
