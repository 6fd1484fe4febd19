import { execFile } from "node:child_process";
import { promisify } from "node:util";
import type { WithheldDevice } from "../machines/withheld-devices.js";
import { atMost } from "./at-most.js";
import type { SentMember } from "./attempt.js";

const pollMs = 5000;
const timeoutMs = 10_000;
/** Of a GPU's memory. A desktop, or a process that has only initialized CUDA, takes less. */
const minShare = 0.1;
/**
 * The least use that makes a GPU occupied: of any GPU, and of one that reports no memory of its
 * own.
 */
const minMiB = 1000;
const defaultMiB = 2000;
/** The exit codes of `nvidia-smi` if it finds no GPU, no driver, or a GPU that has fallen off the bus. */
const lossCodes = [6, 9, 15];
/** Its exit code for a driver that does not match its libraries. */
const versionMismatch = 18;
/** What it prints for a lost GPU, with various exit codes. Newer drivers just list the others. */
const lostGpus = /^Unable to determine the device handle.*/gm;

/** The GPUs of a machine that are in use outside the pool, or lack a driver. A later report has a higher number. */
export interface GpuReport {
  readonly number: number;
  readonly occupied: readonly WithheldDevice[];
}

/**
 * Finds the GPUs on which `nvidia-smi` shows processes although no member has them. Jobs would run
 * out of memory there. A failed driver takes all GPUs, and so does a GPU that is lost after the start,
 * since new processes may then fail on the others too. While `nvidia-smi` is missing, hangs or fails
 * in another way, the last report stands.
 */
export class GpuWatch {
  report: GpuReport = { number: 0, occupied: [] };
  private changed = Promise.withResolvers<GpuReport>();
  /** By index, when a member last had the GPU; Infinity while it does. */
  private readonly usedUntil = new Map<number, number>();
  /** By index, the UUID and the memory. A GPU may be listed twice, to take two members. */
  private gpus: readonly string[][] | undefined;
  /** How many GPUs the first answer listed. */
  private firstCount: number | undefined;
  private lastCheck: Promise<void> = Promise.resolve();
  private isCheckQueued = false;
  private timer: NodeJS.Timeout | undefined;

  /** @param count  how many GPUs the machine offers; 0 turns the watch off */
  constructor(private readonly count: number) {}

  /** Resolves once the first report is there. */
  async open(): Promise<void> {
    if (this.count === 0) return;
    this.timer = setInterval(() => this.check(), pollMs).unref();
    await this.check();
  }

  close(): void {
    clearInterval(this.timer);
  }

  /** Resolves to the first report with a higher number. */
  async after(number: number): Promise<GpuReport> {
    return this.report.number > number ? this.report : this.changed.promise;
  }

  /** Runs a member, and checks its GPUs before the pool can give them to the next. */
  async during({ devices }: SentMember, run: () => unknown): Promise<unknown> {
    const indexes = (this.count > 0 && devices["gpu"]) || [];
    for (const index of indexes) this.usedUntil.set(index, Infinity);
    try {
      return await run();
    } finally {
      for (const index of indexes) this.usedUntil.set(index, performance.now());
      if (indexes.length > 0) await this.check();
    }
  }

  /** Only one `nvidia-smi` runs at a time, since with a broken driver it cannot even be killed. */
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
    for (const [index, until] of this.usedUntil)
      if (until > startedAt) byGpu.delete(this.gpus[index]?.[0]);
    const occupied = this.gpus.flatMap(([uuid, totalMiB], index): WithheldDevice[] => {
      const processes = byGpu.get(uuid) ?? [];
      const usedMiB = processes.reduce((sum, [, , mib]) => sum + (Number(mib) || 0), 0);
      if (usedMiB < Math.max(minMiB, minShare * Number(totalMiB) || defaultMiB)) return [];
      const why = `it is in use outside the pool (process ${processes.map(([, pid]) => pid).join(", ")})`;
      return [{ resource: "gpu", index, cause: "occupied", why }];
    });
    this.publish(occupied);
  }

  /** A driver that was never there is no fault, since `--gpus` may offer the GPUs of another vendor. */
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

/** The GPUs that the agent numbers. `CUDA_VISIBLE_DEVICES` has indexes or prefixes of UUIDs. */
function selectVisible(all: string[][]): string[][] {
  const visible = process.env["CUDA_VISIBLE_DEVICES"]?.match(/[^,\s]+/g);
  return (
    visible?.map((name) => all[Number(name)] ?? all.find(([it]) => it?.startsWith(name)) ?? []) ??
    all
  );
}

async function query(what: string): Promise<string[][]> {
  const words = [`--query-${what}`, "--format=csv,noheader,nounits"];
  const { stdout } = await promisify(execFile)("nvidia-smi", words, { timeout: timeoutMs });
  return stdout.match(/^GPU-.*/gm)?.map((line) => line.split(/, */)) ?? [];
}
