import type { ProfileName } from "../../src/index.js";
import { ClusterLife } from "./cluster-life.js";

/** By how much the end may differ from the beginning. */
const tolerance = 0.1;

/** How many slices a stretch is measured in: the usual one counts. */
const slices = 25;

/**
 * Plays one long life and compares its end with another one that has only had its first tenth: the
 * memory that each has in use, and the processor time of a request, in turn, as other programs on
 * the machine change that by the minute.
 *
 * @returns whether the end costs what the beginning did
 */
export function longLife(requests: number, profile: ProfileName): boolean {
  const length = requests / 20 / slices;
  const atFirst = heapInUse();
  const old = grownUp(requests / 10, profile);
  const early = usualHeap(old, length) - atFirst;
  disturb(old, requests / 2);
  old.liveUntil(requests - 2 * slices * length);
  const late = usualHeap(old, length) - atFirst;
  const young = grownUp(requests / 10, profile);
  const times = Array.from({ length: slices }, () => [cost(young, length), cost(old, length)]);
  const [first, last] = [0, 1].map((which) => median(times.map((pair) => pair[which] ?? 0)));
  const time = compare("us of processor time a request", first ?? 0, last ?? 0);
  const heap = compare("MiB of heap", early / 2 ** 20, late / 2 ** 20);
  return time && heap;
}

/** A life that has had its first tenth. */
function grownUp(requests: number, profile: ProfileName): ClusterLife {
  const caps = { rejectedRecords: 1000 };
  const choices = { keepsRejected: true };
  const size = { machines: 100, owners: 200, services: 20 };
  const life = new ClusterLife({ ...size, profile, choices, caps });
  disturb(life, requests);
  return life;
}

/**
 * Lets a cluster live on, with reloads and restarts at even distances. After the middle of a long
 * life there are none: what is only remembered, and could be derived anew, has time to grow.
 */
function disturb(life: ClusterLife, until: number): void {
  const from = life.requests;
  for (let part = 1; part <= 20; part++) {
    life.liveUntil(from + ((until - from) * part) / 20);
    life.reload();
    if (part % 4 === 0) life.restart();
  }
}

function usualHeap(life: ClusterLife, length: number): number {
  const heaps = Array.from({ length: slices }, () => {
    life.liveUntil(life.requests + length);
    return heapInUse();
  });
  return median(heaps);
}

function heapInUse(): number {
  globalThis.gc?.();
  return process.memoryUsage().heapUsed;
}

/** Microseconds a request, with all that happens around the scheduler. */
function cost(life: ClusterLife, length: number): number {
  const before = life.requests;
  const start = process.cpuUsage();
  life.liveUntil(before + length);
  const { user, system } = process.cpuUsage(start);
  return (user + system) / (life.requests - before);
}

function median(numbers: readonly number[]): number {
  return [...numbers].sort((a, b) => a - b)[numbers.length >> 1] ?? 0;
}

function compare(what: string, early: number, late: number): boolean {
  const ratio = late / early;
  const numbers = `${early.toFixed(1)} after the first tenth, ${late.toFixed(1)} at the end`;
  console.log(`${what}: ${numbers}, ratio ${ratio.toFixed(2)}`);
  return Math.abs(ratio - 1) <= tolerance;
}
