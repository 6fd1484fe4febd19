import type { ContainerObject, PodObject, Quantities } from "../parsing/pod-object.js";

/**
 * Fills in the missing requests of each container from its limits, and then from `defaults`. The
 * limits are dropped, because scheduling does not read them.
 */
export function withDefaultRequests<Pod extends PodObject>(
  pod: Pod,
  defaults: Quantities = {},
): Pod {
  const { containers = [], initContainers = [], resources } = pod.spec ?? {};
  const complete = ({ resources, ...container }: ContainerObject) => ({
    ...container,
    resources: { requests: { ...defaults, ...limitsOf(resources), ...resources?.requests } },
  });
  const spec = {
    ...pod.spec,
    containers: containers.map(complete),
    initContainers: initContainers.map(complete),
  };
  // A pod-level limit applies only to a resource that no container requests.
  const requested = requestedBy({ spec });
  const limits = Object.entries(limitsOf(resources)).filter(([name]) => !requested.has(name));
  const requests = { ...Object.fromEntries(limits), ...resources?.requests };
  return { ...pod, spec: { ...spec, ...(resources && { resources: { requests } }) } };
}

function limitsOf(
  resources: { readonly limits?: Quantities; readonly requests?: Quantities } = {},
): Quantities {
  return resources.limits ?? {};
}

/** The resources that any container of a pod requests. */
export function requestedBy({ spec }: PodObject): ReadonlySet<string> {
  const containers = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])];
  return new Set(containers.flatMap(({ resources }) => Object.keys(resources?.requests ?? {})));
}
