import { vi } from "vitest";
import { openPool } from "../../src/host/index.js";
import { MemoryStore } from "../../src/testing/index.js";
import { each, killable, machinesOf, queuesOf } from "../pool/machines.js";
import {
  clusterSize,
  type Host,
  type Life,
  limitOf,
  listOthers,
  members,
  membersOf,
  Processes,
  runTimeOf,
  type Setup,
  second,
  teamOf,
} from "./life.js";

/** The defaults of an agent: when its silence is noticed, and when its machine is removed. */
const [silenceMs, heartbeatTimeoutMs] = [15 * second, 390 * second];
const [launchMs, stopMs] = [2 * second, 5 * second];

/** The job pool with a store. Its members outlive a restart of the pool. */
class PoolLife implements Life {
  steps = new Set<number>();
  wasEvicted = false;
  wasOverfilled = false;
  private pool;
  private store;
  private readonly stored = new MemoryStore();
  private readonly processes: Processes;
  private readonly attempts = new Map();

  constructor(
    private readonly setup: Setup,
    private readonly restart: "all" | "member",
  ) {
    this.processes = new Processes(setup, this);
  }

  get now() {
    return Date.now();
  }

  get state() {
    return this.pool.scheduler.state;
  }

  get hasFinished() {
    return this.pool.job("train").state === "succeeded";
  }

  later(ms, act) {
    setTimeout(act, ms);
  }

  wait(ms) {
    return vi.advanceTimersByTimeAsync(ms);
  }

  async submit() {
    await this.open({ machines: machinesOf(clusterSize(this.setup)) });
    const { before, after } = listOthers(this.setup);
    for (const id of [...before, "train", ...after])
      await this.pool.submit({
        id,
        queue: `root.${teamOf(id)}`,
        each,
        members: membersOf(id),
        runTimeLimit: limitOf(id, this.setup),
        ...(id === "train" && { members, retries: 6, restart: this.restart }),
      });
  }

  listFaults() {
    const own = this.running.filter(({ job }) => job === "train");
    return {
      crash: this.processes.keys.map((key) => () => this.processes.end(key)),
      "failed binding": own.filter((one) => !one.hasLaunched).map((one) => () => one.exit(false)),
      "lost node": own.map((one) => () => this.lose(one)),
      "silent node": own.map((one) => () => this.silence(one)),
      "restart with a store": [() => this.open()],
    };
  }

  freeNode() {
    this.running.find(({ job }) => job === "other0").exit(true);
  }

  private get running() {
    return [...this.attempts.values()].filter(({ hasEnded }) => !hasEnded);
  }

  private async open(options = {}) {
    this.store?.kill();
    this.store = killable(this.stored);
    this.pool = await openPool({
      queues: queuesOf({ name: "a" }, { name: "b" }, { name: "c" }),
      store: this.store,
      start: (member) => this.start(member),
      attach: (member) => this.attach(member),
      warn: () => {},
      fail: () => {},
      ...options,
    });
  }

  private start(member) {
    const { key, job, machine } = member;
    this.wasOverfilled ||= this.running.some((other) => other.machine === machine);
    const noteStep = () => job === "train" && this.steps.add(this.now);
    const attempt = { key, job, machine };
    attempt.result = new Promise((resolve, reject) => {
      attempt.exit = (hasSucceeded) => {
        if (attempt.hasEnded) return;
        this.kill(attempt);
        noteStep();
        hasSucceeded ? resolve(null) : reject(new Error("exit code 1"));
      };
    });
    this.attempts.set(key, attempt);
    noteStep();
    this.later(launchMs, () => {
      attempt.hasLaunched = true;
      noteStep();
      if (job !== "train") this.later(runTimeOf(job), () => attempt.exit(true));
      else if (!attempt.hasEnded) this.processes.start(key, attempt.exit);
    });
    return this.attach(member);
  }

  private attach({ key, signal }) {
    const attempt = this.attempts.get(key);
    signal.addEventListener("abort", () => {
      this.wasEvicted ||= signal.reason.kind === "preempted";
      this.later(stopMs, () => attempt.exit(false));
    });
    return attempt.result;
  }

  private kill(attempt) {
    attempt.hasEnded = true;
    this.processes.vanish(attempt.key);
  }

  private lose(attempt) {
    this.kill(attempt);
    return this.pool.removeMachine(attempt.machine);
  }

  /** The machine dies, which coupled members notice long before the pool removes it. */
  private async silence(attempt) {
    this.kill(attempt);
    await this.wait(silenceMs);
    await this.pool.updateAgents({ unreachable: [attempt.machine] });
    await this.wait(heartbeatTimeoutMs - silenceMs);
    await this.pool.updateAgents({ left: [{ name: attempt.machine, isPlanned: false }] });
  }
}

export const onPool =
  (restart: "all" | "member"): Host =>
  async (setup, run) => {
    vi.useFakeTimers({ now: 0 });
    try {
      const life = new PoolLife(setup, restart);
      await life.submit();
      return await run(life);
    } finally {
      vi.useRealTimers();
    }
  };
