import type { ChildProcess } from "node:child_process";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { chartOptionsOf, startGanger } from "../bed/ganger.js";
import { type Bed, schedulerArgs } from "../bed/start-bed.js";
import { freeAddress } from "../operations/chart.js";

/** A way to run ganger, which also works on a mock server. */
export interface GangerSide {
  readonly name: string;
  start(bed: Pick<Bed, "kubeconfig" | "start" | "folder">): Promise<ChildProcess>;
}

/** A scheduler in the benchmark. */
export interface Side {
  readonly name: string;
  readonly schedulerName: string;
  start(bed: Bed): Promise<ChildProcess>;
}

/** The options that add sides. */
export interface SideOptions {
  readonly observed?: true;
  readonly baseline?: string;
}

/** This build with its defaults. */
export const plain: GangerSide = { name: "ganger", start: async (bed) => startGanger(bed) };

/** It logs every binding and records, and its status page is fetched once a second. */
const observed: GangerSide = {
  name: "ganger, observed",
  async start(bed) {
    const address = await freeAddress();
    const record = `--record=${join(bed.folder, "recording")}`;
    const args = ["--log-level=debug", record, `--status-listen=${address}`];
    const child = startGanger(bed, "ganger", ...args);
    void (async () => {
      while (child.exitCode === null && child.signalCode === null) {
        // It does not listen yet, or has just been stopped.
        await fetch(`http://${address}/`)
          .then((page) => page.text())
          .catch(() => {});
        await sleep(1000);
      }
    })();
    return child;
  },
};

/** The ways to run ganger that are measured in turn. */
export function gangerSides({ observed: isObserved, baseline }: SideOptions): GangerSide[] {
  const other: GangerSide = {
    name: "ganger, baseline",
    start: async (bed) =>
      startGanger({ ...bed, program: baseline, nodeOptions: chartOptionsOf(baseline) }),
  };
  return [plain, ...(isObserved ? [observed] : []), ...(baseline ? [other] : [])];
}

/** The schedulers that are measured in turn. */
export function sidesOf(options: SideOptions): readonly Side[] {
  return [
    ...gangerSides(options).map((side) => ({ ...side, schedulerName: "ganger" })),
    {
      name: "default scheduler",
      schedulerName: "default-scheduler",
      start: (bed) => bed.startProgram("kube-scheduler", schedulerArgs),
    },
  ];
}
