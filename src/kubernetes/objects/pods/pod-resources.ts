// Computes the effective requests of a pod, as Kubernetes does, so that ganger and the kubelet
// agree on what fits a node. For each resource:
//
// 1. A container counts with the larger of what it requests and what it has been granted. The two
//    differ during an in-place resize.
// 2. The containers start in order. An ordinary init container ends before the next one starts, but
//    sidecars and main containers keep running. The pod needs the peak of that sequence.
// 3. A request at pod level replaces that peak.
// 4. The pod's overhead is added, and one of the node's `pods`.
//
// For example, a sidecar requests 1 CPU, a later init container 4, and the main container 2. The
// peak is 1 + 4 = 5 CPUs, although the running pod uses only 3.

import {
  amountOf,
  areExact,
  excessOf,
  noResources,
  plus,
  type Resources,
  resourcesOf,
  typesOf,
} from "../../../core/model/resources/resources.js";
import { interner, memoize } from "../parsing/intern.js";
import type {
  ContainerObject,
  ContainerStatus,
  PodObject,
  PodStatus,
  Quantities,
} from "../parsing/pod-object.js";
import { type Report, readAmounts } from "../parsing/read-amounts.js";

const onePod = resourcesOf([["pods", 1]]);

/** The desired requests of a container or a pod, and then the granted ones. */
type Requests = readonly (Quantities | undefined)[];

interface PodRequests {
  readonly overhead: Quantities | undefined;
  /** The pod-level requests in its spec. Only these resources override those of the containers. */
  readonly declared: Quantities | undefined;
  /** The same requests, with what has been granted to the pod as a whole. */
  readonly podLevel: Requests;
  /** The init containers and then the main containers, in the order in which they start. */
  readonly containers: readonly {
    readonly name: string | undefined;
    readonly keepsRunning: boolean;
    readonly requests: Requests;
  }[];
}

/** The extended resources, such as `nvidia.com/gpu`, that one container requests. */
export interface ContainerRequests {
  readonly name: string;
  /** False for an init container that ends before the next container starts. */
  readonly keepsRunning: boolean;
  readonly amounts: Resources;
}

/** What a pod requests. Equal pods share one object. */
export interface PodResources {
  /** The effective requests. */
  readonly resources: Resources;
  /**
   * The containers that request extended resources, in the order in which they start. Undefined if
   * none does.
   */
  readonly extended: readonly ContainerRequests[] | undefined;
}

/** Like `readPodResources`, but returns only the effective requests. */
export function podResourcesOf(pod: PodObject, report: Report): Resources {
  return readPodResources(pod, report).resources;
}

/** Reads what a pod requests. Invalid quantities are reported, and count as 0. */
export function readPodResources(
  { spec = {}, status = {} }: PodObject,
  report: Report,
): PodResources {
  const { initContainers = [], containers = [], overhead } = spec;
  const describe = (
    { name, resources }: ContainerObject,
    keepsRunning: boolean,
    statuses?: readonly ContainerStatus[],
  ) => {
    // An ordinary init container cannot be resized, so its status is not read.
    const actual = keepsRunning ? statuses?.find((each) => each.name === name) : undefined;
    return { name, keepsRunning, requests: requestsOf(resources?.requests, actual, status) };
  };
  const declared = spec.resources?.requests;
  const result = cachedTotalOf({
    overhead,
    declared,
    // The pod's status has the granted resources in the same fields as a container's status.
    podLevel: requestsOf(declared, status, status),
    containers: [
      ...initContainers.map((each) =>
        describe(each, isSidecar(each), status.initContainerStatuses),
      ),
      ...containers.map((each) => describe(each, true, status.containerStatuses)),
    ],
  });
  for (const fault of result.faults) report(fault);
  return result;
}

/** Whether an init container goes on running beside the others. */
export function isSidecar(container: ContainerObject): boolean {
  return container.restartPolicy === "Always";
}

function requestsOf(
  desired: Quantities | undefined,
  actual: Omit<ContainerStatus, "name"> | undefined,
  { conditions }: PodStatus,
): Requests {
  if (actual?.resources === undefined) return [desired];
  const granted = [actual.resources.requests, actual.allocatedResources];
  const resize = conditions?.find(({ type }) => type === "PodResizePending");
  // A resize that the kubelet has found infeasible will never be granted.
  return [resize?.reason === "Infeasible" ? undefined : desired, ...granted];
}

const sharedResources = interner<Resources>();

/**
 * Computes what a pod requests. The result is cached, because every update of every pod of a
 * workload repeats the same requests.
 */
const cachedTotalOf = memoize((pod: PodRequests) => {
  const faults = new Set<string>();
  const resources = sharedResources(totalOf(pod, (fault) => faults.add(fault)));
  return { resources, extended: extendedOf(pod), faults };
});

function extendedOf({ containers }: PodRequests): readonly ContainerRequests[] | undefined {
  const found = containers.flatMap(({ name = "", keepsRunning, requests: [desired, granted] }) => {
    const all = Object.entries(readAmounts(desired ?? granted, "", () => {}));
    const own = all.filter(([type]) => type.includes("/"));
    return own.length === 0 ? [] : [{ name, keepsRunning, amounts: resourcesOf(own) }];
  });
  return found.length === 0 ? undefined : found;
}

/** Follows the four steps at the top of this file. */
function totalOf(pod: PodRequests, report: Report): Resources {
  const readLargest = (requests: Requests, subject: string): Resources =>
    requests.map((each) => readAmounts(each, subject, report)).reduce(largerOf, noResources);
  const overhead = readLargest([pod.overhead], "The overhead");
  const [desired, ...granted] = pod.podLevel;
  // What the kubelet reports for the whole pod includes the overhead.
  const podLevel = largerOf(
    readLargest([desired], "The pod"),
    excessOf(readLargest(granted, "The pod"), overhead),
  );
  const overrides = typesOf(readLargest([pod.declared], "The pod")).map(
    (type) => [type, amountOf(podLevel, type)] as const,
  );
  let running = noResources;
  let peak = noResources;
  for (const { name, keepsRunning, requests } of pod.containers) {
    const whileStarting = plus(running, readLargest(requests, `Container "${name}"`));
    peak = largerOf(peak, whileStarting);
    if (keepsRunning) running = whileStarting;
  }
  // Of two entries for one resource, the later one applies.
  const resources = [overhead, onePod].reduce(
    plus,
    resourcesOf([...Object.entries(peak), ...overrides]),
  );
  if (areExact(resources)) return resources;
  report("The total requests of the pod are too large.");
  return onePod;
}

function largerOf(a: Resources, b: Resources): Resources {
  const larger = new Map(Object.entries(a));
  for (const [type, amount] of Object.entries(b)) {
    larger.set(type, Math.max(amount, larger.get(type) ?? 0));
  }
  return resourcesOf(larger);
}
