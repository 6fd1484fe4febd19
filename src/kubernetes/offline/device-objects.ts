import * as z from "zod";
import type { Change } from "../cache/change.js";
import type { ClusterBook } from "../cache/cluster-book.js";
import { readTemplate } from "../objects/devices/read-device-claim.js";
import { findController } from "../objects/parsing/object-meta.js";
import { withStableClaim } from "./older-claims.js";
import type { KubernetesObject } from "./read-objects.js";

const apiVersion = "resource.k8s.io/v1";
const channelClass = "compute-domain-default-channel.nvidia.com";
const computeDomain = z.object({
  spec: z.object({ channel: z.object({ resourceClaimTemplate: z.object({ name: z.string() }) }) }),
});

/**
 * Adds the claims that controllers would generate from ResourceClaimTemplates and ComputeDomains.
 *
 * @param existing  the objects that the cluster already has
 */
export function withDeviceClaims(
  given: readonly KubernetesObject[],
  existing: readonly KubernetesObject[],
): readonly KubernetesObject[] {
  const objects = given.map(withStableClaim);
  if (!objects.some(hasClaims)) return objects;
  const templates = new Map([...existing, ...objects].flatMap(templatesIn));
  const exported = objects.filter(({ kind }) => kind === "ResourceClaim");
  const claims = new Set(exported.map((claim) => keyOf(claim, claim.metadata?.name)));
  return objects.flatMap((object) => {
    if (!hasClaims(object)) return object;
    const { namespace = "default", name = "", uid = "" } = object.metadata ?? {};
    const ownerReferences = [{ apiVersion: "v1", kind: "Pod", name, uid, controller: true }];
    const resourceClaimStatuses = [...(object.status?.resourceClaimStatuses ?? [])];
    const created = (object.spec?.resourceClaims ?? []).flatMap((entry): KubernetesObject[] => {
      const spec = templates.get(keyOf(object, entry.resourceClaimTemplateName));
      const status = resourceClaimStatuses.find((each) => each.name === entry.name);
      const claimName = status ? status.resourceClaimName : `${name}-${entry.name}`;
      if (spec === undefined || !claimName) return [];
      if (!status) resourceClaimStatuses.push({ ...entry, resourceClaimName: claimName });
      if (claims.has(keyOf(object, claimName))) return [];
      const metadata = { namespace, name: claimName, ownerReferences };
      return [{ apiVersion, kind: "ResourceClaim", metadata, spec }];
    });
    return [...created, { ...object, status: { ...object.status, resourceClaimStatuses } }];
  });
}

function hasClaims({ kind, spec }: KubernetesObject): boolean {
  return kind === "Pod" && Boolean(spec?.resourceClaims?.length);
}

function keyOf({ metadata }: KubernetesObject, name: string | undefined): string {
  return `${metadata?.namespace || "default"}/${name}`;
}

function templatesIn(object: KubernetesObject): (readonly [string, object])[] {
  if (object.kind === "ResourceClaimTemplate")
    return [[keyOf(object, object.metadata?.name), readTemplate(withStableClaim(object))]];
  const domain = object.kind === "ComputeDomain" ? computeDomain.safeParse(object).data : undefined;
  if (domain === undefined) return [];
  const requests = [{ name: "channel", exactly: { deviceClassName: channelClass } }];
  const { name } = domain.spec.channel.resourceClaimTemplate;
  return [[keyOf(object, name), { devices: { requests } }]];
}

/**
 * Makes the change of a ResourceClaim refer to its pods by `namespace/name`, which is their UID
 * offline. Other changes are returned as they are.
 */
export function withPodNames(change: Change, { metadata = {} }: KubernetesObject): Change {
  if (change.kind !== "deviceClaim" || change.value === null) return change;
  const { namespace, reservedFor } = change.value;
  const owner = findController(metadata);
  const value = {
    ...change.value,
    ownerUID: owner && `${namespace}/${owner.name}`,
    reservedFor: reservedFor.map((each) => ({ ...each, uid: `${namespace}/${each.name}` })),
  };
  return { ...change, value };
}

/** The slices that a copy of a node would publish. */
export function copySlices({ devices }: ClusterBook, from: string, to: string): readonly Change[] {
  const move = <Part extends { readonly nodeName?: string | undefined }>(part: Part): Part =>
    part.nodeName === from ? { ...part, nodeName: to } : part;
  return devices.inventory.slicesOn(from).map(([name, slice]) => {
    const own = slice.devices.filter(({ nodeName = from }) => nodeName === from).map(move);
    const isOwn = (slice.nodeName ?? from) === from;
    const pool = { ...slice.pool, name: `${to}/${slice.pool.name}` };
    const value = { ...move(slice), pool, devices: isOwn ? own : [] };
    return { kind: "deviceSlice", key: `${to}/${name}`, value };
  });
}

/**
 * Warns if pods have ResourceClaims, but the export lacks the objects for them. `kubectl get
 * pods,nodes` leaves those out, although the scheduler sees them.
 */
export function warnOfMissingDevices(objects: readonly KubernetesObject[]): readonly string[] {
  const pods = objects.filter(hasClaims);
  const kinds = new Set(pods.length === 0 ? [] : objects.map(({ kind }) => kind));
  const hasAll =
    kinds.has("DeviceClass") &&
    kinds.has("ResourceSlice") &&
    (kinds.has("ResourceClaim") ||
      (!pods.some(({ spec }) => spec?.nodeName) &&
        (kinds.has("ResourceClaimTemplate") || kinds.has("ComputeDomain"))));
  if (pods.length === 0 || hasAll) return [];
  const all = "pods,jobs,deviceclasses,resourceslices,resourceclaims,resourceclaimtemplates";
  const command = `kubectl get ${all} --all-namespaces -o yaml`;
  return [
    "some pods have resource claims, but the export lacks objects for them; " +
      `add to its kinds, as in: ${command}`,
  ];
}
