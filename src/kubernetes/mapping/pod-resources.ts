import {
  amountOf,
  areExact,
  noResources,
  plus,
  type Resources,
  resourcesOf,
  typesOf,
} from "../../core/model/resources/resources.js";
import type { ContainerObject, ContainerStatus, PodObject, PodStatus } from "./pod-object.js";
import { type Report, readAmounts } from "./read-amounts.js";

/** Each pod uses one of its node's pod slots. */
const onePod = resourcesOf([["pods", 1]]);

/** The effective requests of a pod, computed as in Kubernetes. */
export function podResourcesOf(pod: PodObject, report: Report): Resources {
  const { spec = {}, status = {} } = pod;
  const overhead = readAmounts(spec.overhead, "The overhead", report);
  // Pod-level requests override those of the containers.
  const asked = readAmounts(spec.resources?.requests, "The pod", report);
  const held = holdingOf(asked, status, status, "The pod", report);
  const whole = typesOf(asked).map((type) => [type, amountOf(held, type)] as const);
  const running = resourcesOf([...Object.entries(containersOf(pod, report)), ...whole]);
  const resources = [overhead, onePod].reduce(plus, running);
  if (areExact(resources)) return resources;
  report("The total requests of the pod are too large.");
  return onePod;
}

/** The most that its containers need at any time, from the first one to start to the last. */
function containersOf({ spec = {}, status = {} }: PodObject, report: Report): Resources {
  const needOf = (container: ContainerObject, statuses: readonly ContainerStatus[] = []) => {
    const subject = `Container "${container.name}"`;
    const asked = readAmounts(container.resources?.requests, subject, report);
    const found = statuses.find(({ name }) => name === container.name);
    return found === undefined ? asked : holdingOf(asked, found, status, subject, report);
  };
  let sidecars = noResources;
  let starting = noResources;
  for (const container of spec.initContainers ?? []) {
    const isLasting = isSidecar(container);
    const need = needOf(container, isLasting ? status.initContainerStatuses : []);
    const present = plus(sidecars, need);
    starting = largerOf(starting, present);
    if (isLasting) sidecars = present;
  }
  const running = (spec.containers ?? [])
    .map((container) => needOf(container, status.containerStatuses))
    .reduce(plus, sidecars);
  return largerOf(starting, running);
}

/** Whether an init container goes on running beside the others. */
export function isSidecar(container: ContainerObject): boolean {
  return container.restartPolicy === "Always";
}

/** The larger of the requested and the actual resources during a resize. */
function holdingOf(
  asked: Resources,
  { resources, allocatedResources }: Omit<ContainerStatus, "name">,
  { conditions = [] }: PodStatus,
  subject: string,
  report: Report,
): Resources {
  if (resources === undefined) return asked;
  const given = largerOf(
    readAmounts(resources.requests, subject, report),
    readAmounts(allocatedResources, subject, report),
  );
  const resize = conditions.find(({ type }) => type === "PodResizePending");
  return resize?.reason === "Infeasible" ? given : largerOf(asked, given);
}

function largerOf(a: Resources, b: Resources): Resources {
  const larger = new Map(Object.entries(a));
  for (const [type, amount] of Object.entries(b)) {
    larger.set(type, Math.max(amount, larger.get(type) ?? 0));
  }
  return resourcesOf(larger);
}
