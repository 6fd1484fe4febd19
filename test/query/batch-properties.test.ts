import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  advance,
  checkStep,
  createState,
  explain,
  type HostCallbacks,
  hash,
  obstacles,
  outstanding,
  type Request,
  type SchedulerState,
  whatIf,
} from "../../src/index.js";
import { obstacleFor } from "../../src/query/obstacle-for.js";
import { tallyWaiting } from "../../src/query/tally-waiting.js";
import { aConfig, aGang, anApplication, anAsk, aRelease } from "../../src/testing/index.js";
import { applyRemedy } from "../support/apply-remedy.js";
import { explainedAsks, pendingAsks } from "../support/explain-all.js";
import { costly, slow } from "../support/tiers.js";
import { allocatedKeys, gang, hour, rack, submit } from "./gang-cluster.js";

const settings = { numRuns: 20, seed: 20, endOnFailure: true };
const shapes = [{ name: "large", resources: { gpu: 8 } }];
const config = aConfig("root.a guaranteed gpu=8", "root.b max gpu=16", "root.c sort=due");

const job = fc.record({
  form: fc.constantFrom("tasks", "placeholders", "gang", "elastic", "rack"),
  gpus: fc.array(fc.constantFrom(2, 4, 4, 8), { minLength: 1, maxLength: 3 }),
  queueName: fc.constantFrom("root.a", "root.b", "root.c"),
  priority: fc.constantFrom(0, 0, 5),
  hours: fc.constantFrom(0, 1, 3),
  afterMs: fc.constantFrom(0, 60_000, hour / 4),
  event: fc.constantFrom("none", "none", "none", "end", "end", "node loss"),
});
type Job = typeof job extends fc.Arbitrary<infer Value> ? Value : never;

const world = fc.record({
  profile: fc.constantFrom("batch", "batch", "modern", "classic"),
  startGate: fc.constantFrom("fit", "fit", "quota"),
  hasSelectors: fc.boolean(),
  jobs: fc.array(job, { minLength: 6, maxLength: 10 }),
});

/** Keeps every third job out of the first rack. */
const selectors: HostCallbacks = {
  conditionsOf: ({ applicationID }) =>
    Number(applicationID.slice(1)) % 3 > 0
      ? null
      : { key: "not r1", refuse: ({ id }) => (id.startsWith("r1") ? "selector" : undefined) },
};

function requestsOf({ form, gpus, queueName, priority, hours }: Job, id: string): Request[] {
  const more = { queueName, ...(hours > 0 && { runTimeLimitMs: hours * hour }) };
  const ask = { priority, preemptionPolicy: { allowPreemptSelf: true, allowPreemptOther: true } };
  const asks = (fields: object) =>
    gpus.map((gpu, i) => anAsk(id, `${id}-${i}`, `gpu=${gpu}`, { ...ask, ...fields }));
  if (form === "tasks") return [anApplication(id, more), ...asks({})];
  if (form === "placeholders")
    return [
      aGang(id, `gpu=${gpus.reduce((a, b) => a + b, 0)}`, more),
      ...asks({ placeholder: true, taskGroupName: "w" }),
    ];
  if (form === "elastic") return gang(id, [...gpus, 2], { ...more, ask, minMember: gpus.length });
  return gang(id, gpus, {
    ...more,
    ask,
    ...(form === "rack" && { topology: { required: "rack" } }),
  });
}

/** Runs seeded workloads, calls `query` after each job, and compares with an index built afresh. */
async function forEachState(
  query: (state: SchedulerState, host: HostCallbacks) => void,
): Promise<void> {
  await fc.assert(
    fc.property(world, ({ profile, startGate, hasSelectors, jobs }) => {
      const host = hasSelectors ? selectors : {};
      let state = submit(createState({ profile, config, choices: { startGate } }), [
        rack("r1", 8, 4),
        rack("r2", 8, 8),
      ]);
      let confirmations: Request[] = [];
      jobs.forEach((each, i) => {
        const requests = [...confirmations, ...requestsOf(each, `j${i}`)];
        if (each.event === "end")
          requests.push({ kind: "removeApplication", applicationID: `j${i >> 1}` });
        if (each.event === "node loss")
          requests.push({ kind: "node", nodeID: "r2-0", action: "DECOMISSION" });
        const call = (from: SchedulerState) =>
          advance(from, { requests, events: true }, from.now + each.afterMs, host);
        const [next, cold] = [call(state), call({ ...state })];
        expect(next.events).toEqual(cold.events);
        expect(hash(next.state)).toBe(hash(cold.state));
        expect(checkStep(state, next.response, next.state)).toEqual([]);
        confirmations = next.response.releasedAllocations.map((one) =>
          aRelease(one.applicationID, one.allocationKey, one.terminationType),
        );
        state = next.state;
        query(state, host);
      });
    }),
    settings,
  );
}

test("L-02 a remedy marked isEnough starts the job, in every profile", costly, async () => {
  let applied = 0;
  await forEachState((state, host) => {
    for (const applicationID of new Set(obstacles(state, host).map((ask) => ask.applicationID))) {
      const explanation = explain(state, { applicationID }, host);
      for (const remedy of explanation?.remedies.filter(({ isEnough }) => isEnough) ?? []) {
        const after = submit(
          applyRemedy({ ...state }, applicationID, remedy, host),
          [],
          undefined,
          host,
        );
        expect(
          allocatedKeys(after, applicationID),
          JSON.stringify([explanation, remedy]),
        ).toContain(explanation?.allocationKey);
        applied += 1;
      }
    }
  });
  expect(applied).toBeGreaterThan(100);
});

test("L-01, X-01 queries agree with each other and leave the index intact", slow, async () => {
  await forEachState((state, host) => {
    whatIf(state, { requests: gang("j99", [4, 4], { runTimeLimitMs: hour }) }, host);
    expect(outstanding(state, shapes, host)).toEqual(outstanding({ ...state }, shapes, host));
    const waiting = obstacles(state, host);
    expect(waiting).toEqual(obstacles({ ...state }, host));
    expect(explainedAsks(waiting)).toEqual(pendingAsks(state));
    const counts = new Map<string, number>();
    for (const { obstacle, ...question } of waiting) {
      expect(obstacleFor(state, question, host)).toEqual(obstacle);
      counts.set(obstacle.kind, (counts.get(obstacle.kind) ?? 0) + 1);
    }
    // The tally does not ask the host about every member of an equivalence class.
    if (host !== selectors) expect(tallyWaiting(state).byObstacle).toEqual(counts);
  });
});
