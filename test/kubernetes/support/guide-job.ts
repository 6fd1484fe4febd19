import { readFileSync } from "node:fs";
import { load } from "js-yaml";
import type { Json } from "../bed/api.js";

/** The Job of the Kubernetes guide. */
export const guideManifest: Json = load(readFileSync("docs/kubernetes/gang-job.yaml", "utf8"));

const { backoffLimit = 6, backoffLimitPerIndex, template } = guideManifest.spec;

/** Its retries and its disruption mode, for a `SimulatedCluster`. */
export const guideJob = {
  retries: backoffLimitPerIndex ?? backoffLimit,
  isIndexed: backoffLimitPerIndex !== undefined,
  annotations: { "ganger/disruption": template.metadata.annotations["ganger/disruption"] },
};
