import { type dice, range } from "../../batch/support/cluster.js";
import type { JobSpec, NodeSpec, Replay } from "../scenario.js";

export type Dice = ReturnType<typeof dice>;

/** Nodes of 8 GPUs. */
export const equalNodes = (count: number): NodeSpec[] =>
  range(count).map((i) => ({ id: `n${i}`, size: { gpu: 8 }, rack: "r0" }));

/** A single task, or a gang of `count` members. */
export function jobOf(
  id: string,
  queue: string,
  { count = 1, gpu = 8, ...fields }: Partial<JobSpec> & { count?: number; gpu?: number },
): JobSpec {
  const groups = [{ count, size: { gpu } }];
  return { id, queue, at: 0, groups, ...(count > 1 && { gang: {} }), ...fields };
}

export function drawReplay({ int, pick }: Dice): Replay {
  const kind = pick("queries", "restores", "recovery", "maxSteps", "idleCalls", "forcedTriggers");
  return { kind, every: kind === "maxSteps" ? 1 : int(2, 6) };
}
