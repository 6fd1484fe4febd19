// Here an agent finds out which of its GPUs the scheduler must withhold from new members. It runs
// `nvidia-smi` every five seconds, and whenever a member with a GPU ends. A GPU is withheld if:
//
// - Processes outside the pool use it, so that a job would run out of memory. For example, an 80
//   GiB GPU that no member has is *occupied* once processes hold 8 GiB of it.
// - The driver has failed, or a GPU was lost after the agent started. That withholds all GPUs,
//   since new processes may then fail on any of them.
//
// While `nvidia-smi` is missing, hangs or fails in another way, the last report stands. A GPU's
// *index* is its number within the agent's `CUDA_VISIBLE_DEVICES`, if that is set.

import { execFile } from "node:child_process";
import { promisify } from "node:util";
import type { WithheldDevice } from "../machines/withheld-devices.js";
import { atMost } from "./at-most.js";
import type { SentMember } from "./attempt.js";
import { listVisibleGpus } from "./visible-gpus.js";

const pollMs = 5000;
const timeoutMs = 10_000;
/**
 * The share of a GPU's memory from which it is occupied. A desktop, or a process that has only
 * initialized CUDA, takes less.
 */
const minShare = 0.1;
/** The least use that makes a GPU occupied, however small the GPU is. */
const minMiB = 1000;
/** The use that makes a GPU occupied if it reports no memory of its own. */
const defaultMiB = 2000;
/** The exit codes of `nvidia-smi` for no GPU, no driver, and a GPU that has fallen off the bus. */
const lossCodes = [6, 9, 15];
/** The exit code of `nvidia-smi` for a driver that does not match its libraries. */
const versionMismatch = 18;
/**
 * What `nvidia-smi` prints for a lost GPU, with various exit codes. Newer drivers print nothing,
 * and just list the remaining GPUs.
 */
const lostGpus = /^Unable to determine the device handle.*/gm;

/** The GPUs of a machine that are in use outside the pool, or lack a driver. */
export interface GpuReport {
  /** Increases with each change, so that the scheduler can order the reports. */
  readonly number: number;
  readonly occupied: readonly WithheldDevice[];
}

/** Polls `nvidia-smi`, and keeps the current `GpuReport` of this machine. */
export class GpuWatch {
  report: GpuReport = { number: 0, occupied: [] };
  /** Resolves to the next report, and is then replaced. */
  private changed = Promise.withResolvers<GpuReport>();
  /** The GPUs of each running member. Members with parts of a GPU have the same one. */
  private readonly inUse = new Set<{ readonly indexes: readonly number[] }>();
  /** By index, when a member last left the GPU, by `performance.now()`. */
  private readonly usedUntil = new Map<number, number>();
  /** By index, the UUID and the total memory in MiB; undefined until `nvidia-smi` has answered. */
  private gpus: readonly string[][] | undefined;
  /** How many GPUs the first answer listed. Fewer in a later answer mean that one is lost. */
  private firstCount: number | undefined;
  private lastCheck: Promise<void> = Promise.resolve();
  /** Whether a check has yet to begin, so that further calls of `check` can share it. */
  private isCheckQueued = false;
  private timer: NodeJS.Timeout | undefined;

  /** @param count  how many GPUs the machine offers; 0 turns the watch off */
  constructor(private readonly count: number) {}

  async open(): Promise<void> {
    if (this.count === 0) return;
    this.timer = setInterval(() => this.check(), pollMs).unref();
    await this.check();
  }

  close(): void {
    clearInterval(this.timer);
  }

  async after(number: number): Promise<GpuReport> {
    return this.report.number > number ? this.report : this.changed.promise;
  }

  /** Runs a member, and checks its GPUs before the pool can give them to the next. */
  async during({ devices }: SentMember, run: () => unknown): Promise<unknown> {
    const indexes = (this.count > 0 && devices["gpu"]) || [];
    const use = { indexes };
    this.inUse.add(use);
    try {
      return await run();
    } finally {
      this.inUse.delete(use);
      for (const index of indexes) this.usedUntil.set(index, performance.now());
      if (indexes.length > 0) await this.check();
    }
  }

