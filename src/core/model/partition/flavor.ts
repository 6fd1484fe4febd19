import { frozenCopy } from "../../base/frozen-copy.js";
import {
  amountOf,
  type Resources,
  type ResourceType,
  resourcesOf,
} from "../resources/resources.js";

/** A set of nodes with a quota of its own, such as those of one GPU model. */
export interface Flavor {
  /** The name by which asks and quotas refer to the flavor: `fast` in `gpu@fast`. */
  readonly name: string;
  /** A node matches if it has all of these attributes. */
  readonly nodeLabels: Readonly<Record<string, string>>;
}

/** The flavors of a partition. It has both fields or neither, and only under `batch`. */
export interface FlavorSettings {
  /** The resources that are also charged per flavor: `gpu` on a `fast` node as `gpu@fast`. */
  readonly flavorResources?: readonly ResourceType[];
  /** The kinds of node, in order of preference. A node belongs to the first that it matches. */
  readonly flavors?: readonly Flavor[];
}

/** The flavor of the nodes that match no other. */
export const otherFlavor = "other";

/** The names that asks and quotas may use, in order of preference; none without flavors. */
export function flavorNamesOf({ flavors = [] }: FlavorSettings): string[] {
  return flavors.length === 0 ? [] : [...flavors.map(({ name }) => name), otherFlavor];
}

/** The first flavor whose labels a node has. */
export function flavorOfNode(
  { flavors }: FlavorSettings,
  attributes: Readonly<Record<string, string>>,
): string {
  const matches = ({ nodeLabels }: Flavor): boolean =>
    Object.keys(nodeLabels).every((key) => attributes[key] === nodeLabels[key]);
  return flavors?.find(matches)?.name ?? otherFlavor;
}

/** The type under which one flavor of a resource is charged. */
export function flavorType(resource: ResourceType, flavor: string): ResourceType {
  return `${resource}@${flavor}`;
}

/** The parts of a type such as `gpu@fast`; undefined unless the first is a flavor resource. */
export function splitFlavorType(
  { flavorResources }: FlavorSettings,
  type: ResourceType,
): { readonly resource: ResourceType; readonly flavor: string } | undefined {
  const resource = flavorResources?.find((each) => type.startsWith(`${each}@`));
  return resource === undefined ? undefined : { resource, flavor: type.slice(resource.length + 1) };
}

/** Resources together with their charge in one flavor. */
export function withFlavorCharge(
  { flavorResources }: FlavorSettings,
  resources: Resources,
  flavor: string,
): Resources {
  if (flavorResources === undefined) return resources;
  const charges = flavorResources.map(
    (type) => [flavorType(type, flavor), amountOf(resources, type)] as const,
  );
  return resourcesOf([...Object.entries(resources), ...charges]);
}

/** A frozen copy of the two fields; empty without flavors. */
export function keepFlavors({
  flavors = [],
  flavorResources = [],
}: FlavorSettings): FlavorSettings {
  if (flavors.length === 0) return {};
  return {
    flavorResources: Object.freeze([...new Set(flavorResources)]),
    flavors: Object.freeze(
      flavors.map(({ name, nodeLabels }) =>
        Object.freeze({ name, nodeLabels: frozenCopy(nodeLabels) }),
      ),
    ),
  };
}
