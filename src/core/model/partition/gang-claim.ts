import type { Millis } from "../../base/time.js";
import type { ApplicationID } from "../application/application.js";
import type { NodeID } from "../node/node.js";
import type { AccountName } from "../queue/account-name.js";

/** The holder of a reservation, and where it holds capacity. Source: B-21. */
export interface GangClaim {
  readonly applicationID: ApplicationID;
  readonly madeAt: Millis;
  /** The quotas and limits in which it holds headroom. */
  readonly accounts: readonly AccountName[];
  /** Where it holds the next application slot. */
  readonly places: readonly AccountName[];
  readonly nodes: readonly NodeID[];
}
