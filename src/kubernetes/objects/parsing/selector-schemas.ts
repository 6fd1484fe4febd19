import * as z from "zod";

const expressions = z.array(
  z.object({ key: z.string(), operator: z.string(), values: z.array(z.string()).optional() }),
);

/** Labels or annotations. */
export const texts = z.record(z.string(), z.string());

/** A `metav1.LabelSelector`. */
export const labelSelector = z
  .object({ matchLabels: texts, matchExpressions: expressions })
  .partial();

/** A `v1.NodeSelector`. */
export const nodeSelector = z.object({
  nodeSelectorTerms: z
    .array(z.object({ matchExpressions: expressions, matchFields: expressions }).partial())
    .default([]),
});
