// A pod on a `fast` node has `gpu@fast` in its size, and a demand has one variant for each flavor.
// The other checks then treat a flavor like any resource type.
import type { Size } from "../scenario.js";
import type { Demand, Pod } from "./cluster.js";

export const isFlavorType = (type: string) => type.includes("@");

/** A size with its GPUs charged to one flavor, and to no other. */
export function charge(size: Size, flavor: string | undefined): Size {
  if (!flavor || !size.gpu) return size;
  const plain = Object.entries(size).filter(([type]) => !isFlavorType(type));
  return { ...Object.fromEntries(plain), [`gpu@${flavor}`]: size.gpu };
}

/** The fields of a pod that follow from a flavor. */
export const inFlavor = ({ flavors, size }: Pod, flavor: string | undefined) =>
  flavors && { flavor, size: charge(size, flavor) };

/** The flavors of those members of a pod's gang with which it has to share one (K-04). */
export function flavorsOfMates(pod: Pod, pods: Pod[]): string[] {
  const isBound = ({ job, group, flavors }: Pod) => job === pod.job && group && flavors?.length > 1;
  return isBound(pod) ? [...new Set(pods.filter(isBound).map(({ flavor }) => flavor))] : [];
}

/** A demand in each flavor that it could take, best first. */
export function variantsOf(demand: Demand, running: Pod[]): Demand[] {
  if (demand.asks.every(({ flavors }) => !flavors)) return [demand];
  const free = demand.asks.find(({ flavors }) => flavors?.length > 1);
  const taken = free ? flavorsOfMates(free, running) : [];
  // Capacity that is held for workers may be on a relabelled node, which gives a second flavor.
  const maySpread = demand.job.isRelabelled && demand.job.workersAsked;
  const isFixed = !maySpread && taken.length === 1 && free.flavors.includes(taken[0]);
  const variants: Demand[] = [];
  for (const flavor of isFixed ? taken : (free?.flavors ?? [undefined])) {
    const asks = demand.asks.map((ask) => ({
      ...ask,
      ...inFlavor(ask, ask.flavors?.length === 1 ? ask.flavors[0] : flavor),
    }));
    variants.push({ ...demand, asks, flavor, variants, isDoubtful: taken.length > 0 && !isFixed });
  }
  return variants;
}
