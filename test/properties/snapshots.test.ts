import * as fc from "fast-check";
import { expect, test } from "vitest";
import { snapshot } from "../../src/protocol/snapshot.js";
import { hash } from "../../src/query/hash.js";
import { scripts } from "../reference/script.js";
import { throughText } from "../support/through-text.js";
import { checkProperty, sampled } from "../support/tiers.js";

test("X-01 a restored state behaves like the original", sampled, async () => {
  await checkProperty(
    fc.property(scripts, (script) => {
      let kept = script.start();
      let read = throughText(kept);
      for (const { at, requests, maxSteps } of script.calls) {
        const expected = script.advance(kept, { requests, maxSteps }, at);
        const actual = script.advance(read, { requests, maxSteps }, at);
        expect(JSON.stringify(actual.response)).toBe(JSON.stringify(expected.response));
        expect([...snapshot(actual.state)].join("")).toBe([...snapshot(expected.state)].join(""));
        kept = expected.state;
        read = throughText(actual.state);
        expect(hash(read)).toBe(hash(kept));
      }
    }),
    { numRuns: 100, seed: 2021 },
  );
});
