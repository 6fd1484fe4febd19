import type { Millis } from "../../base/time.js";
import type { ApplicationID } from "../application/application.js";
import type { NodeID } from "../node/node.js";
import type { AccountName } from "../queue/account-name.js";

/** The holder of a reservation, and where it holds capacity. */
export interface GangClaim {
  /** The waiting application for which the capacity is reserved. */
  readonly applicationID: ApplicationID;
  /** When the reservation was made, in ms. */
  readonly madeAt: Millis;
  /** The quotas and limits in which it holds headroom. */
  readonly accounts: readonly AccountName[];
  /** The quota scopes in which it holds the next application slot. These are not held places. */
  readonly places: readonly AccountName[];
  /** The nodes on which it holds capacity. */
  readonly nodes: readonly NodeID[];
}
