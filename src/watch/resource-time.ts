import { noResources, plus, type Resources } from "../core/model/resources/resources.js";
import { multiplySparse } from "../query/sparse/arithmetic.js";

/** The category of resource time. */
export type ResourceUse = "resourceUsage" | "preemptedResource" | "placeholderResource";

/** Resource-seconds by category and node instance type (`UNKNOWN` if the node has none). */
export type ResourceHistory = {
  readonly [Use in ResourceUse]?: Readonly<Record<string, Resources>>;
};

/** Accumulates the resource-seconds of allocations. */
export class ResourceTime {
  private readonly uses = new Map<ResourceUse, Map<string, Resources>>();

  add(use: ResourceUse, instanceType: string, resources: Resources, seconds: number): void {
    const byType = this.uses.getOrInsertComputed(use, () => new Map());
    const known = byType.get(instanceType) ?? noResources;
    byType.set(instanceType, plus(known, multiplySparse(resources, seconds)));
  }

  read(): ResourceHistory {
    return Object.fromEntries(
      [...this.uses].map(([use, byType]) => [use, Object.fromEntries(byType)]),
    );
  }
}
