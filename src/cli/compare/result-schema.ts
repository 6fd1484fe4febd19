import * as z from "zod";
import type { RunResult } from "../../report/result.js";

const figure = z.number();
const waiting = z.object({ mean: figure, p50: figure, p95: figure, max: figure });
const wait = waiting.nullable();

const metrics = z.object({
  jobs: figure,
  rejected: figure,
  unfinished: figure,
  wait,
  sizes: z.array(z.object({ name: z.string(), jobs: figure, wait })),
  queues: z.array(z.object({ queue: z.string(), jobs: figure, wait })).exactOptional(),
  calibration: z.object({ jobs: figure, recorded: waiting, simulated: waiting }).exactOptional(),
  domains: z.array(z.object({ level: z.string(), mean: figure, max: figure })).exactOptional(),
  slowdown: figure.nullable(),
  utilisation: z.object({
    makespan: figure,
    busy: figure,
    reserved: figure,
    busyWhileSubmitting: figure.nullable(),
  }),
  stranded: figure,
  fairness: z.object({
    queues: z.array(z.object({ queue: z.string(), share: figure })),
    jain: figure.nullable(),
  }),
  starved: figure,
  lost: figure,
  gangsBroken: figure,
  gangsTimedOut: figure,
});

/** The content of a result file, without its format and version. */
export const resultSchema = z.object({
  workload: z.string(),
  nodes: figure,
  resource: z.string(),
  unit: figure,
  capacity: figure,
  settings: z.string(),
  seed: z.int().min(0),
  perturbed: z.boolean().exactOptional(),
  metrics,
}) satisfies z.ZodType<RunResult>;
