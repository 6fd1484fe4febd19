import type { PartitionConfig, QueueConfig } from "./config.js";
import type { PlacementRule } from "./partition/placement-rule.js";
import { needsLeaf, type Properties } from "./queue/properties.js";
import type { QueueTemplate } from "./queue/template.js";

/** A property of a parent that acts only on leaves, and that a leaf below that parent lacks. */
export interface Uninherited {
  readonly name: string;
  /** The configured leaf, or the configured parent of the dynamic leaves. */
  readonly path: string;
  readonly leaf: "configured" | "dynamic";
}

/**
 * Finds the properties that do not reach the leaves of a partition. A parent stands for its dynamic
 * leaves, and so counts only if a placement rule can create one there.
 */
export function findUninherited({ root, placementRules = [] }: PartitionConfig): Uninherited[] {
  const found: Uninherited[] = [];
  const visit = (
    queue: QueueConfig,
    path: string,
    above: Properties,
    outer?: QueueTemplate,
  ): void => {
    const { queues = [], applicationSortPolicy: sort } = queue;
    const template = queue.template ?? outer;
    const own = { ...(sort && { "application.sort.policy": sort }), ...queue.properties };
    const inForce = { ...above, ...own };
    const leaf = queue === root || queue.parent || queues.length > 0 ? "dynamic" : "configured";
    const given = leaf === "dynamic" ? (template?.properties ?? {}) : own;
    for (const [name, text] of Object.entries(inForce)) {
      if (name in given || !needsLeaf(name, text, leaf)) continue;
      if (leaf === "configured" || placementRules.some((rule) => createsIn(rule, queue, path)))
        found.push({ name, path, leaf });
    }
    for (const child of queues) visit(child, `${path}.${child.name}`, inForce, template);
  };
  visit(root, "root", {});
  return found;
}

/** Whether a rule can create a child of a configured parent. `provided` may name any path. */
function createsIn(rule: PlacementRule, { queues = [] }: QueueConfig, path: string): boolean {
  if (!rule.create || rule.name === "provided") return rule.create;
  const [levels, names] = [levelsOf(rule), path.split(".")];
  const child = levels[names.length];
  if (!child?.create || queues.some(({ name }) => name === child.name)) return false;
  return names.every((name, i) => (levels[i]?.name ?? name) === name);
}

/** The path that a rule yields. A level without a name depends on the application. */
function levelsOf(rule: PlacementRule | null): { name?: string; create: boolean }[] {
  if (rule === null) return [{ name: "root", create: false }];
  const { create, parent, value } = rule;
  if (rule.name !== "fixed") return [...levelsOf(parent), { create }];
  const own = value.split(".").map((name) => ({ name, create }));
  return own[0]?.name === "root" ? own : [...levelsOf(parent), ...own];
}
