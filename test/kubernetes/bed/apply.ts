import { setTimeout as sleep } from "node:timers/promises";
import type { Json } from "./api.js";
import type { Bed } from "./start-bed.js";

const namespaced = [
  /^(Pod|ConfigMap|ResourceQuota|PersistentVolumeClaim|CompositePodGroup|CSIStorageCapacity)/,
  /^(\w*Job|Ray|LeaderWorkerSet|ResourceClaim|Deployment|ReplicaSet|StatefulSet)/,
];

/** The collection of an object. Namespaced kinds default to the namespace `default`. */
export function collectionOf({ apiVersion, kind, metadata }: Json): string {
  const plural = `${kind.toLowerCase().replace(/y$/, "ie").replace(/ss$/, "sse")}s`;
  const scope = namespaced.some((kinds) => kinds.test(kind))
    ? `/namespaces/${metadata.namespace ?? "default"}`
    : "";
  return `${apiVersion === "v1" ? "/api" : "/apis"}/${apiVersion}${scope}/${plural}`;
}

/** The path of an object. */
export function pathOf(object: Json): string {
  return `${collectionOf(object)}/${object.metadata.name}`;
}

/** Creates objects in order. */
export async function create({ api }: Bed, ...objects: readonly Json[]): Promise<void> {
  for (const object of objects) await api.post(collectionOf(object), object);
}

/** Deletes objects without a grace period, if they exist. */
export async function remove({ api }: Bed, ...objects: readonly Json[]): Promise<void> {
  for (const object of objects) {
    await api
      .delete(`${pathOf(object)}?gracePeriodSeconds=0&propagationPolicy=Background`)
      .catch((error) => {
        if (error.status !== 404) throw error;
      });
  }
}

/**
 * Ends a bound pod once it has started. KWOK writes `Running` without a precondition, so unlike a
 * kubelet it would revive a pod that ended just after its binding.
 */
export async function endPod({ api }: Bed, name: string, phase = "Failed"): Promise<void> {
  const path = pathOf({ apiVersion: "v1", kind: "Pod", metadata: { name } });
  const isStarting = ({ metadata, status }: Json) =>
    status.phase === "Pending" && metadata.deletionTimestamp === undefined;
  while (isStarting(await api.get(path))) await sleep(20);
  await api.patch(`${path}/status`, { status: { phase } });
}

/**
 * An admission policy, with its binding, that denies the creations for which a rule is false.
 *
 * @param target  other `apiGroups` or `operations`
 */
export function admissionPolicy(
  name: string,
  resource: string,
  expression: string,
  target: Json = {},
): Json[] {
  const common = { apiVersion: "admissionregistration.k8s.io/v1", metadata: { name } };
  const rule = {
    apiGroups: [""],
    apiVersions: ["v1"],
    operations: ["CREATE"],
    resources: [resource],
    ...target,
  };
  const spec = {
    matchConstraints: { resourceRules: [rule] },
    validations: [{ expression, message: "denied by test" }],
  };
  return [
    { ...common, kind: "ValidatingAdmissionPolicy", spec },
    {
      ...common,
      kind: "ValidatingAdmissionPolicyBinding",
      spec: { policyName: name, validationActions: ["Deny"] },
    },
  ];
}

/** The definition of a namespaced custom resource that accepts any fields. */
export function crd(apiVersion: string, kind: string, subresources = {}): Json {
  const [group, name] = apiVersion.split("/");
  const plural = `${kind.toLowerCase()}s`;
  const schema = {
    openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true },
  };
  const versions = [{ name, served: true, storage: true, schema, subresources }];
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.${group}` },
    spec: { group, scope: "Namespaced", names: { kind, plural }, versions },
  };
}
