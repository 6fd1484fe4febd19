import { expect, test } from "vitest";
import type { Member } from "../../src/host/index.js";
import { ManualClock, MemoryStore } from "../../src/testing/index.js";
import { slow } from "../support/tiers.js";
import { each, hang, killable, machinesOf, minute, open, quiet } from "./machines.js";

/** Runs a host for ten minutes, or until a job named `fatal...` kills it `afterMs` into its run. */
async function runHost(disk: MemoryStore, life: number, ids: readonly string[], afterMs: number) {
  const store = killable(disk);
  const clock = new ManualClock(life * 60 * minute);
  const started: string[] = [];
  let hasCrashed = false;
  const crash = () => {
    hasCrashed = true;
    store.kill();
  };
  const start = ({ job }: Member<unknown>) => {
    started.push(job);
    if (job.startsWith("fatal")) afterMs === 0 ? crash() : clock.after(afterMs, crash);
    return hang();
  };
  const options = { store, clock, start, machines: machinesOf(ids.length), fail: () => undefined };
  const { pool, warnings } = await open(options);
  await Promise.allSettled(ids.map((id) => pool.submit({ id, each })));
  for (const _ of ids) await quiet();
  for (let step = 0; step < 10 && !hasCrashed; step++) await clock.runTo(clock.now() + minute);
  return { hasCrashed, pool, started, warnings };
}

test.each([
  [["fatal"], 0, 6],
  [["a", "fatal", "b"], 0, 6],
  [["a", "b", "fatal"], 20_000, 6],
  [["fatal", "a", "b", "c", "d"], 20_000, 9],
  [["fatal-1", "a", "fatal-2"], 20_000, 12],
])(
  "of %j, only jobs that crash the host after %i ms fail",
  slow,
  async (ids, afterMs, mostCrashes) => {
    const disk = new MemoryStore();
    let host = await runHost(disk, 0, ids, afterMs);
    for (let life = 1; host.hasCrashed && life <= mostCrashes; life++) {
      host = await runHost(disk, life, ids, afterMs);
    }
    expect(host.started.sort()).toEqual(ids.filter((id) => !id.startsWith("fatal")));
    for (const { id, state, why } of host.pool.jobs) {
      const expected = id.startsWith("fatal") ? /^failed: the host crashed repeatedly/ : /^running/;
      expect(`${state}: ${why}`).toMatch(expected);
    }
    expect(host.warnings).toEqual([expect.stringMatching(/^job "fatal.*" is not started again/)]);
  },
);

test.each(["late crashes", "interrupted series", "clean shutdowns", "attached members"])(
  "%s do not count against a job",
  slow,
  async (kind) => {
    const store = new MemoryStore();
    for (let life = 0; life < 12; life++) {
      const clock = new ManualClock(life * 60 * minute);
      const attach = kind === "attached members" ? { attach: hang } : {};
      const { pool } = await open({ store, clock, ...attach });
      const job = await pool.submit({ id: "a", each });
      const isLate = kind === "late crashes" || (kind === "interrupted series" && life % 4 === 0);
      await clock.runTo(clock.now() + (isLate ? minute : 0));
      expect(job).toMatchObject({ state: "running", why: "resources were allocated" });
      if (kind === "clean shutdowns") await pool.close();
    }
  },
);

test("a job that is held back says why, and can be cancelled", async () => {
  const disk = new MemoryStore();
  for (let life = 0; life < 3; life++) await runHost(disk, life, ["a", "fatal"], 0);
  const { pool, machines } = await open({ store: disk });
  await quiet();
  expect(pool.job("a")?.why).toMatch(/^the host crashed repeatedly/);
  pool.job("a")?.cancel();
  await quiet();
  expect([pool.job("a")?.state, machines.started]).toEqual(["cancelled", ["fatal/0.1@m2"]]);
});
