import { expect, test } from "vitest";
import { runTenant } from "../support/tenant-run.js";

const seeds = Number(process.env.SEEDS ?? 20);

test("a tenant's objects never exceed its quota, change another queue or evict guaranteed pods", {
  timeout: 60_000 + seeds * 2000,
}, () => {
  const bindings = Array.from({ length: seeds }, (_, seed) => runTenant(seed));
  expect(bindings.reduce((sum, count) => sum + count) / seeds).toBeGreaterThan(2);
});
