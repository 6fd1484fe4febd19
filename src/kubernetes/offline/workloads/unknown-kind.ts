import * as z from "zod";
import { isPlainObject } from "../../../protocol/plain-object.js";
import { count, parseField, podTemplate } from "./spec-schema.js";
import { type Controller, type NewPod, replicate } from "./workload.js";

const counts = z
  .object({ replicas: count, parallelism: count, completions: count, minReplicas: count })
  .partial();
const holder = z.object({
  template: z.object({ spec: z.object({ containers: z.array(z.unknown()) }) }),
});

/** An estimate for any other kind: one pod for each replica of each pod template, at any depth. */
export const expandUnknownKind: Controller = ({ spec, warn }) => {
  warn("ganger does not know this kind, and assumes one pod per replica of each pod template.");
  return podsIn(spec, "spec");
};

function podsIn(value: unknown, path: string): readonly NewPod[] {
  if (Array.isArray(value)) return value.flatMap((item, i) => podsIn(item, `${path}.${i}`));
  if (!isPlainObject(value)) return [];
  const replica = holder.safeParse(value).success
    ? [parseField(podTemplate, value["template"], `${path}.template`)]
    : Object.entries(value).flatMap(([key, inner]) => podsIn(inner, `${path}.${key}`));
  if (replica.length === 0) return [];
  const {
    replicas,
    parallelism,
    minReplicas,
    completions = Infinity,
  } = parseField(counts, value, path);
  return replicate(
    Math.min(replicas ?? parallelism ?? minReplicas ?? 1, completions),
    () => replica,
  );
}
