import { setTimeout as sleep } from "node:timers/promises";
import {
  type Job,
  type Member,
  notRunning,
  openPool,
  type PoolOptions,
  type Store,
} from "../../src/host/index.js";
import { ManualClock } from "../../src/testing/index.js";

/** Two machines of two cores. */
export const two = [
  { name: "m1", capacity: { vcore: 2, memory: "4Gi" } },
  { name: "m2", capacity: { vcore: 2, memory: "4Gi" } },
];

/** A member that fills one of them. */
export const each = { vcore: 2, memory: "1Gi" };

/** Machines on which members run until a test ends them. They outlive a pool. */
export class Machines {
  /** Each start in order, as `job/member.attempt@machine`. */
  readonly started: string[] = [];
  readonly attached: string[] = [];
  private readonly running = new Map<string, Promise<void>>();
  private readonly ends = new Map<string, (fault?: string) => void>();

  readonly start = (member: Member<unknown>): Promise<void> => {
    const { key, job, index, attempt, machine, signal } = member;
    this.started.push(`${job}/${index}.${attempt}@${machine}`);
    const run = new Promise<void>((resolve, reject) => {
      this.ends.set(key, (fault) => {
        this.ends.delete(key);
        if (fault === undefined) resolve();
        else reject(new Error(fault));
      });
    });
    this.running.set(key, run);
    signal.addEventListener("abort", () => this.ends.get(key)?.("stopped"));
    return run;
  };

  readonly attach = async (member: Member<unknown>): Promise<unknown> => {
    this.attached.push(member.key);
    member.signal.addEventListener("abort", () => this.ends.get(member.key)?.("stopped"));
    const run = this.running.get(member.key);
    return run === undefined ? notRunning : run;
  };

  /** The keys of the running members, in start order. */
  get runningKeys(): readonly string[] {
    return [...this.ends.keys()];
  }

  /** Ends the attempt with this key prefix, and waits for the pool to react. */
  async end(start: string, fault?: string): Promise<void> {
    const key = this.runningKeys.find((known) => known.startsWith(`${start}.`));
    await this.endKey(key ?? "", fault);
  }

  /** Ends the attempt with this key, and waits for the pool to react. */
  async endKey(key: string, fault?: string): Promise<void> {
    this.ends.get(key)?.(fault);
    await quiet();
  }
}

/** Waits for two turns of the event loop, because a retry starts in the next one. */
export async function quiet(): Promise<void> {
  await sleep();
  await sleep();
}

/** One minute in ms. */
export const minute = 60_000;

/** A member that never ends and ignores its signal. */
export const hang = (): Promise<void> => new Promise(() => undefined);

/** Machines `m1`, `m2`, ... that each hold one member of the size `each`. */
export function machinesOf(count: number) {
  return Array.from({ length: count }, (_, i) => ({ name: `m${i + 1}`, capacity: each }));
}

/** A configuration with these queues below root. */
export function queuesOf(...queues: object[]) {
  return { partitions: [{ name: "default", queues: [{ name: "root", submitacl: "*", queues }] }] };
}

/** A store whose process can be killed: every later write throws and leaves `store` unchanged. */
export function killable(store: Store, writes = Infinity): Store & { kill(): void } {
  let left = writes;
  const write = (run: () => void): void => {
    if (left === 0) throw new Error("killed");
    left -= 1;
    run();
  };
  return {
    load: () => store.load(),
    append: (call, notes) => write(() => store.append(call, notes)),
    markTold: () => write(() => store.markTold()),
    saveSnapshot: (pieces) => write(() => store.saveSnapshot(pieces)),
    close: () => undefined,
    kill: () => {
      left = 0;
    },
  };
}

/** An asynchronous store. Each write takes place after `wait`: by default, some microtasks. */
export function delayed(store: Store, wait = someMicrotasks): Store {
  return {
    load: () => store.load(),
    append: (call, notes) => wait().then(() => store.append(call, notes)),
    markTold: () => wait().then(() => store.markTold()),
    saveSnapshot: (pieces) => wait().then(() => store.saveSnapshot(pieces)),
    close: () => wait().then(() => store.close()),
  };
}

async function someMicrotasks(): Promise<unknown> {
  for (let i = 0; i < 5; i++) await null;
  return undefined;
}

/** A pool on these machines. */
export async function open(more: Partial<PoolOptions<unknown>> = {}) {
  const machines = new Machines();
  const clock = new ManualClock(1000);
  const warnings: string[] = [];
  const warn = (message: string) => warnings.push(message);
  const pool = await openPool({ machines: two, clock, start: machines.start, warn, ...more });
  await quiet();
  return { machines, clock, pool, warnings };
}

/** Notes each change of a job, as `state: why`. */
export function follow(job: Job): string[] {
  const heard: string[] = [];
  const listen = async () => {
    for await (const { state, why } of job) heard.push(`${state}: ${why}`);
  };
  listen();
  return heard;
}
