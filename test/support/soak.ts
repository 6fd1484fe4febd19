import * as fc from "fast-check";
import { ways } from "./commands.js";
import { contestedCommands, contestedWorldsOf } from "./contested-worlds.js";
import { SoakRun, type Tally } from "./soak-run.js";

/** How long a soak goes on, and how. */
export interface Soak {
  /** How many requests there are at least; where only time passes, that counts as one. */
  readonly commands: number;
  /** How many one cluster lives through at most. */
  readonly perCluster: number;
  readonly seed: number;
  /** Called now and then, with what there was so far. */
  readonly report?: (tally: Tally) => void;
}

/** Lets anything happen to one small cluster after the other; throws where one is not sound. */
export async function soak({ commands, perCluster, seed, report }: Soak): Promise<Tally> {
  const tally: Tally = new Map();
  const chosen = fc.commands(contestedCommands, { maxCommands: perCluster, size: "max" });
  for (let round = 0; (tally.get("command") ?? 0) < commands; round++) {
    for (const way of ways) {
      await fc.assert(
        fc.property(contestedWorldsOf(way), chosen, (world, all) => {
          fc.modelRun(() => ({ model: {}, real: new SoakRun(world, tally) }), all);
        }),
        { numRuns: 10, seed: seed + round },
      );
    }
    report?.(tally);
  }
  return tally;
}
