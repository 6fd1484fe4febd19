import type { SimulationSettings } from "./settings.js";
import type { Workload } from "./workload.js";

/** The result of a reader: a workload, or the first error in one line. */
export type WorkloadRead =
  | {
      /** The input could be read. */
      readonly ok: true;
      /** The queues, nodes and jobs that were read. */
      readonly workload: Workload;
      /** The settings that the input states or implies. The rest keep their defaults. */
      readonly settings: Partial<SimulationSettings>;
      /** Skipped rows, implausible units and the like, one line each. Show them to the user. */
      readonly warnings?: readonly string[];
      /** Draws a scenario's distributions with another seed. Copies of this object lack it. */
      readonly withSeed?: (seed: number) => WorkloadRead;
    }
  | {
      /** The input cannot be simulated. */
      readonly ok: false;
      /** The first error, for people. */
      readonly message: string;
    };
