import type { Comparison } from "./compare-runs.js";
import { splitSettings } from "./settings-text.js";

/** The number of nodes under each setting; undefined unless the settings differ in nothing else. */
export function findNodeCounts({ nodes, contenders }: Comparison): number[] | undefined {
  const [rests, addedTypes] = [new Set<string>(), new Set<string>()];
  const counts = contenders.map(({ settings }) => {
    const rest: string[] = [];
    let [base, added] = [nodes, 0];
    for (const { key, value } of splitSettings(settings)) {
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
    rests.add(String(rest.filter((part) => part !== "=as-is" && part !== "quotas=scaled").sort()));
    return base + added;
  });
  const isCurve =
    rests.size === 1 && addedTypes.size <= 1 && new Set(counts).size === counts.length;
  return isCurve && counts.length > 1 ? counts : undefined;
}
