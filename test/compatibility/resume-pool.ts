// What the pool of a release since 0.5 must do when it is reopened, from SQLite or PostgreSQL.
import { setTimeout as sleep } from "node:timers/promises";
import { expect } from "vitest";
import { type Machine, type Member, openPool } from "../../src/host/index.js";
import { checkInvariants } from "../../src/index.js";
import { ManualClock } from "../../src/testing/index.js";

type Options = Parameters<typeof openPool>[0];
type Run = { readonly member: Member<unknown>; readonly at: number };

/** The contents of `expected.json` and `postgres.json`, which releases/README.md describes. */
interface Expected {
  readonly at: number;
  readonly queues: Options["queues"];
  readonly jobs: Record<string, string>;
  readonly running: Record<string, object>;
  readonly given: Record<string, object>;
  readonly results: Record<string, unknown[]>;
  readonly ends: Record<string, string>;
  readonly toStart: string[];
  readonly startsOn: Record<string, string>;
  readonly notBefore: Record<string, number>;
  readonly order: [first: string, second: string][];
  // The rest is new in 0.6 or later.
  readonly statuses?: Record<string, object>;
  readonly processes?: Record<string, Pick<Member<unknown>, "cwd" | "env">>;
  readonly unreachable?: string[];
  /** The machines whose agents join after the restart. */
  readonly joining?: Machine[];
  readonly staysClosed?: string[];
  /** What the loss of `spot` changes in `ends` and adds to `toStart`. */
  readonly afterLoss?: {
    readonly ends: Record<string, string>;
    readonly starts: string[];
    /** The job whose first new attempt fails. */
    readonly failsOnce?: string;
  };
  /** The devices that stay withheld, each as its machine, index and cause. */
  readonly withheld?: string[];
  /** Failed jobs that have a copy, so that a rerun makes no other. */
  readonly alreadyRerun?: string[];
}

/** In 0.5, `spot` is the fifth machine in a row that `unlucky` loses. */
const fifthLoss: Expected["afterLoss"] = { ends: { unlucky: "failed" }, starts: [] };

const runMs = 60_000;

/** Opens the pool without a list of machines, checks what it restored, and runs it to its end. */
export async function expectPoolToResume(
  store: Options["store"],
  expected: Expected,
): Promise<void> {
  const {
    unreachable = [],
    joining = [],
    staysClosed = ["drained"],
    afterLoss = fifthLoss,
  } = expected;
  const clock = new ManualClock(expected.at);
  const attached: Run[] = [];
  const started: Run[] = [];
  const errors: unknown[] = [];
  const run = (list: Run[]) => async (member: Member<unknown>) => {
    list.push({ member, at: clock.now() });
    await new Promise<void>((done) => clock.after(runMs, done));
    member.signal.throwIfAborted();
    if (member === started.find((each) => each.member.job === afterLoss.failsOnce)?.member)
      throw new Error("this attempt fails");
  };
  const pool = await openPool({
    clock,
    queues: expected.queues,
    store,
    start: run(started),
    attach: run(attached),
    fail: (error) => errors.push(error),
  });
  /** Waits until the store is idle: one write may cause another. */
  const settle = async (): Promise<void> => {
    do {
      await pool.scheduler.pendingWrite;
      await sleep(1);
    } while (pool.scheduler.pendingWrite);
  };
  const closedMachines = (): string[] =>
    pool
      .capacity()
      .machines.flatMap(({ name, isOpen }) => (isOpen ? [] : [name]))
      .sort();

  try {
    await settle();
    expect(pool.jobs.map(({ id }) => id)).toEqual(Object.keys(expected.jobs));
    expectAttached(attached, expected);
    for (const [id, results] of Object.entries(expected.results)) {
      // JSON has null for a member without a result.
      expect(
        Array.from(pool.job(id).results, (each) => each ?? null),
        id,
      ).toEqual(results);
    }
    for (const [id, status] of Object.entries(expected.statuses ?? {}))
      expect(pool.job(id).toJSON(), id).toMatchObject(status);
    // Opening a pool ends a quarantine, but not a drain.
    expect(closedMachines()).toEqual(["drained", ...unreachable]);
    const silent = pool.machines.statuses.filter(({ state }) => state === "unreachable");
    expect(silent.map(({ name }) => name)).toEqual(unreachable);
    const devices = pool.machines.statuses.flatMap(({ name, withheld = [] }) =>
      withheld.map(({ index, cause }) => `${name} ${index} ${cause}`),
    );
    if (expected.withheld) expect(devices).toEqual(expected.withheld);
    for (const id of expected.alreadyRerun ?? [])
      expect(await pool.rerun(id, "second-copy"), id).toBeUndefined();

    for (const machine of joining) await pool.addAgent(machine);
    await pool.removeMachine("spot");
    for (let step = 0; step < 100 && pool.jobs.some(({ isOver }) => !isOver); step++) {
      clock.moveTo(clock.now() + runMs);
      await settle();
    }
    expect(errors).toEqual([]);
    const ends = Object.fromEntries(pool.jobs.map(({ id, state }) => [id, state]));
    expect(ends).toEqual({ ...expected.ends, ...afterLoss.ends });
    const members = started.map(({ member }) => `${member.job}/${member.index}`);
    expect(members.sort()).toEqual([...expected.toStart, ...afterLoss.starts].sort());
    expectSchedule([...attached, ...started], expected);
    for (const { member } of [...attached, ...started]) {
      const { job, cwd, env } = member;
      expect({ cwd, env }, job).toEqual(expected.processes?.[job] ?? {});
    }
    expect(closedMachines()).toEqual(staysClosed);
    expect(checkInvariants(pool.scheduler.state)).toEqual([]);
  } finally {
    await pool.close();
  }
}

function expectAttached(attached: readonly Run[], { running, given }: Expected): void {
  const members = attached.map(({ member }) => member);
  expect(members.map(({ key }) => key).sort()).toEqual(Object.keys(running).sort());
  for (const { key, machine, data, attempt, signal, devices, flavor } of members) {
    const actual = { machine, data, attempt, stopping: signal.aborted, devices, flavor };
    expect(actual, key).toEqual({ ...running[key], ...given[key] });
  }
}

function expectSchedule(runs: readonly Run[], { startsOn, notBefore, order }: Expected): void {
  const runOf = (id: string) => runs.find(({ member }) => member.job === id);
  for (const [id, machine] of Object.entries(startsOn)) {
    expect(runOf(id).member.machine, `${id} keeps its selector`).toBe(machine);
  }
  for (const [id, time] of Object.entries(notBefore)) {
    expect(runOf(id).at, `${id} waits for the end of a window`).toBeGreaterThanOrEqual(time);
  }
  for (const [first, second] of order) {
    const endAt = runOf(first).at + runMs;
    expect(runOf(second).at, `${second} waits for ${first}`).toBeGreaterThanOrEqual(endAt);
  }
}
