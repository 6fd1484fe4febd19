import * as z from "zod";
import { findText, type ObjectMeta } from "./parsing/object-meta.js";
import { parseJson } from "./parsing/parse-json.js";

/** The label and the annotations of the CapacityBuffers that ganger writes. */
export const bufferKeys = Object.freeze({
  scheduler: "ganger/scheduler",
  application: "ganger/application",
  attempt: "ganger/scale-up",
});

/** A CapacityBuffer as raw JSON of the API server: the fields that are read, and no others. */
export interface BufferObject {
  readonly metadata: ObjectMeta;
  readonly spec: {
    readonly replicas?: number;
    readonly podTemplateRef?: { readonly name: string };
  };
  readonly status?: {
    readonly replicas?: number;
    readonly conditions?: readonly {
      readonly type?: string;
      readonly status?: string;
      readonly reason?: string;
      readonly message?: string;
    }[];
  };
}

const domain = z.record(z.string(), z.string());

const attemptSchema = z.object({
  /**
   * How many members were allocated when the scale-up began. With another number, it is a new one.
   */
  allocated: z.int(),
  /** How often the scale-up has timed out. */
  failures: z.int(),
  /** When the request times out. Set while nodes are requested. */
  withdrawAt: z.int().optional(),
  /** When nodes are requested again. Set during the backoff. */
  retryAt: z.int().optional(),
  /** The node labels that were chosen for each part of the gang that requires a topology level. */
  domains: z.record(z.string(), domain),
  failedDomains: z.array(domain),
  failedFlavors: z.array(z.string()),
  /** The empty nodes that suit it, and since when requests have kept each. */
  keptSince: z.array(z.tuple([z.string(), z.int()])),
});

/** The progress of a gang's scale-up. Its buffers carry it, so that a new leader continues. */
export type Attempt = z.infer<typeof attemptSchema>;

/** The application of a buffer. */
export function applicationOfBuffer({ metadata }: BufferObject): string {
  return findText(metadata.annotations, bufferKeys.application) ?? "";
}

/** The attempt that a buffer records; undefined if it has no valid one. */
export function readAttempt({ metadata }: BufferObject): Attempt | undefined {
  const text = findText(metadata.annotations, bufferKeys.attempt) ?? "";
  return attemptSchema.safeParse(parseJson(text)).data;
}

/** Why the autoscaler does not act on a buffer that requests capacity; undefined if it does. */
export function findUnreadiness({ spec, status }: BufferObject): string | undefined {
  const ready = status?.conditions?.find(({ type }) => type === "ReadyForProvisioning");
  if (!spec.replicas || ready?.status !== "False") return undefined;
  return ready.message || ready.reason || "it is not ready for provisioning";
}
