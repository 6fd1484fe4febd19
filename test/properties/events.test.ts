import * as fc from "fast-check";
import { expect, test } from "vitest";
import { hash } from "../../src/query/hash.js";
import { scripts } from "../reference/script.js";
import { eventFaults } from "../support/event-book.js";
import { checkProperty, sampled } from "../support/tiers.js";

const settings = { numRuns: 100, seed: 2021, endOnFailure: true };

test("C-231 requesting events changes no state or response", sampled, async () => {
  await checkProperty(
    fc.property(scripts, (script) => {
      let silent = script.start();
      let told = silent;
      for (const { at, requests, maxSteps } of script.calls) {
        const expected = script.advance(silent, { requests, maxSteps }, at);
        const actual = script.advance(told, { requests, maxSteps, events: true }, at);
        expect(expected.events).toEqual([]);
        expect(JSON.stringify(actual.response)).toBe(JSON.stringify(expected.response));
        silent = expected.state;
        told = actual.state;
      }
      expect(hash(told)).toBe(hash(silent));
    }),
    settings,
  );
});

test("C-234 events alone reconstruct the contents of each state", sampled, async () => {
  await checkProperty(
    fc.property(scripts, (script) => {
      let state = script.start();
      for (const { at, requests, maxSteps } of script.calls) {
        const next = script.advance(state, { requests, maxSteps, events: true }, at);
        expect(eventFaults(state, next)).toEqual([]);
        state = next.state;
      }
    }),
    settings,
  );
});
