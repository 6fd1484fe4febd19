import type * as z from "zod";
import { clip, findingsOf, type IssueCode } from "../issue.js";

/** Adds an issue from inside a schema. The caller then returns `z.NEVER`. */
export function report(
  context: z.RefinementCtx,
  code: IssueCode,
  message: string,
  below: readonly PropertyKey[] = [],
): void {
  const path = below.map((key) => (typeof key === "string" ? clip(key) : key));
  context.addIssue({ code: "custom", message, params: { code }, path });
}

/** Adds the issues of a nested schema under a path. */
export function reportAll(
  context: z.RefinementCtx,
  error: z.ZodError,
  at: readonly PropertyKey[] = [],
): void {
  for (const { code, path, message } of findingsOf(error)) {
    report(context, code, message, [...at, ...path]);
  }
}
