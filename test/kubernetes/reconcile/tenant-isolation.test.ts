import { expect, test } from "vitest";
import { costly, slow } from "../../support/tiers.js";
import { guardedSetups, runNeighbours, runTenant } from "../support/tenant-run.js";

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
  { ...costly, timeout: 300_000 + seeds * 2000 },
  (_, setups) => {
    const bindings = Array.from({ length: seeds }, (_, seed) => runTenant(seed, setups, 30, true));
    expect(bindings.reduce((sum, count) => sum + count) / seeds).toBeGreaterThan(1);
  },
);

test("nothing that is written into a namespace names a pod, job or user of another", {
  ...costly,
  timeout: 300_000 + seeds * 2000,
}, () => {
  const texts = Array.from({ length: seeds }, (_, seed) => runNeighbours(seed))
    .flat()
    .join("\n");
  // Each kind of text that could have such a name has come up.
  for (const part of [
    "preempted by a job of another tenant: its queue is below its guarantee (queue root.vision",
    "such as a job of another tenant",
    "waits for a job of another tenant",
    "has a reservation for a job of another tenant",
    "member of a job of another tenant",
    "a terminating pod of another tenant",
    "A pod in vision is stuck terminating",
    'waits for "vision/secret',
  ])
    expect(texts.includes(part), part).toBe(true);
});
