import * as fc from "fast-check";
import { expect, test } from "vitest";
import { Scheduler } from "../../src/host/index.js";
import {
  advance,
  createState,
  findAllocation,
  listAllocations,
  type NewAllocation,
} from "../../src/index.js";
import { batchStories } from "../../src/testing/arbitraries/index.js";
import {
  aConfig,
  aForeign,
  aGang,
  aNode,
  anApplication,
  anAsk,
  aPlaceholder,
  aRelease,
  ManualClock,
} from "../../src/testing/index.js";
import { slow } from "../support/tiers.js";

const empty = createState({ config: aConfig("root.a"), profile: "batch" });
const job = [aNode("n1", "gpu=8"), anApplication("job"), anAsk("job", "a", "gpu=8")];

test(
  "each allocation is listed and found as its effect announced it, in order of arrival",
  slow,
  async () => {
    let compared = 0;
    const property = fc.property(batchStories, ({ config, calls }) => {
      const clock = new ManualClock();
      const scheduler = new Scheduler(
        { config, profile: "batch" },
        { clock, warn: () => undefined },
      );
      const announced = new Map<number, NewAllocation>();
      scheduler.on("newAllocation", (effect) => announced.set(effect.arrival, effect));
      for (const { at, requests } of calls) {
        clock.moveTo(at);
        scheduler.submit(requests);
        const listed = listAllocations(scheduler.state);
        const arrivals = listed.map(({ arrival }) => arrival);
        expect(arrivals).toEqual(arrivals.toSorted((a, b) => a - b));
        for (const allocation of listed) {
          const { terminationType: _, ...effect } = allocation;
          expect(effect).toStrictEqual(announced.get(effect.arrival));
          expect(findAllocation(scheduler.state, effect)).toStrictEqual(allocation);
          compared++;
        }
      }
    });
    await fc.assert(property, { seed: 1, numRuns: 10 });
    expect(compared).toBeGreaterThan(20);
  },
);

test("every partition is listed, with a flavor only for members that use a flavor resource", () => {
  const [plain] = aConfig("root.a").partitions;
  if (plain === undefined) throw new Error("aConfig has a partition");
  const flavors = [{ name: "fast", nodeLabels: { model: "H100" } }];
  const config = {
    partitions: [plain, { ...plain, name: "p", flavors, flavorResources: ["gpu"] }],
  };
  const inOther = [
    aNode("n2", "gpu=8 vcore=8", { attributes: { model: "H100" } }),
    anApplication("job"),
    anAsk("job", "a", "gpu=8"),
    anAsk("job", "b", "vcore=1"),
  ].map((request) => ({ ...request, partitionName: "p" }));
  const start = createState({ config, profile: "batch" });
  const { state, response } = advance(start, { requests: [...job, ...inOther] }, 0);

  const listed = listAllocations(state);
  expect(listed).toEqual(response.newAllocations.toSorted((a, b) => a.arrival - b.arrival));
  expect(listed.map(({ flavor }) => flavor)).toEqual([undefined, "fast", undefined]);
  const named = { applicationID: "job", allocationKey: "a" };
  expect(findAllocation(state, named)?.nodeID).toBe("n1");
  expect(findAllocation(state, { ...named, partitionName: "p" })?.nodeID).toBe("n2");
});

test("an unconfirmed release has its type, and the allocation serves as its confirmation", () => {
  const gang = [aNode("n1", "gpu=8"), aGang("g", "gpu=8"), aPlaceholder("g", "ph", "gpu=8", "w")];
  const placed = advance(empty, { requests: gang }, 0).state;
  const worker = anAsk("g", "w0", "gpu=8", { taskGroupName: "w" });
  const { state } = advance(placed, { requests: [worker] }, 1);
  const listed = listAllocations(state);
  expect(listed).toMatchObject([{ allocationKey: "ph", terminationType: "PLACEHOLDER_REPLACED" }]);

  const requests = listed.map(
    (one) => ({ terminationType: "STOPPED_BY_RM", ...one, kind: "releaseAllocation" }) as const,
  );
  const confirmed = advance(state, { requests }, 2);
  expect(confirmed.response.warnings).toBeUndefined();
  expect(listAllocations(confirmed.state).map((one) => one.allocationKey)).toEqual(["w0"]);
});

test("a member that reuses a key is not found by the arrival of its predecessor", () => {
  const first = advance(empty, { requests: job }, 0);
  const again = [aRelease("job", "a"), anAsk("job", "a", "gpu=8")];
  const { state, response } = advance(first.state, { requests: again }, 1);
  const effects = [...first.response.newAllocations, ...response.newAllocations];
  expect(effects.map((effect) => findAllocation(state, effect))).toEqual([undefined, effects[1]]);
});

test("pending asks, foreign allocations and unknown names are neither listed nor found", () => {
  const others = [anAsk("job", "waits", "gpu=8"), aForeign("daemon", "vcore=1", "n1")];
  const { state } = advance(empty, { requests: [...job, ...others] }, 0);
  expect(listAllocations(state).map((one) => one.allocationKey)).toEqual(["a"]);
  for (const member of [
    { applicationID: "job", allocationKey: "waits" },
    { applicationID: "", allocationKey: "daemon" },
    { applicationID: "__proto__", allocationKey: "a" },
    { applicationID: "job", allocationKey: "a", partitionName: "unknown" },
  ])
    expect(findAllocation(state, member)).toBeUndefined();
});

test("an allocation with a flavor and a release with a grace period confirm without a warning", () => {
  const { state } = advance(empty, { requests: job }, 0);
  const release = { ...aRelease("job", "a"), ...findAllocation(state, aRelease("job", "a")) };
  const optional = { flavor: "fast", gracePeriodMs: 1000 };
  const requests = [{ ...release, ...optional, kind: "releaseAllocation" } as const];
  expect(advance(state, { requests }, 1).response.warnings).toBeUndefined();
});
