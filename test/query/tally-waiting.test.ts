import * as fc from "fast-check";
import { expect, test } from "vitest";
import { obstacles } from "../../src/query/obstacles.js";
import { tallyWaiting } from "../../src/query/tally-waiting.js";
import { scripts } from "../reference/script.js";
import { slow } from "../support/tiers.js";

/** A host that filters by allocation key could refuse one of two equivalent asks. */
const worldsWithoutHost = scripts.filter(({ world }) => world.refused.length === 0);

test("L-01 tallyWaiting counts what obstacles lists", slow, async () => {
  let counted = 0;
  await fc.assert(
    fc.property(worldsWithoutHost, (script) => {
      let state = script.start();
      for (const { at, requests, maxSteps } of script.calls) {
        const next = script.advance(state, { requests, maxSteps }, at);
        ({ state } = next);
        if (next.response.more) continue;
        const listed: Record<string, number> = {};
        for (const { obstacle } of obstacles(state)) {
          listed[obstacle.kind] = (listed[obstacle.kind] ?? 0) + 1;
        }
        const tally = tallyWaiting(state);
        expect(Object.fromEntries(tally.byObstacle)).toEqual(listed);
        counted += Object.keys(listed).length;
      }
    }),
    { numRuns: 60, seed: 7 },
  );
  expect(counted).toBeGreaterThan(100);
});
