import { expect, test } from "vitest";
import { slow } from "../../support/tiers.js";
import { guardedSetups, runTenant } from "../support/tenant-run.js";

const seeds = Number(process.env.SEEDS ?? 20);

test("a tenant's objects never exceed its quota, change another queue or evict guaranteed pods", {
  ...slow,
  timeout: 300_000 + seeds * 2000,
}, () => {
  const bindings = Array.from({ length: seeds }, (_, seed) => runTenant(seed));
  expect(bindings.reduce((sum, count) => sum + count) / seeds).toBeGreaterThan(2);
});

test("a tenant neither moves pods to the recovery queue nor diverts another team", {
  ...slow,
  timeout: 300_000 + seeds * 2000,
}, () => {
  const bindings = Array.from({ length: seeds }, (_, seed) => runTenant(seed, guardedSetups));
  expect(bindings.reduce((sum, count) => sum + count) / seeds).toBeGreaterThan(2);
});

test.each([
  ["any queues", undefined],
  ["queues that need the policies", guardedSetups],
])(
  "the same holds beside adopted pods, which gain no user, with %s",
  { ...slow, timeout: 300_000 + seeds * 2000 },
  (_, setups) => {
    const bindings = Array.from({ length: seeds }, (_, seed) => runTenant(seed, setups, 30, true));
    expect(bindings.reduce((sum, count) => sum + count) / seeds).toBeGreaterThan(1);
  },
);
