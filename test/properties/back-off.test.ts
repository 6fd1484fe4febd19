import * as fc from "fast-check";
import { expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import { createState } from "../../src/core/create-state.js";
import type { Application } from "../../src/core/model/application/application.js";
import { checkInvariants } from "../../src/core/model/invariants.js";
import type { Obstacle } from "../../src/core/model/obstacle.js";
import { typesOf } from "../../src/core/model/resources/resources.js";
import type { SchedulerState } from "../../src/core/model/state.js";
import { askOrder } from "../../src/core/policy/ask-order.js";
import { hash } from "../../src/query/hash.js";
import { nextWake } from "../../src/query/next-wake.js";
import { obstacles } from "../../src/query/obstacles.js";
import { aConfig } from "../../src/testing/index.js";
import { hostOf, type World } from "../reference/run.js";
import { scripts } from "../reference/script.js";
import { checkProperty, slowSampled } from "../support/tiers.js";

const thresholds = fc.constantFrom(1, 2, 3);

function startWith({ profile, startGate, queues }: World, backoff: number): SchedulerState {
  const config = aConfig(...queues.map((line) => withPause(line, backoff)));
  return createState({ config, profile, choices: { startGate } });
}

function withPause(line: string, backoff: number): string {
  const [path = "", ...words] = line.split(" ");
  return [path, `backoff=${backoff}`, "pause=3s", ...words].join(" ");
}

const atNodes: readonly Obstacle["kind"][] = ["no-node", "refused", "kept-for-others"];

/** Whether one that does not pause should: told ask by ask, of what `obstacles` says of each. */
function shouldPause(app: Application, kinds: ReadonlyMap<string, string>, backoff: number) {
  const members = [...app.asks.rows(), ...app.allocations.rows()].sort((a, b) =>
    askOrder(a.shape, b.shape),
  );
  const failed = members.filter(
    ({ key, shape }) =>
      atNodes.some((kind) => kind === kinds.get(key)) && !takesOver(app, shape.taskGroupName),
  );
  const last = failed[backoff - 1];
  return last !== undefined && last !== members.at(-1);
}

/** Whether members of a task group wait for one of its placeholders, and for no node. */
function takesOver({ allocations }: Application, group: string | null): boolean {
  return [...allocations.rows()].some(
    ({ shape, released }) =>
      shape.placeholder && shape.taskGroupName === group && released === null && group !== null,
  );
}

/** Gangs that have yet to pass their gate do not pause. */
function isBeforeGate({ startGate }: World, { started, submission }: Application): boolean {
  return startGate !== "off" && !started && typesOf(submission.placeholderAsk).length > 0;
}

function kindOf(obstacle: Obstacle): string {
  return obstacle.kind === "never" ? obstacle.because.kind : obstacle.kind;
}

test("C-38, X-01 backoff is the same with and without the index", slowSampled, async () => {
  await checkProperty(
    fc.property(scripts, thresholds, ({ world, calls }, backoff) => {
      const host = hostOf(world);
      let kept = startWith(world, backoff);
      for (const { at, requests, maxSteps } of calls) {
        const fresh = advance({ ...kept }, { requests, maxSteps }, at, host);
        const { state, response } = advance(kept, { requests, maxSteps }, at, host);
        expect(hash(state)).toBe(hash(fresh.state));
        expect(checkInvariants(state)).toEqual([]);
        expect(nextWake(state)).toBe(response.wakeAt);
        kept = state;
        if (response.more) continue;
        const waiting = obstacles(state, host);
        for (const app of state.partitions.flatMap((one) => [...one.applications.rows()])) {
          if (isBeforeGate(world, app)) continue;
          const own = waiting.filter(({ applicationID }) => applicationID === app.id);
          const kinds = new Map(own.map((ask) => [ask.allocationKey, kindOf(ask.obstacle)]));
          expect(shouldPause(app, kinds, backoff)).toBe(false);
        }
      }
    }),
    { numRuns: 150, seed: 2021 },
  );
});
