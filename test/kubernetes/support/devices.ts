import type { Json } from "../bed/api.js";
import { container, gpu, merge, node, object, pod } from "./objects.js";

export const gpuDriver = "gpu.example.com";
export const resourceApi = "resource.k8s.io/v1";

export const cel = (...expressions: string[]): Json => ({
  selectors: expressions.map((expression) => ({ cel: { expression } })),
});

/** Selects by an attribute of the GPU driver, as in `where('model == "large"')`. */
export const where = (test: string): Json => cel(`device.attributes["${gpuDriver}"].${test}`);

export function deviceClass(name: string, driver: string, spec: Json = {}): Json {
  return object(resourceApi, "DeviceClass", name, {
    spec: { ...cel(`device.driver == "${driver}"`), ...spec },
  });
}

/** The class `gpu`, whose devices count as `nvidia.com/gpu`. */
export const gpuClass = deviceClass("gpu", gpuDriver, { extendedResourceName: gpu });

/** A node whose GPUs, if any, do not come from a device plugin. */
export function bareNode(name: string, ...more: Json[]): Json {
  const none = { [gpu]: undefined };
  const bare = node(name, { status: { allocatable: none, capacity: none } }, ...more);
  return JSON.parse(JSON.stringify(bare));
}

/** A device with attributes of the types of their values. */
export function withAttributes(values: Record<string, string | number | boolean>): Json {
  const types: Json = { string: "string", number: "int", boolean: "bool" };
  const entries = Object.entries(values).map(([name, v]) => [name, { [types[typeof v]]: v }]);
  return { attributes: Object.fromEntries(entries) };
}

/** The one slice of a node's pool. Devices are named `d0`, `d1`, ... and know their `index`. */
export function slice(nodeName: string, devices: number | Json[], spec: Json = {}): Json {
  const given = typeof devices === "number" ? Array(devices).fill({}) : devices;
  const { driver = gpuDriver } = spec;
  const own = {
    driver,
    nodeName,
    pool: { name: nodeName, generation: 1, resourceSliceCount: 1 },
    devices: given.map((each, index) =>
      merge({ name: `d${index}` }, withAttributes({ index }), each),
    ),
  };
  return object(resourceApi, "ResourceSlice", `${nodeName}-${driver}`, { spec: merge(own, spec) });
}

export const renamed = (name: string, original: Json): Json =>
  merge(original, { metadata: { name } });

/** A node with so many GPUs as devices. */
export const gpuNode = (name: string, devices: number | Json[]): Json[] => [
  bareNode(name),
  slice(name, devices),
];

/** A request of the class `gpu`. */
export const request = (more: Json = {}, name = "gpu"): Json => ({
  name,
  exactly: { deviceClassName: "gpu", ...more },
});

/** The `spec.devices` of a claim for GPUs. */
export const gpus = (count: number, more: Json = {}): Json => ({
  requests: [request({ count, ...more })],
});

export const deviceClaim = (name: string, devices: Json, ...more: Json[]): Json =>
  object(resourceApi, "ResourceClaim", name, { spec: { devices } }, ...more);

export const claimTemplate = (name: string, devices: Json): Json =>
  object(resourceApi, "ResourceClaimTemplate", name, { spec: { spec: { devices } } });

/** Makes a pod use a claim instead of plain GPUs. */
export const using = (resourceClaimName: string): Json =>
  merge(container(0), { spec: { resourceClaims: [{ name: "own", resourceClaimName }] } });

/** The same with a template. */
export const fromTemplate = (resourceClaimTemplateName: string): Json =>
  merge(container(0), { spec: { resourceClaims: [{ name: "own", resourceClaimTemplateName }] } });

/** A pod and the claim of the same name that a controller has generated for it. */
export function claimingPod(name: string, devices: Json, ...more: Json[]): Json[] {
  const ownerReferences = [{ apiVersion: "v1", kind: "Pod", name, uid: name, controller: true }];
  const status = { resourceClaimStatuses: [{ name: "own", resourceClaimName: name }] };
  return [
    deviceClaim(name, devices, { metadata: { ownerReferences } }),
    pod(name, fromTemplate("any"), { metadata: { uid: name }, status }, ...more),
  ];
}

export function claimingPods(
  prefix: string,
  count: number,
  devices: Json,
  ...more: Json[]
): Json[] {
  const names = Array.from({ length: count }, (_, i) => `${prefix}-${i}`);
  return names.flatMap((name) => claimingPod(name, devices, ...more));
}

/** The status of a claim whose request `gpu` has devices of a node. */
export function allocatedOn(nodeName: string, devices: string[], ...consumers: string[]): Json {
  const results = devices.map((device) => ({
    request: "gpu",
    driver: gpuDriver,
    pool: nodeName,
    device,
  }));
  const matchFields = [{ key: "metadata.name", operator: "In", values: [nodeName] }];
  const allocation = {
    devices: { results },
    nodeSelector: { nodeSelectorTerms: [{ matchFields }] },
  };
  const reservedFor = consumers.map((name) => ({ resource: "pods", name, uid: name }));
  return { status: { allocation, reservedFor } };
}

/** The devices of a claim, as `pool/device`. */
export function devicesIn(claim: Json): string[] {
  const results: Json[] = claim?.status?.allocation?.devices.results ?? [];
  return results.map(({ pool, device }) => `${pool}/${device}`);
}
