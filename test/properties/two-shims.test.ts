import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import { createState } from "../../src/core/create-state.js";
import { aConfig, aNode, anApplication, anAsk, aRelease } from "../../src/testing/index.js";
import type { ScriptCall } from "../reference/run.js";
import { scripts } from "../reference/script.js";
import { ShimBook } from "../support/shim-book.js";
import { checkProperty, slowSampled } from "../support/tiers.js";

test(
  "L-24 shims that read the lists and the effects end in the same state",
  slowSampled,
  async () => {
    await checkProperty(
      fc.property(scripts, fc.integer({ min: 1, max: 8 }), (script, together) => {
        const byLists = new ShimBook();
        const byEffects = new ShimBook();
        let state = script.start();
        for (const { at, requests } of inGroups(script.calls, together)) {
          const next = script.advance(state, { requests }, at);
          byLists.hearLists(next.response);
          byEffects.hearEffects(next.response);
          expect(byLists).toEqual(byEffects);
          state = next.state;
        }
      }),
      { numRuns: 300, seed: 2021 },
    );
  },
);

describe.each(["classic", "modern", "batch"] as const)("%s", (profile) => {
  test("L-24 an id that ends and is used again in one call names a new application", () => {
    const start = createState({ config: aConfig(), profile });
    const submission = [anApplication("g"), anAsk("g", "r-1", "m=1")];
    const first = advance(start, { requests: [aNode("n1", "m=1"), ...submission] }, 0);
    const ended = advance(first.state, { requests: [aRelease("g", "r-1")] }, 1);
    const again = advance(ended.state, { requests: submission }, 30_001);
    expect(again.response.updatedApplications[0]?.state).toBe("Completed");

    const book = new ShimBook();
    for (const { response } of [first, ended, again]) book.hearLists(response);
    const app = again.state.partitions[0]?.applications.get("g");
    const { nodeID, shape } = app?.allocations.get("r-1") ?? {};
    expect(book.applications.get("g")).toEqual({
      submission: app?.submission.sequence,
      state: app?.state,
      pods: new Map([["r-1", { nodeID, arrival: shape?.arrival, deletedFor: null }]]),
    });
  });
});

/** Several calls as one, at the time of the last: then more happens between two looks. */
function inGroups(
  calls: readonly ScriptCall[],
  size: number,
): Pick<ScriptCall, "at" | "requests">[] {
  return calls.flatMap((_, i) => {
    if (i % size > 0) return [];
    const group = calls.slice(i, i + size);
    return { at: group.at(-1)?.at ?? 0, requests: group.flatMap((call) => call.requests) };
  });
}
