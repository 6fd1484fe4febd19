// An administrator edits the queue file of a pool that has running and waiting jobs.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { pathToRoot } from "../../src/core/model/queue/tree.js";
import type { Pool } from "../../src/host/index.js";
import { checkInvariants } from "../../src/index.js";
import { MemoryStore } from "../../src/testing/index.js";
import { open, quiet } from "../pool/machines.js";
import { checkProperty, slow } from "../support/tiers.js";

const maybe = <Value>(...values: Value[]) => fc.constantFrom(undefined, ...values);

/** A queue's bounds shrink with its depth, because validation compares them with its ancestors'. */
function settingsAt(depth: number) {
  const low = 7 - 2 * depth;
  const max = fc.integer({ min: low, max: low + 1 }).map((vcore) => ({ vcore }));
  const bounds = fc.record({ maxresources: max, maxapplications: fc.constant(4 - depth) });
  const limitsOf = (key: string, names: string[]) =>
    fc
      .tuple(fc.shuffledSubarray(names), fc.boolean(), fc.tuple(bounds, bounds, bounds))
      .map(([named, hasWildcard, each]) =>
        [...named, ...(hasWildcard && named.length > 0 ? ["*"] : [])].map((name, i) => ({
          [key]: [name],
          ...each[i],
        })),
      );
  return fc.record({
    limits: fc
      .tuple(limitsOf("users", ["ada", "bob"]), limitsOf("groups", ["dev", "qa"]))
      .map((lists) => lists.flat()),
    resources: depth === 0 ? maybe() : maybe({ max: { vcore: low + 1 } }),
    properties: maybe({ "application.sort.policy": "fair" }, { "preemption.minruntime": "5m" }),
    childtemplate: depth === 0 ? maybe({ maxapplications: 1 }) : maybe(),
  });
}

/** `root.a` and `root.b` are each absent, a leaf or the parent of `x`. A rule creates missing queues. */
const branch = (name: string) =>
  fc
    .tuple(fc.constantFrom(0, 1, 1, 2, 2), settingsAt(1), settingsAt(2))
    .map(([levels, own, child]) =>
      levels === 0 ? [] : { name, ...own, queues: levels === 2 ? [{ name: "x", ...child }] : [] },
    );

const file = fc.tuple(settingsAt(0), branch("a"), branch("b")).map(([own, ...queues]) => {
  const root = { name: "root", submitacl: "*", ...own, queues: queues.flat() };
  const placementrules = [{ name: "provided", create: true }];
  return JSON.stringify({ partitions: [{ name: "default", placementrules, queues: [root] }] });
});

const job = fc.record({
  queue: fc.constantFrom("root.a", "root.a.x", "root.a.y", "root.b", "root.b.x"),
  user: fc.constantFrom("ada", "bob", "cy"),
  groups: fc.shuffledSubarray(["dev", "qa", "ops"]),
  members: fc.integer({ min: 1, max: 2 }),
  gang: fc.boolean(),
  each: fc.constant({ vcore: 1 }),
});

const machines = [{ name: "m", capacity: { vcore: 4 } }];

/** Submits jobs, of which the queues may reject some. */
async function submit(pool: Pool, jobs: readonly { id: string }[]): Promise<void> {
  for (const each of jobs)
    await pool
      .submit(each)
      .catch(({ code }) => expect(code).toMatch(/PLACEMENT|QUEUE_CREATE|QUEUE_SORT/));
  await quiet();
}

/** An application's group, and the settings of each queue on its path. */
function limitsOf({ scheduler }: Pool, id: string) {
  const [{ applications, queues }] = scheduler.state.partitions;
  const { group, submission } = applications.get(id);
  return { group, path: pathToRoot(submission.queue).map((path) => queues.get(path)) };
}

test(
  "after an edit, jobs have the limits of a fresh start, or the pool reopens",
  slow,
  async () => {
    const seen = { regrouped: 0, refused: 0 };
    const edit = fc.property(
      file,
      file,
      fc.array(job, { minLength: 3, maxLength: 8 }),
      async (before, after, drawn) => {
        const store = new MemoryStore();
        const { pool } = await open({ store, queues: before, machines });
        const all = drawn.map((each, i) => ({ ...each, id: `j${i}` }));
        await submit(pool, all);
        const jobs = all.filter(({ id }) => pool.job(id));
        const groups = jobs.map(({ id }) => limitsOf(pool, id).group);
        const refusal = await pool.setQueues(after).catch(String);
        expect(checkInvariants(pool.scheduler.state)).toEqual([]);

        if (refusal === undefined) {
          const { pool: fresh } = await open({ queues: after, machines });
          // A job that waited in a removed queue has moved.
          const placed = jobs.map((each) => ({ ...each, queue: pool.job(each.id).toJSON().queue }));
          await submit(fresh, placed);
          for (const [i, { id }] of jobs.entries()) {
            const { group, path } = limitsOf(pool, id);
            // The reload table states the exceptions: admission, and a removed queue.
            if (!fresh.job(id) || path.some(({ state }) => state === "Draining")) continue;
            const settingsOf = (rows) => rows.map((row) => row.settings);
            const expected = limitsOf(fresh, id);
            expect([group, settingsOf(path)]).toEqual([expected.group, settingsOf(expected.path)]);
            if (group !== groups[i]) seen.regrouped += 1;
          }
          await fresh.close();
        } else seen.refused += 1;

        await pool.close();
        const next = await open({ store, queues: after, machines, start: async () => {} });
        const warned = next.warnings.filter((text) => text.includes("were rejected"));
        expect(warned).toHaveLength(refusal === undefined ? 0 : 1);
        for (let i = 0; i < 20 && !next.pool.jobs.every(({ isOver }) => isOver); i++) await quiet();
        expect(next.pool.jobs.map(({ state }) => state)).toEqual(jobs.map(() => "succeeded"));
        await next.pool.close();
      },
    );
    const numRuns = Number(process.env["SEEDS"] ?? 60);
    await checkProperty(edit, { numRuns, seed: 2027 });
    expect(Math.min(seen.regrouped, seen.refused)).toBeGreaterThan(5);
  },
);
