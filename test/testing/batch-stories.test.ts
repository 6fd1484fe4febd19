import * as fc from "fast-check";
import { expect, test } from "vitest";
import { advance, createState } from "../../src/index.js";
import { batchStories } from "../../src/testing/arbitraries/index.js";
import { slow } from "../support/tiers.js";

test("batch stories are valid, and many preempt", slow, async () => {
  const preempting = (await fc.sample(batchStories, { numRuns: 40, seed: 1 })).filter((story) => {
    let state = createState({ config: story.config, profile: "batch" });
    return story.calls.some(({ at, requests }) => {
      const { state: next, response } = advance(state, { requests }, at);
      state = next;
      expect([response.warnings, response.rejectedApplications]).toEqual([undefined, []]);
      return response.releasedAllocations.some(({ preemption }) => preemption !== undefined);
    });
  });
  expect(preempting.length).toBeGreaterThan(5);
});
