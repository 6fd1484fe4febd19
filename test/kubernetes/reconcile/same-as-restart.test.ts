import { expect, test } from "vitest";
import { costly, slow } from "../../support/tiers.js";
import { runEdits } from "../support/edit-run.js";

const seeds = Number(process.env.SEEDS ?? 40);

test("after any changes, no pod is pending that a restart would bind", {
  ...costly,
  timeout: 300_000 + seeds * 1000,
}, () => {
  const runs = Array.from({ length: seeds }, (_, seed) => runEdits(seed));
  const mean = (field) => runs.reduce((sum, run) => sum + run[field], 0) / seeds;
  expect(mean("bindings")).toBeGreaterThan(3);
  expect(mean("comparisons")).toBeGreaterThan(10);
});

test.each([
  ["the queue of a running gang is edited", 1244],
  ["a gang that spans two racks is confined to one", 1150],
])("a restart agrees after %s", slow, (_, seed) => {
  expect(runEdits(seed).comparisons).toBeGreaterThan(0);
});

test("a tree is planned again when a success of its earlier application is deleted", slow, () => {
  expect(runEdits(1344).comparisons).toBeGreaterThan(0);
});
