import fc from "fast-check";
import { describe, test } from "vitest";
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
    (startGate) => {
      fc.assert(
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
