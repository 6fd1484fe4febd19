import * as z from "zod";
import { findWindowsError, type NodeWindow } from "../../core/model/node/window.js";
import { fieldKeys } from "./parsing/field-keys.js";
import { findText, type Texts } from "./parsing/object-meta.js";
import { parseJson } from "./parsing/parse-json.js";
import { timestamp } from "./parsing/timestamp.js";

const windowSchema = z
  .strictObject({
    startAt: timestamp,
    endAt: timestamp.exactOptional(),
    queues: z.array(z.string()).exactOptional(),
    evict: z.boolean().exactOptional(),
  })
  .refine(({ startAt, endAt = Infinity }) => endAt > startAt, "endAt must be after startAt");

const schema = z.array(windowSchema, 'expected a JSON list such as [{"startAt": "..."}]');

/** The windows in the annotations of a node, or why all of them are ignored. */
export function readWindows(
  annotations: Texts | undefined,
): { readonly windows: readonly NodeWindow[] } | { readonly warning: string } | undefined {
  const text = findText(annotations, fieldKeys.windows);
  if (text === null) return undefined;
  const { data: windows = [], error } = schema.safeParse(parseJson(text));
  const [issue] = error?.issues ?? [];
  const problem = issue
    ? `${z.core.toDotPath(["windows", ...issue.path])}: ${issue.message}`
    : findWindowsError(windows);
  return problem === undefined
    ? { windows }
    : { warning: `${fieldKeys.windows} is ignored, so the node stays open: ${problem}` };
}
