import * as fc from "fast-check";
import { expect, test } from "vitest";
import { hostOf } from "../reference/run.js";
import { scripts } from "../reference/script.js";
import { explainedAsks, explainTwice, pendingAsks } from "../support/explain-all.js";
import { checkProperty, sampled } from "../support/tiers.js";

const settings = { numRuns: 100, seed: 2021 };

test(
  "L-01, L-02 whatever waits has one obstacle, the same with and without memory",
  sampled,
  async () => {
    await checkProperty(
      fc.property(scripts, (script) => {
        let state = script.start();
        for (const { at, requests, maxSteps } of script.calls) {
          const next = script.advance(state, { requests, maxSteps }, at);
          ({ state } = next);
          const { warm, fresh } = explainTwice(state, hostOf(script.world));
          expect(warm).toEqual(fresh);
          if (!next.response.more) expect(explainedAsks(warm)).toEqual(pendingAsks(state));
        }
      }),
      settings,
    );
  },
);

test("L-02 a question changes nothing that comes after it", sampled, async () => {
  await checkProperty(
    fc.property(scripts, (script) => {
      let asked = script.start();
      let quiet = asked;
      for (const { at, requests, maxSteps } of script.calls) {
        explainTwice(asked, {});
        const next = script.advance(asked, { requests, maxSteps }, at);
        const expected = script.advance(quiet, { requests, maxSteps }, at);
        expect(JSON.stringify(next.response)).toBe(JSON.stringify(expected.response));
        asked = next.state;
        quiet = expected.state;
      }
    }),
    settings,
  );
});
