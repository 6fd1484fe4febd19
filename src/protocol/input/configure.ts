import * as z from "zod";
import type { Configure } from "../../core/contract/input.js";
import { type ConfigFault, configCodes } from "../../core/model/config-fault.js";
import { atMost } from "../at-most.js";
import { configureRequest } from "../config/configure-request.js";
import { isPlainObject } from "../plain-object.js";
import { schedulerConfig } from "../trace-config.js";
import { type Fields, strict } from "./records.js";
import { reportAll } from "./report.js";
import { text } from "./scalars.js";

const kind = z.literal("configure");

const fault = strict({
  code: z.enum(configCodes),
  path: text(atMost.text),
  message: text(atMost.text),
} satisfies Fields<ConfigFault>);

const checksum = text(atMost.id).nullable();
const decoded = strict({ kind, config: schedulerConfig, checksum: checksum.optional() });

const refused = strict({ kind, refused: fault });

/** The text of a queues.yaml, which is decoded immediately. */
const written = strict({ kind, config: z.string() }).transform(({ config }) =>
  configureRequest(config),
);

/**
 * Decodes a `configure` request with queues.yaml text, a decoded configuration or a recorded error.
 * The fields present determine the variant.
 */
export const configure = z.unknown().transform((value, context): Configure => {
  const parsed = formOf(value).safeParse(value);
  if (parsed.success) return parsed.data;
  reportAll(context, parsed.error);
  return z.NEVER;
});

function formOf(value: unknown): z.ZodType<Configure, unknown> {
  if (isPlainObject(value) && Object.hasOwn(value, "refused")) return refused;
  return isPlainObject(value) && typeof value["config"] === "string" ? written : decoded;
}
