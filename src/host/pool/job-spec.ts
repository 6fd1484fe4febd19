import type { Millis } from "../../core/base/time.js";
import type { TopologyRequest } from "../../core/model/application/gang.js";
import type { Resources } from "../../core/model/resources/resources.js";
import type { OptionNames, Warnings } from "../../protocol/warnings.js";
import { type Amounts, decodeAmounts } from "./amounts.js";
import { checkOption, decodeDuration, isRecord, isStringArray } from "./option-checks.js";

/** A job to submit: equal members that start as a gang or independently. */
export interface JobOptions<Data> {
  /** Letters, digits, `-`, `_` and `.`. A known id returns the existing job. Default: generated. */
  readonly id?: string;
  /** The path of a leaf queue. Default: the only leaf, otherwise the placement rules decide. */
  readonly queue?: string;
  /** For ACLs and user limits. Default `"somebody"`, without groups. */
  readonly user?: string;
  readonly groups?: readonly string[];
  /** Default 1. */
  readonly members?: number;
  /** The resources of each member. */
  readonly each: Amounts;
  /** Whether all members start together or not at all. Default true. */
  readonly gang?: boolean;
  /** Keeps a gang within a rack, block or other domain. Levels are keys of machine labels. */
  readonly topology?: TopologyRequest;
  /** How many failures are retried, over all members. Default 0. */
  readonly retries?: number;
  /**
   * The backoff before the second retry; the first has none. It doubles with each further failure,
   * up to 5 minutes. Default `"1s"`.
   */
  readonly retryDelay?: string | Millis;
  /** What restarts when a member fails, is preempted or is lost. Default for gangs: `"all"`. */
  readonly restart?: "all" | "member";
  /** The job fails this long after its submission: `"2h"` or milliseconds. Default: never. */
  readonly deadline?: string | Millis;
  /**
   * The job fails if one attempt of a member runs for longer. A short limit lets the job backfill
   * ahead of a waiting gang. Default: none.
   */
  readonly runTimeLimit?: string | Millis;
  /** Higher is scheduled first. Default 0. */
  readonly priority?: number;
  /** Whether the job can be preempted; it then restarts without using a retry. Default true. */
  readonly evictable?: boolean;
  /** Passed to each member. Stored as JSON. */
  readonly data?: Data;
}

/** The validated, immutable description of a job. Persisted as JSON. */
export interface JobSpec {
  readonly id: string;
  /** Increases from job to job, even if an id is reused. */
  readonly number: number;
  readonly queue: string;
  readonly user: string;
  readonly groups: readonly string[];
  readonly members: number;
  readonly each: Resources;
  readonly gang: boolean;
  readonly topology?: TopologyRequest | undefined;
  readonly retries: number;
  readonly retryDelayMs?: Millis | undefined;
  readonly restart: "all" | "member";
  readonly submittedAt: Millis;
  /** The job's position in its queue. Absent in stores from before the `batch` profile. */
  readonly sortKey?: number | undefined;
  readonly deadlineAt: Millis | null;
  readonly runTimeLimitMs?: Millis | undefined;
  readonly priority: number;
  readonly evictable: boolean;
  /** JSON text, so that each attempt gets its own copy. */
  readonly data: string | null;
}

/** The fields that the pool assigns. */
type Assigned = Pick<JobSpec, "id" | "number" | "queue" | "submittedAt" | "sortKey">;

const jobOptionNames: OptionNames<JobOptions<unknown>> = {
  id: true,
  queue: true,
  user: true,
  groups: true,
  members: true,
  each: true,
  gang: true,
  topology: true,
  retries: true,
  retryDelay: true,
  restart: true,
  deadline: true,
  runTimeLimit: true,
  priority: true,
  evictable: true,
  data: true,
};

const noGroups: readonly string[] = [];
const validID = /^[\w.-]{1,200}$/;

/** Validates the options and fills in the defaults. Throws a RangeError that names the option. */
export function decodeJobSpec(
  { id, number, queue, submittedAt, sortKey }: Assigned,
  options: JobOptions<unknown>,
  warnings: Warnings,
): JobSpec {
  warnings.checkOptions("submit", options, jobOptionNames);
  const { members = 1, topology, gang = members > 1 || topology !== undefined } = options;
  const { restart = gang ? "all" : "member", retries = 0, priority = 0 } = options;
  const { user = "somebody", groups = noGroups, evictable = true } = options;
  const { deadline, retryDelay, runTimeLimit } = options;
  const isID = typeof id === "string" && validID.test(id);
  checkOption(isID, "id", '1 to 200 letters, digits, "-", "_" or "."', id);
  checkCount("members", members, 1);
  checkCount("retries", retries, 0);
  checkOption(Number.isInteger(priority), "priority", "an integer", priority);
  checkOption(typeof queue === "string", "queue", "a string", queue);
  checkOption(typeof user === "string", "user", "a string", user);
  checkOption(isStringArray(groups), "groups", "an array of strings", groups);
  checkOption(typeof gang === "boolean", "gang", "true or false", gang);
  checkOption(gang || topology === undefined, "gang", "true for a job with a topology", gang);
  checkOption(typeof evictable === "boolean", "evictable", "true or false", evictable);
  checkOption(restart === "all" || restart === "member", "restart", '"all" or "member"', restart);
  const each = decodeAmounts(options.each, "each");
  const needsResources = Object.values(each).some((amount) => amount > 0);
  checkOption(needsResources, "each", "above 0 in at least one resource", options.each);
  return {
    id,
    number,
    queue,
    user,
    groups,
    members,
    each,
    gang,
    topology: topology === undefined ? undefined : decodeTopology(topology, warnings),
    retries,
    retryDelayMs:
      retryDelay === undefined ? undefined : decodeDuration("retryDelay", retryDelay, 0),
    restart,
    submittedAt,
    sortKey,
    deadlineAt: deadline === undefined ? null : submittedAt + decodeDuration("deadline", deadline),
    runTimeLimitMs:
      runTimeLimit === undefined ? undefined : decodeDuration("runTimeLimit", runTimeLimit),
    priority,
    evictable,
    data: JSON.stringify(options.data) ?? null,
  };
}

function checkCount(name: string, value: number, min: number): void {
  const isValid = Number.isInteger(value) && value >= min && value <= 1_000_000;
  checkOption(isValid, name, `an integer from ${min} to 1000000`, value);
}

/** Checks the types and makes a copy. The scheduler checks that the levels and sizes agree. */
function decodeTopology(topology: TopologyRequest, warnings: Warnings): TopologyRequest {
  checkOption(isRecord(topology), "topology", 'an object such as { required: "rack" }', topology);
  warnings.checkOptions("topology", topology, { required: true, preferred: true, segment: true });
  const { required, preferred, segment } = topology;
  const level = (name: string, key: unknown): string => {
    checkOption(typeof key === "string" && key !== "", `topology.${name}`, "a label key", key);
    return key;
  };
  if (segment !== undefined) {
    checkOption(isRecord(segment), "topology.segment", "{ size, required }", segment);
    warnings.checkOptions("topology.segment", segment, { size: true, required: true });
    checkCount("topology.segment.size", segment.size, 1);
  }
  return {
    ...(required !== undefined && { required: level("required", required) }),
    ...(preferred !== undefined && { preferred: level("preferred", preferred) }),
    ...(segment && {
      segment: { size: segment.size, required: level("segment.required", segment.required) },
    }),
  };
}
