import * as z from "zod";

interface Versioned {
  readonly apiVersion?: unknown;
  readonly kind?: unknown;
  readonly spec?: unknown;
}

const claimSpec = z.looseObject({
  devices: z.looseObject({ requests: z.array(z.looseObject({ name: z.string() })) }),
});
const templateSpec = z.looseObject({ spec: claimSpec });

/**
 * Converts a `v1beta1` ResourceClaim or template to `v1`, as the API server would. Its requests
 * have the fields of `exactly` at their top level. Other objects are returned as they are.
 */
export function withStableClaim<Item extends Versioned>(object: Item): Item {
  if (object.apiVersion !== "resource.k8s.io/v1beta1") return object;
  const claim = object.kind === "ResourceClaim" ? claimSpec.safeParse(object.spec).data : undefined;
  const template = templateSpec.safeParse(object.spec).data;
  const spec = claim ? convert(claim) : template && { ...template, spec: convert(template.spec) };
  return spec ? { ...object, apiVersion: "resource.k8s.io/v1", spec } : object;
}

function convert(spec: z.infer<typeof claimSpec>): object {
  const requests = spec.devices.requests.map(({ name, firstAvailable, ...exactly }) =>
    firstAvailable ? { name, firstAvailable } : { name, exactly: exactly["exactly"] ?? exactly },
  );
  return { ...spec, devices: { ...spec.devices, requests } };
}
