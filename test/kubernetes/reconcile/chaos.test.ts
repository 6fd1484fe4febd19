import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { checkProperty, sampled } from "../../support/tiers.js";
import { ChaosRun, events } from "../support/chaos-run.js";

/** Events that cause contention and preemption. */
const narrow =
  "claimant claimant crowd daemon gang stranger wait act restart end node shrink".split(" ");

describe.each([
  ["whatever happens", Object.keys(events), 0],
  ["where it is narrow", narrow, 1],
])("%s", (_, names, fillRounds) => {
  const event = fc.tuple(fc.constantFrom(...names), fc.nat(30), fc.nat(30));

  test.each(["fit", "quota"] as const)(
    "start gate %s: all run in the end, nothing is left, and pending pods have reasons",
    sampled,
    async (startGate) => {
      await checkProperty(
        fc.property(fc.array(event, { maxLength: 25 }), (story) => {
          const run = new ChaosRun(startGate);
          for (let i = 0; i < fillRounds; i += 1) events["crowd"]?.(run, i, i);
          for (const [name, a, b] of story) events[name]?.(run, a, b);
          run.wait(60_000);
          run.finish();
        }),
        { numRuns: Number(process.env["RUNS"] ?? 150) },
      );
    },
  );
});

test("a DaemonSet pod that waits for a full, cordoned node runs in the end", () => {
  const run = new ChaosRun("fit");
  events.crowd(run, 0, 0);
  events.daemon(run, 0, 1);
  events.drain(run, 0, 0);
  run.wait(60_000);
  expect(() => run.finish()).not.toThrow();
});

test("a recovered gang that is still gathering does not delay other work", () => {
  const run = new ChaosRun("quota");
  for (const name of ["gang", "wait", "leave"]) events[name]?.(run, 0, 0);
  events["gang"]?.(run, 0, 1);
  for (const name of ["restart", "claimant"]) events[name]?.(run, 0, 0);
  run.settle();
  const claimant = [...run.cluster.pods.values()].find(({ name }) => name === "p4");
  expect(claimant?.nodeName).toMatch(/^n/);
});
