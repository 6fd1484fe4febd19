import * as fc from "fast-check";
import { expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import type { HostCallbacks } from "../../src/core/contract/host.js";
import type { Request } from "../../src/core/contract/input.js";
import { peekIndex } from "../../src/core/index/index-cache.js";
import type { SchedulerConfig } from "../../src/core/model/config.js";
import type { SchedulerState } from "../../src/core/model/state.js";
import { configInForce } from "../../src/query/config-in-force.js";
import { hash } from "../../src/query/hash.js";
import { whatIf } from "../../src/query/what-if.js";
import { aConfig, aGang, aPlaceholder } from "../../src/testing/index.js";
import { hostOf } from "../reference/run.js";
import { scripts } from "../reference/script.js";
import { renderResponse } from "../support/render-effect.js";
import { checkProperty, sampled } from "../support/tiers.js";

const settings = { numRuns: 25, seed: 1012 };

const gangs = fc
  .record({
    members: fc.integer({ min: 1, max: 4 }),
    memory: fc.integer({ min: 1, max: 3 }),
    queueName: fc.constantFrom("root.p.a", "root.p.b", "root.c"),
  })
  .map(({ members, memory, queueName }): Request[] => {
    const size = `memory=${memory}`;
    const keys = Array.from({ length: members }, (_, i) => `new-${i}`);
    return [
      aGang("new", `memory=${members * memory}`, { queueName }),
      ...keys.map((key) => aPlaceholder("new", key, size, "tg")),
    ];
  });

test(
  "L-02, X-01 a dry run predicts the outcome and leaves the state unchanged",
  sampled,
  async () => {
    await checkProperty(
      fc.property(scripts, gangs, (script, gang) => {
        const host = hostOf(script.world);
        let state = script.start();
        for (const { at, requests, maxSteps } of script.calls) {
          state = script.advance(state, { maxSteps: 0 }, at).state;
          for (const change of [gang, requests]) {
            const before = hash(state);
            expectTrue(state, change, host);
            expect(hash(state)).toBe(before);
            expect(peekIndex(state)).toBeDefined();
          }
          const next = script.advance(state, { requests, maxSteps }, at);
          const unasked = script.advance({ ...state }, { requests, maxSteps }, at);
          expect(renderResponse(next.response)).toEqual(renderResponse(unasked.response));
          expect(hash(next.state)).toBe(hash(unasked.state));
          state = next.state;
        }
      }),
      settings,
    );
  },
);

function expectTrue(state: SchedulerState, requests: readonly Request[], host: HostCallbacks) {
  const { placed, delayed, waiting } = whatIf(state, { requests }, host);
  const after = advance({ ...state }, { requests }, state.now, host);
  const otherwise = advance({ ...state }, {}, state.now, host);
  const [now, usual] = [after, otherwise].map(({ response }) =>
    response.newAllocations.map((one) => `${one.applicationID} ${one.allocationKey}`),
  );
  const names = (list: typeof placed | typeof delayed) =>
    list.map((one) => `${one.applicationID} ${one.allocationKey}`);
  expect(names(placed)).toEqual([...new Set(now?.filter((name) => !usual?.includes(name)))]);
  expect(names(delayed)).toEqual([...new Set(usual?.filter((name) => !now?.includes(name)))]);
  for (const { applicationID, allocationKey } of waiting) {
    const [partition] = after.state.partitions;
    expect(partition?.applications.get(applicationID)?.asks.has(allocationKey)).toBe(true);
  }
}

test("Q-105 the configuration in force is that with which a world was made", sampled, async () => {
  await checkProperty(
    fc.property(scripts, (script) => {
      const { state } = script.play();
      const under = (config: SchedulerConfig) =>
        advance(state, { requests: [{ kind: "configure", config }], maxSteps: 0 }, state.now);
      const { response, state: next } = under(configInForce(state));
      expect(response.rejectedConfigs).toEqual([]);
      expect(hash(next)).toBe(hash(under(aConfig(...script.world.queues)).state));
    }),
    settings,
  );
});
