import type { Millis } from "../core/base/time.js";
import type { Quantity } from "../core/model/resources/resources.js";
import type { PhillyCluster } from "./logs/philly.js";
import type { WorkloadRead } from "./workload-read.js";

export {
  /** @deprecated Internal to the simulator. */
  Random,
} from "./random.js";
export {
  /** @deprecated Internal to the simulator. */
  EventQueue,
} from "./run/event-queue.js";
export type { PhillyCluster };

/** @deprecated Pass `{ nodes }` to `readPhilly`, or omit the argument. */
export const phillyCluster: PhillyCluster = Object.freeze({ servers: 48, gpusPerServer: 8 });

/** @deprecated Use `WorkloadRead`. */
export type ScenarioRead = WorkloadRead;

/** @deprecated Use `Stay`, which `Witness.onStay` receives. */
export interface Work {
  readonly amount: Quantity;
  readonly from: Millis;
  readonly to: Millis;
}
