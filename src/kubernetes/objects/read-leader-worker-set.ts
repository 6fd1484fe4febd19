import * as z from "zod";

const claim = z.object({ resourceClaimTemplateName: z.string().nullish() });
const workerTemplate = z.object({ spec: z.object({ resourceClaims: z.array(claim) }) });
const schema = z.object({ spec: z.object({ leaderWorkerTemplate: z.object({ workerTemplate }) }) });

/** The names of the ResourceClaimTemplates from which each worker of a LeaderWorkerSet claims. */
export function readWorkerClaimTemplates(object: object): readonly string[] {
  const worker = schema.safeParse(object).data?.spec.leaderWorkerTemplate.workerTemplate;
  return worker?.spec.resourceClaims.flatMap((each) => each.resourceClaimTemplateName || []) ?? [];
}

const policySchema = z.object({
  spec: z.object({ leaderWorkerTemplate: z.object({ restartPolicy: z.string() }) }),
});

/** Whether a LeaderWorkerSet recreates a whole group that loses a pod. `Default` means `None`. */
export function readRestartsGroups(object: object): boolean {
  const policy = policySchema.safeParse(object).data?.spec.leaderWorkerTemplate.restartPolicy;
  return !policy || policy.startsWith("RecreateGroup");
}
