import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { Application } from "../../src/core/model/application/application.js";
import { plus, type Resources, resourcesOf } from "../../src/core/model/resources/resources.js";
import { Scheduler } from "../../src/host/index.js";
import { hash } from "../../src/query/hash.js";
import { ManualClock } from "../../src/testing/index.js";
import { dumpState, type QueueRecord, SchedulerMetrics } from "../../src/watch/index.js";
import { nanosOf } from "../../src/watch/records/omit-empty.js";
import { scripts } from "../reference/script.js";
import { checkProperty, sampled } from "../support/tiers.js";

const settings = { numRuns: 40, seed: 2021 };

test(
  "X-01 whatever happened, all of it is JSON, adds up, and leaves the state as it was",
  sampled,
  async () => {
    await checkProperty(
      fc.property(scripts, (script) => {
        const { state } = script.play();
        const before = hash(state);
        const dump = dumpState(state, {});
        expect(JSON.parse(JSON.stringify(dump))).toEqual(dump);
        expect(hash(state)).toBe(before);

        const apps = state.partitions.flatMap(({ applications }) => [...applications.rows()]);
        const active = dump.applications.filter(({ finishedTime }) => finishedTime === undefined);
        const members = (of: (app: Application) => number) =>
          apps.reduce((n, app) => n + of(app), 0);
        const requests = active.flatMap((app) => app.requests ?? []);
        const allocations = active.flatMap((app) => app.allocations ?? []);
        expect(requests).toHaveLength(members(({ asks }) => asks.size));
        expect(allocations).toHaveLength(members((app) => app.allocations.size));

        const nodes = dump.nodes.flatMap((of) => of.nodes);
        expect(nodes.flatMap((node) => node.allocations ?? [])).toHaveLength(allocations.length);
        for (const root of dump.queues) {
          expect(sum(leavesOf(root))).toEqual(root.allocatedResource ?? {});
        }
      }),
      settings,
    );
  },
);

test("C-270 allocated minus released equals the current allocations", sampled, async () => {
  await checkProperty(
    fc.property(scripts, (script) => {
      const clock = new ManualClock();
      const scheduler = new Scheduler(script.start(), { clock });
      const metrics = new SchedulerMetrics(scheduler);
      for (const { at, requests } of script.calls) {
        clock.moveTo(at);
        scheduler.submit(requests);
      }
      const text = metrics.render();
      const countOf = (labels: string) =>
        Number(
          text
            .split("\n")
            .find((line) => line.includes(`_${labels} `))
            ?.replace(/.* /, ""),
        );
      const { nodes, allocationCount } = scheduler.state.partitions[0] ?? {};
      const attempts = "container_allocation_attempt_total";
      expect(
        countOf(`${attempts}{state="allocated"}`) - countOf(`${attempts}{state="released"}`),
      ).toBe(allocationCount);
      expect(countOf('node{state="active"}') + countOf('node{state="draining"}')).toBe(nodes?.size);
    }),
    settings,
  );
});

test("a time has each of its digits in JSON, and can be read back", async () => {
  await fc.assert(
    fc.property(fc.integer({ min: 1, max: 999_999_999_999_999 }), (ms) => {
      expect(JSON.stringify(nanosOf(ms))).toBe(`${ms}000000`);
      expect(Math.round(nanosOf(ms) / 1e6)).toBe(ms);
    }),
  );
});

function leavesOf(queue: QueueRecord): readonly QueueRecord[] {
  return queue.isLeaf ? [queue] : (queue.children ?? []).flatMap(leavesOf);
}

function sum(queues: readonly QueueRecord[]): Resources {
  return queues.reduce(
    (total, { allocatedResource = {} }) => plus(total, allocatedResource),
    resourcesOf([]),
  );
}
