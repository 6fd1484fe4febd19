import { expect, test } from "vitest";
import { slow } from "../support/tiers.js";
import { featureNames } from "./generate.js";
import { seedSets } from "./plans.js";
import { runPlan } from "./run-plan.js";

test.each(seedSets)("the set $features has known features, and full includes ci", (set) => {
  expect(featureNames).toEqual(expect.arrayContaining(set.features.split(",").filter(Boolean)));
  expect(set.seeds.ci).toBeGreaterThanOrEqual(set.seeds.first);
  expect(set.seeds.full).toBeGreaterThanOrEqual(set.seeds.ci);
});

test("a plan fails if a rule never applies, and still runs its later sets", slow, () => {
  const seeds = { first: 1, ci: 1, full: 2 };
  const sets = ["window", "fair-share 4-budget"].map((reaches) => ({
    features: "victims",
    seeds,
    reaches,
  }));
  const lines: string[] = [];
  expect(runPlan(sets, { plan: "ci" }, (line) => lines.push(line))).toBe(1);
  expect(lines).toEqual([
    "NEVER APPLIED window: npm run test:simulation -- --seeds 1-1 --with victims",
    expect.stringMatching(/^FAIL .* --seeds 1-1 --with victims$/),
    expect.stringMatching(/^pass .* --seeds 1-1 --with victims$/),
    expect.stringMatching(/^check +asserted +excused\n.*\n9-idle +[1-9]\d* +[1-9]/s),
    expect.stringMatching(/^FAIL .* --plan ci$/),
  ]);
});
