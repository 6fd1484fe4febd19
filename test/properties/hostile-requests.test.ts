import * as fc from "fast-check";
import { expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import { createState } from "../../src/core/create-state.js";
import { checkInvariants } from "../../src/core/model/invariants.js";
import { hash } from "../../src/query/hash.js";
import { hostileRequests } from "../../src/testing/arbitraries/index.js";
import { allProfiles, openConfig } from "../core/flow/queue/world.js";
import { checkProperty, sampled } from "../support/tiers.js";

const configs = [
  openConfig("{name: provided, create: true}", "queues: [{name: a}, {name: b}]"),
  openConfig("{name: provided}", "queues: [{name: a, resources: {max: {m: 5}}}, {name: c}]"),
] as const;

const calls = fc.array(fc.array(hostileRequests(...configs), { maxLength: 8, size: "max" }), {
  maxLength: 6,
  size: "max",
});

test("L-20 L-23 no request makes a call throw or the index affect a result", sampled, async () => {
  await checkProperty(
    fc.property(fc.constantFrom(...allProfiles), calls, (profile, all) => {
      let state = createState({ config: configs[0], profile });
      all.forEach((requests, i) => {
        const unseen = advance({ ...state }, { requests }, i * 20_000);
        state = advance(state, { requests }, i * 20_000).state;
        expect(checkInvariants(state)).toEqual([]);
        expect(hash(unseen.state)).toBe(hash(state));
      });
    }),
    { numRuns: 300 },
  );
});
