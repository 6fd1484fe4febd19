import * as z from "zod";
import { text } from "../object-schema.js";
import { mapping } from "./spec-schema.js";
import { findKnown, type Workload } from "./workload.js";

/** Templates of PersistentVolumeClaims. */
export const claimTemplates = z
  .array(z.object({ metadata: z.object({ name: text }), spec: mapping }))
  .default([]);

/** Creates the claims `TEMPLATE-suffix` that do not exist, and returns a patch that mounts all. */
export function mountingClaims(
  { namespace, known, create }: Workload,
  templates: z.infer<typeof claimTemplates>,
  suffix: string,
): object {
  const kind = "PersistentVolumeClaim";
  const volumes = templates.map(({ metadata: { name }, spec }) => {
    const claimName = `${name}-${suffix}`;
    if (findKnown(known, kind, claimName, namespace) === undefined)
      create({ kind, metadata: { name: claimName }, spec });
    return { name, persistentVolumeClaim: { claimName } };
  });
  return { spec: { volumes } };
}

/** Whether one of the containers, or a Spark role, mounts a volume. */
export function isMounted(volume: string, containers: readonly unknown[]): boolean {
  return containers.some((container) =>
    mounts.safeParse(container).data?.volumeMounts.some(({ name }) => name === volume),
  );
}

const mounts = z.object({ volumeMounts: z.array(z.object({ name: text })) });
