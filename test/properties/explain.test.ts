import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { HostCallbacks } from "../../src/core/contract/host.js";
import type { SchedulerState } from "../../src/core/model/state.js";
import { explain, type Question } from "../../src/query/explain.js";
import { hash } from "../../src/query/hash.js";
import { obstacleFor } from "../../src/query/obstacle-for.js";
import { obstacles } from "../../src/query/obstacles.js";
import { outstanding } from "../../src/query/outstanding.js";
import { resources } from "../../src/testing/index.js";
import { hostOf } from "../reference/run.js";
import { scripts } from "../reference/script.js";
import { applyRemedy } from "../support/apply-remedy.js";
import { pendingAsks } from "../support/explain-all.js";
import { checkProperty, slowSampled } from "../support/tiers.js";

const settings = {
  numRuns: 40,
  seed: 1010,
};

test(
  "L-01, L-02 one ask is explained as all are, and each remedy lets it pass",
  slowSampled,
  async () => {
    await checkProperty(
      fc.property(scripts, (script) => {
        const host = hostOf(script.world);
        const { state } = script.play();
        for (const { applicationID, allocationKey, obstacle } of obstacles(state, host)) {
          const question = { applicationID, allocationKey };
          const explanation = explain(state, question, host);
          expect(explanation?.obstacle).toEqual(obstacle);
          expect(explain(Object.freeze({ ...state }), question, host)).toEqual(explanation);
          for (const remedy of explanation?.remedies ?? []) {
            const state2 = applyRemedy(state, applicationID, remedy, host);
            const after = explain(state2, question, host)?.obstacle ?? null;
            const helps = after === null || (!remedy.isEnough && after.kind !== obstacle.kind);
            expect([question, remedy, after, helps]).toEqual([question, remedy, after, true]);
          }
        }
      }),
      settings,
    );
  },
);

test("L-02 the ask reported as next is placed next", slowSampled, async () => {
  await checkProperty(
    fc.property(scripts, (script) => {
      let state = script.start();
      for (const { at, requests } of script.calls) {
        state = script.advance(state, { requests, maxSteps: 0 }, at).state;
        const next = nextOf(state, hostOf(script.world));
        ({ state } = script.advance(state, { maxSteps: 1 }, at));
        // Who was placed, or takes over a placeholder, is not pending any more.
        const pending = pendingAsks(state).map((names) => JSON.parse(names).slice(1));
        for (const { applicationID, allocationKey } of next)
          expect(pending).not.toContainEqual([applicationID, allocationKey]);
      }
    }),
    settings,
  );
});

test("L-02, C-87 no question changes anything that comes after it", slowSampled, async () => {
  const shapes = [{ name: "any", resources: resources("memory=4 gpu=1") }];
  await checkProperty(
    fc.property(scripts, (script) => {
      const host = hostOf(script.world);
      let asked = script.start();
      let quiet = asked;
      for (const { at, requests, maxSteps } of script.calls) {
        nextOf(asked, host);
        for (const question of obstacles(asked, host)) explain(asked, question, host);
        outstanding(asked, shapes, host);
        const next = script.advance(asked, { requests, maxSteps }, at);
        const expected = script.advance({ ...quiet }, { requests, maxSteps }, at);
        expect(JSON.stringify(next.response)).toBe(JSON.stringify(expected.response));
        asked = next.state;
        quiet = expected.state;
      }
      expect(hash(asked)).toBe(hash(quiet));
    }),
    settings,
  );
});

function nextOf(state: SchedulerState, host: HostCallbacks): Question[] {
  const questions = state.partitions.flatMap(({ applications }) =>
    [...applications.rows()].flatMap(({ id, asks }) =>
      [...asks.keys()].map((allocationKey) => ({ applicationID: id, allocationKey })),
    ),
  );
  return questions.filter(
    (question) =>
      obstacleFor(state, question, host) === undefined &&
      explain(state, question, host)?.turn.isNext,
  );
}
