import * as z from "zod";
import { parseObject } from "./parsing/parse-object.js";

const schema = z.object({
  spec: z.object({ hard: z.record(z.string(), z.unknown()).optional() }).optional(),
});

const podResource =
  /^((count\/)?pods|cpu|memory|ephemeral-storage|hugepages-.*|(requests|limits)\.(?!storage$).*)$/;

/** Whether a ResourceQuota limits pods or their resources. Throws `InvalidObject`. */
export function readLimitsPods(object: unknown): boolean {
  const { spec: { hard = {} } = {} } = parseObject(schema, object);
  return Object.keys(hard).some((name) => podResource.test(name));
}
