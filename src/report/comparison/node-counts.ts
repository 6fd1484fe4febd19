import type { Comparison } from "./compare-runs.js";
import { splitSettings } from "./settings-text.js";

/**
 * Returns the number of nodes under each setting, so that results can be drawn over cluster size.
 * With 48 nodes, `as-is`, `add-nodes=2` and `remove-nodes=4` give 48, 50 and 44. Returns undefined
 * unless there are several settings, each with another number, and they differ in nothing else.
 */
export function findNodeCounts({ nodes, contenders }: Comparison): number[] | undefined {
  // `rests` collects each setting without its counts of nodes, and `addedTypes` collects the kinds
  // of resize. More than one entry in either means that the settings differ in more than size.
  const [rests, addedTypes] = [new Set<string>(), new Set<string>()];
  const counts = contenders.map(({ settings }) => {
    const rest: string[] = [];
    let [base, added] = [nodes, 0];
    for (const { key, value } of splitSettings(settings)) {
      // A value such as `64` or `64xgpu=8` has a count and perhaps one type of node.
      const [, count, type = ""] = /^(\d+)(x[^+]+)?$/.exec(value) ?? [];
      if (count === undefined || !key.endsWith("nodes")) rest.push(`${key}=${value}`);
      else if (key === "nodes") {
        base = Number(count);
        rest.push(type);
      } else {
        added += key === "add-nodes" ? Number(count) : -Number(count);
        // Scaled quotas are part of a resize, and change nothing without one.
        addedTypes.add(type + settings.includes("quotas=scaled"));
      }
    }
    // `as-is` has no key, and so appears as "=as-is".
    rests.add(String(rest.filter((part) => part !== "=as-is" && part !== "quotas=scaled").sort()));
    return base + added;
  });
  const isCurve =
    rests.size === 1 && addedTypes.size <= 1 && new Set(counts).size === counts.length;
  return isCurve && counts.length > 1 ? counts : undefined;
}
