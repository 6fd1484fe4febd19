import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import type { UpdateResponse } from "../../src/core/contract/response.js";
import { createState } from "../../src/core/create-state.js";
import { type Story, stories } from "../../src/testing/arbitraries/index.js";
import { checkProperty, sampled } from "../support/tiers.js";

const profiles = ["classic", "modern"] as const;

function play({ config, calls }: Story, profile: (typeof profiles)[number]): UpdateResponse[] {
  let state = createState({ config, profile });
  return calls.map(({ at, requests }) => {
    const next = advance(state, { requests }, at);
    state = next.state;
    return next.response;
  });
}

describe("stories", () => {
  test.each(profiles)("in which nothing is refused or ignored (%s)", sampled, async (profile) => {
    await checkProperty(
      fc.property(stories, (story) => {
        for (const { effects, ignored } of play(story, profile)) {
          expect(effects.filter(({ kind }) => kind.startsWith("rejected"))).toEqual([]);
          expect(ignored).toEqual([]);
        }
      }),
      { numRuns: 200, seed: 2021 },
    );
  });

  test("shrink to a minimal case", async () => {
    const isPlaced = (story: Story) =>
      play(story, "classic").some(({ newAllocations }) => newAllocations.length > 0);
    let counterexample: [Story] | null | undefined;
    const onAllRunsComplete = (details: fc.RunDetails<[Story]>) => {
      counterexample = details.counterexample;
    };
    await fc.assert(
      fc.property(stories, (story) => !isPlaced(story)),
      { seed: 2021, noDefaultPlugins: true, plugins: [() => ({ onAllRunsComplete })] },
    );
    const kinds = counterexample?.[0].calls.flatMap(({ requests }) =>
      requests.map((one) => one.kind),
    );
    expect(kinds).toEqual(["node", "addApplication", "ask"]);
  });
});
