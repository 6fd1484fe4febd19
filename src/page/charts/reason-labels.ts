import type { Obstacle } from "../../core/model/obstacle.js";

/** The legend label of each pending reason. */
export const reasonLabels: Readonly<Record<Obstacle["kind"], string>> = {
  stopped: "queue stopped",
  "no-capacity": "no cluster capacity",
  "application-ending": "job ending",
  "applications-full": "application limit reached",
  "another-starts": "another job is starting",
  "another-gang-builds": "another gang is partly placed",
  "earlier-gang": "behind an earlier gang",
  "gang-incomplete": "gang incomplete",
  "start-gate": "no headroom for the whole gang",
  "placeholders-first": "waiting for placeholders",
  confirmation: "awaiting placeholder replacement",
  paused: "backoff",
  "account-full": "quota or cluster full",
  "no-node": "no node fits",
  "kept-for-gang": "capacity reserved for a gang",
  "room-kept": "waiting for a reserved node",
  "kept-for-others": "nodes reserved for other asks",
  "unknown-node": "required node missing",
  "gang-does-not-pack": "the gang does not fit as a whole",
  "search-exhausted": "placement search cut short",
  "no-domain": "no topology domain fits",
  "unknown-level": "topology level missing",
  refused: "placement constraints",
  never: "can never fit",
};
