import { expect, test, vi } from "vitest";
import { type JobOptions, type Member, notRunning } from "../../src/host/index.js";
import { checkInvariants } from "../../src/index.js";
import { decodePoolOptions } from "../../src/pool/open-pool.js";
import { Pool } from "../../src/pool/pool.js";
import { Random } from "../../src/sim/random.js";
import { ManualClock, MemoryStore } from "../../src/testing/index.js";
import { slow } from "../support/tiers.js";
import { delayed, hang, killable, queuesOf } from "./machines.js";

const seeds = Number(process.env["SEEDS"] ?? 5);
const cores = 4;
const stepMs = 20_000;

/** An attempt on a machine. It outlives the pool that started it. */
interface Process {
  member: Member<unknown>;
  outcome?: "succeeded" | "failed" | "stopped";
  notify?: () => void;
}

/** A host that is killed again and again, and machines that check what it starts. */
class Trial {
  readonly violations: string[] = [];
  readonly processes = new Map<string, Process>();
  readonly jobs: (JobOptions<unknown> & { id: string; members: number })[];
  private readonly random: Random;
  private readonly disk = new MemoryStore();
  private acknowledged = 0;
  private names = ["m1", "m2", "m3", "m4"];
  private now = 0;
  private lives = 0;

  constructor(
    seed: number,
    private readonly isAsync: boolean,
  ) {
    this.random = new Random(seed);
    this.jobs = Array.from({ length: 12 }, (_, i) => ({
      id: `j${i}`,
      queue: this.oneIn(2) ? "root.a" : "root.b",
      members: this.upTo(4),
      each: { vcore: this.upTo(2) },
      gang: !this.oneIn(3),
      restart: this.oneIn(2) ? "all" : "member",
      priority: this.oneIn(4) ? 1 : 0,
      evictable: !this.oneIn(5),
      retries: 100,
      retryDelay: 15_000,
      ...(this.oneIn(2) && { runTimeLimit: "10h" }),
    }));
  }

  upTo(max: number): number {
    return this.random.within({ min: 1, max });
  }

  /** Runs the host until all jobs have ended, or until it is killed after so many writes. */
  async live(writes: number): Promise<Pool | undefined> {
    const clock = new ManualClock(this.now);
    try {
      const pool = await this.open(clock, writes);
      expect(pool.jobs.length).toBeGreaterThanOrEqual(this.acknowledged);
      for (let step = 0; step < 1000; step++) {
        expect(checkInvariants(pool.scheduler.state)).toEqual([]);
        // Submitting a known id changes nothing, but rejects once the host is dead.
        const submitted = this.jobs.slice(0, this.acknowledged + 1);
        for (const job of submitted.slice(-1)) await pool.submit(job);
        this.acknowledged = submitted.length;
        await vi.runAllTimersAsync();
        if (pool.jobs.filter(({ isOver }) => isOver).length === this.jobs.length) break;
        this.endSomeProcesses();
        if (this.oneIn(2)) await vi.runAllTimersAsync();
        this.now += stepMs;
        clock.moveTo(this.now);
      }
      return pool;
    } catch (error) {
      if (!/^Error: (killed|this pool was closed)$/.test(String(error))) throw error;
      return undefined;
    }
  }

  private async open(clock: ManualClock, writes: number): Promise<Pool> {
    this.lives += 1;
    if (this.oneIn(2)) this.names.splice(this.upTo(4) - 1, 1, `new${this.lives}`);
    const guaranteed = { name: "a", resources: { guaranteed: { vcore: 8 } } };
    const nodesortpolicy = { type: this.oneIn(2) ? "fair" : "binpacking" };
    const [partition] = queuesOf(guaranteed, { name: "b" }).partitions;
    const disk = killable(this.disk, writes);
    const settings = await decodePoolOptions({
      clock,
      queues: { partitions: [{ ...partition, nodesortpolicy }] },
      machines: this.names.map((name) => ({ name, capacity: { vcore: cores } })),
      store: this.isAsync ? delayed(disk) : disk,
      snapshotEvery: this.upTo(60),
      start: (member) => this.start(member),
      attach: async (member) => (this.processes.has(member.key) ? this.watch(member) : notRunning),
      fail: (error) => String(error) === "Error: killed" || this.violations.push(String(error)),
      warn: (message) => /is not in `machines`/.test(message) || this.violations.push(message),
    });
    // The last life bans no machine, because a retry may be waiting for just that one.
    const banned = writes < Infinity && this.names[this.upTo(4) - 1];
    const predicate = (_: unknown, { id }: { id: string }) => id !== banned || "banned";
    return Pool.open({ ...settings, callbacks: { ...settings.callbacks, predicate } });
  }

  private get running(): Process[] {
    const all = [...this.processes.values()];
    return all.filter(({ outcome, member }) => !outcome && this.names.includes(member.machine));
  }

  private start(member: Member<unknown>): Promise<void> {
    const { key, job, index, machine, signal } = member;
    const check = (holds: boolean, what: string) => holds || this.violations.push(`${key} ${what}`);
    const isSame = ({ member: other }: Process) => other.job === job && other.index === index;
    check(!this.processes.has(key), "was started twice");
    check(!this.running.some(isSame), "overlaps an earlier attempt");
    check(this.names.includes(machine) && !signal.aborted, "should not have started");
    this.processes.set(key, { member });
    const here = this.running.filter((other) => other.member.machine === machine);
    const used = here.reduce((sum, other) => sum + (other.member.room["vcore"] ?? 0), 0);
    check(used <= cores, "overfills its machine");
    return this.watch(member);
  }

  private watch(member: Member<unknown>): Promise<void> {
    const known = this.processes.get(member.key);
    if (known?.member.machine !== member.machine) {
      this.violations.push(`${member.key} has moved`);
      return hang();
    }
    known.member = member;
    return new Promise((resolve, reject) => {
      known.notify = () => (known.outcome === "succeeded" ? resolve() : reject(known.outcome));
      if (known.outcome) known.notify();
    });
  }

  private endSomeProcesses(): void {
    for (const one of this.running) {
      if (one.member.signal.aborted) one.outcome = "stopped";
      else if (this.oneIn(4)) one.outcome = this.oneIn(7) ? "failed" : "succeeded";
      if (one.outcome) one.notify?.();
    }
  }

  private oneIn(count: number): boolean {
    return this.upTo(count) === 1;
  }
}

const title = "random kills with other machines, node order and predicate lose no job (async: %s)";
test.for([false, true])(title, slow, async (isAsync, context) => {
  vi.useFakeTimers({ toFake: ["setTimeout"] });
  context.onTestFinished(() => void vi.useRealTimers());
  let kills = 0;
  for (let seed = 1; seed <= seeds; seed++) {
    const trial = new Trial(seed, isAsync);
    let pool: Pool | undefined;
    for (let life = 0; life < 10; life++) {
      pool = await trial.live(life < 9 ? trial.upTo(30) : Infinity);
      if (pool === undefined) kills += 1;
    }
    expect(trial.violations, `seed ${seed}`).toEqual([]);
    expect(
      pool?.jobs.map(({ id, why }) => `${id}: ${why}`),
      `seed ${seed}`,
    ).toEqual(trial.jobs.map(({ id }) => `${id}: all members succeeded`));
    const done = [...trial.processes.values()].filter(({ outcome }) => outcome === "succeeded");
    const members = new Set(done.map(({ member }) => `${member.job}/${member.index}`));
    expect(members.size, `seed ${seed}`).toBe(trial.jobs.reduce((n, job) => n + job.members, 0));
  }
  expect(kills).toBeGreaterThan(5 * seeds);
});