  /**
   * Queues a check, and waits for it for at most ten seconds. Only one `nvidia-smi` runs at a time,
   * since with a broken driver it cannot even be killed.
   */
  private check(): Promise<unknown> {
    if (!this.isCheckQueued)
      this.lastCheck = this.lastCheck.then(() => this.read()).catch((error) => this.onError(error));
    this.isCheckQueued = true;
    return atMost(timeoutMs, this.lastCheck);
  }

  private async read(): Promise<void> {
    this.isCheckQueued = false;
    const startedAt = performance.now();
    const all = await query("gpu=uuid,memory.total");
    this.gpus ??= selectVisible(all).slice(0, this.count);
    this.firstCount ??= all.length;
    if (all.length < this.firstCount)
      return this.withholdAll(`it lists only ${all.length} of ${this.firstCount} GPUs`);
    const byGpu = Map.groupBy(
      await query("compute-apps=gpu_uuid,pid,used_memory"),
      ([uuid]) => uuid,
    );
    const inUse = new Set([...this.inUse].flatMap(({ indexes }) => indexes));
    const occupied = this.gpus.flatMap(([uuid, totalMiB], index): WithheldDevice[] => {
      // If a member has had the GPU during this check, the processes may be the member's.
      if (inUse.has(index) || (this.usedUntil.get(index) ?? 0) > startedAt) return [];
      const processes = byGpu.get(uuid) ?? [];
      const usedMiB = processes.reduce((sum, [, , mib]) => sum + (Number(mib) || 0), 0);
      // If a GPU reports no total, the product is NaN, and `defaultMiB` takes its place.
      if (usedMiB < Math.max(minMiB, minShare * Number(totalMiB) || defaultMiB)) return [];
      const why = `it is in use outside the pool (process ${processes.map(([, pid]) => pid).join(", ")})`;
      return [{ resource: "gpu", index, cause: "occupied", why }];
    });
    this.publish(occupied);
  }

  /**
   * Withholds all GPUs if an error of `nvidia-smi` shows a failed driver or a lost GPU. A loss
   * counts only after a good answer, since the machine may offer the GPUs of another vendor.
   */
  private onError({ code = 0, stdout = "", stderr = "" }): void {
    const output = `${stdout}\n${stderr}`.trim();
    const lost = output.match(lostGpus)?.join("; ");
    if (code === versionMismatch || (this.gpus && (lost || lossCodes.includes(code))))
      this.withholdAll(lost ?? output.split("\n")[0] ?? "");
  }

  private withholdAll(error: string): void {
    const why = `nvidia-smi fails: ${error}`;
    const device = { resource: "gpu", cause: "occupied", lacksDriver: true, why } as const;
    const length = this.gpus?.length ?? this.count;
    this.publish(Array.from({ length }, (_, index) => ({ ...device, index })));
  }

  private publish(occupied: readonly WithheldDevice[]): void {
    if (JSON.stringify(occupied) === JSON.stringify(this.report.occupied)) return;
    this.report = { number: this.report.number + 1, occupied };
    this.changed.resolve(this.report);
    this.changed = Promise.withResolvers();
  }
}

/**
 * Selects the rows of the GPUs that the agent may use, by index. `CUDA_VISIBLE_DEVICES` has indexes
 * or prefixes of UUIDs, and an entry that matches no GPU gets an empty row.
 */
function selectVisible(all: string[][]): string[][] {
  return (
    listVisibleGpus()?.gpus.map(
      (name) => all[Number(name)] ?? all.find(([it]) => it?.startsWith(name)) ?? [],
    ) ?? all
  );
}

/** Runs one query of `nvidia-smi`, and returns its rows as cells. Each starts with a GPU's UUID. */
async function query(what: string): Promise<string[][]> {
  const words = [`--query-${what}`, "--format=csv,noheader,nounits"];
  const { stdout } = await promisify(execFile)("nvidia-smi", words, { timeout: timeoutMs });
  return stdout.match(/^GPU-.*/gm)?.map((line) => line.split(/, */)) ?? [];
}
