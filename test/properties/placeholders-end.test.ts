import * as fc from "fast-check";
import { expect, test } from "vitest";
import { awaitsReplacement } from "../../src/core/model/application/ask.js";
import type { SchedulerState } from "../../src/core/model/state.js";
import { missingConfirmations } from "../../src/testing/index.js";
import { type Script, scripts } from "../reference/script.js";
import { checkProperty, sampled } from "../support/tiers.js";

test(
  "L-10 to L-13 with a shim that answers, no placeholder and no replacement is left",
  sampled,
  async () => {
    await checkProperty(
      fc.property(scripts, (script) => {
        const { applications } = atRest(script).partitions[0] ?? {};
        for (const { id, state, allocations, asks } of applications?.rows() ?? []) {
          const standing = [...allocations.rows()].filter(({ shape }) => shape.placeholder);
          expect({ id, standing, parked: [...asks.rows()].filter(awaitsReplacement) }).toEqual({
            id,
            standing: [],
            parked: [],
          });
          expect(["New", "Accepted", "Running"]).toContain(state);
        }
      }),
      { numRuns: 200, seed: 2021 },
    );
  },
);

/** Confirms every release and lets time pass until nothing but old records waits for anything. */
function atRest(script: Script): SchedulerState {
  let { state } = script.play();
  for (let round = 0; round < 100; round++) {
    const next = script.advance(state, { requests: missingConfirmations(state) }, state.now);
    state = next.state;
    const { wakeAt } = next.response;
    if (missingConfirmations(state).length > 0) continue;
    if (wakeAt === null || wakeAt > state.now + anHour) return state;
    state = script.advance(state, {}, wakeAt).state;
  }
  throw new Error("it never comes to rest");
}

const anHour = 3_600_000;
