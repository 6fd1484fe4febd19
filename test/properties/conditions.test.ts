import * as fc from "fast-check";
import { expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import type { HostCallbacks } from "../../src/core/contract/host.js";
import { obstacles } from "../../src/query/obstacles.js";
import { hostOf, type World } from "../reference/run.js";
import { scripts } from "../reference/script.js";
import { checkProperty, slowSampled } from "../support/tiers.js";

/** The same refusals as those of `hostOf`, said once for an ask and not for each node. */
function sayingOnce({ refused }: World): HostCallbacks {
  return {
    conditionsOf: ({ key }) => {
      const nodes = refused
        .filter((pair) => pair.startsWith(`${key} `))
        .map((pair) => pair.slice(key.length + 1));
      if (nodes.length === 0) return null;
      return {
        key: nodes.join(" "),
        refuse: ({ id }) => (nodes.includes(id) ? "refused" : undefined),
      };
    },
  };
}

test("C-88 conditionsOf and an equivalent predicate give equal results", slowSampled, async () => {
  await checkProperty(
    fc.property(scripts, fc.boolean(), (script, isForgetful) => {
      const asked = hostOf(script.world);
      const kept = sayingOnce(script.world);
      let [one, other] = [script.start(), script.start()];
      for (const { at, requests, maxSteps } of script.calls) {
        const host = isForgetful ? sayingOnce(script.world) : kept;
        const expected = advance(one, { requests, maxSteps }, at, asked);
        const actual = advance(other, { requests, maxSteps }, at, host);
        expect(JSON.stringify(actual.response)).toBe(JSON.stringify(expected.response));
        [one, other] = [expected.state, actual.state];
        expect(obstacles(other, host)).toEqual(obstacles(one, asked));
      }
    }),
    { numRuns: 300, seed: 2026 },
  );
});
