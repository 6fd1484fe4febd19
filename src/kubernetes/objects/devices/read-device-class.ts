import * as z from "zod";
import type { Millis } from "../../../core/base/time.js";
import type { ObjectMeta } from "../parsing/object-meta.js";
import { parseObject } from "../parsing/parse-object.js";
import type { Configuration, SelectorSpec } from "./read-device-claim.js";
import { configurations, selectors } from "./schemas.js";

/** A DeviceClass. */
export interface DeviceClass {
  readonly name: string;
  readonly createdAt: Millis;
  readonly selectors: readonly SelectorSpec[];
  readonly config: readonly Configuration[];
  readonly extendedResourceName?: string | undefined;
}

/** The prefix that, with the name of a DeviceClass, makes a resource name for its devices. */
export const classResourcePrefix = "deviceclass.resource.kubernetes.io/";

const schema = z.object({
  spec: z.object({
    selectors,
    config: configurations,
    extendedResourceName: z.string().optional(),
  }),
});

/** Reads a DeviceClass. Throws `InvalidObject`. */
export function readDeviceClass(object: {
  readonly metadata?: ObjectMeta;
  readonly spec?: unknown;
}): DeviceClass {
  const { name = "", creationTimestamp = "" } = object.metadata ?? {};
  const { spec } = parseObject(schema, { spec: object.spec ?? {} });
  return { name, createdAt: Date.parse(creationTimestamp) || 0, ...spec };
}
