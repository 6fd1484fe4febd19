import type { ChildProcess } from "node:child_process";
import { startGanger } from "../bed/ganger.js";
import { type Bed, schedulerArgs } from "../bed/start-bed.js";

/** A scheduler in the benchmark. */
export interface Side {
  readonly name: string;
  readonly schedulerName: string;
  start(bed: Bed): Promise<ChildProcess>;
}

/** The schedulers that are measured in turn. */
export const sides: readonly Side[] = [
  {
    name: "ganger",
    schedulerName: "ganger",
    start: async (bed) => startGanger(bed),
  },
  {
    name: "default scheduler",
    schedulerName: "default-scheduler",
    start: (bed) => bed.startProgram("kube-scheduler", schedulerArgs),
  },
];
