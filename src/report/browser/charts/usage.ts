import type { Columns } from "../../page/page-data.js";
import { Steps } from "./steps.js";

/** Allocated resources over time. */
export interface Usage {
  readonly running: Steps;
  /** Held by placeholders, and by members waiting for the rest of their gang. */
  readonly idle: Steps;
}

/** The exact usage of one queue, or of the whole cluster, from the recorded allocations. */
export function usageOf(columns: Columns, queue?: number): Usage {
  const { barFrom, barIdle, barLasts, barAmount, barJob, jobQueue } = columns;
  const [running, idle] = [new Map<number, number>(), new Map<number, number>()];
  for (let bar = 0; bar < barFrom.length; bar++) {
    if (queue !== undefined && jobQueue[barJob[bar] ?? 0] !== queue) continue;
    const from = barFrom[bar] ?? 0;
    const startedAt = from + (barIdle[bar] ?? 0);
    addInterval(idle, from, startedAt, barAmount[bar] ?? 0);
    addInterval(running, startedAt, from + (barLasts[bar] ?? 0), barAmount[bar] ?? 0);
  }
  return { running: Steps.fromChanges(running), idle: Steps.fromChanges(idle) };
}

function addInterval(changes: Map<number, number>, from: number, to: number, amount: number): void {
  if (from === to) return;
  changes.set(from, (changes.get(from) ?? 0) + amount);
  changes.set(to, (changes.get(to) ?? 0) - amount);
}

/** The end of the initial view. It leaves out a long tail in which under 10 % of the work runs. */
export function busyUntil({ running }: Usage, end: number): number {
  const maximum = 0.9 * running.areaUntil(end);
  // Only the first two thirds of the run are searched, so a shorter tail stays in view.
  const times = Array.from({ length: 200 }, (_, i) => (end * i) / 300);
  return Math.min(end, 1.05 * (times.find((time) => running.areaUntil(time) > maximum) ?? end));
}
