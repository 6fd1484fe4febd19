import type { Millis } from "../../core/base/time.js";
import type { Resources, ResourceType } from "../../core/model/resources/resources.js";
import type { RowTally } from "../row-account.js";
import type { Job } from "../workload.js";

/** One job as a log records it. Jobs share equal names and sizes, to save memory. */
export interface LoggedJob {
  readonly line: number;
  /**
   * The id in the log. Null if it has none: the job is then named by its position in submission
   * order.
   */
  readonly id: string | number | null;
  /** The submission time. All jobs of a log count from the same origin. */
  readonly submitAt: Millis;
  readonly runsForMs: Millis;
  readonly runTimeLimitMs: Millis | undefined;
  readonly recordedWaitMs: Millis | undefined;
  /** Whether the log ends before the job does. */
  readonly isRunning?: boolean;
  /** Whether the job started before the log does. */
  readonly isOlder?: boolean;
  /** A path below root, such as `research.vision`. It need not be a valid queue name. */
  readonly queue: string;
  /** The Slurm partitions that it may use, separated by commas. Default: its queue. */
  readonly partition?: string | undefined;
  readonly user: string;
  readonly userGroups: readonly string[];
  readonly priority: number;
  /** The number of members, each of which requests `size`. Null: `size` is the total of the job. */
  readonly members: number | null;
  /**
   * The number of nodes on which the job ran. The total is split evenly over this many members.
   * With 0, for an empty cell or a sacct export without that number, it is split over as few as
   * possible. It is undefined for any other log without that column, and a job that is larger than
   * a node then takes whole nodes.
   */
  readonly nodeCount?: number | undefined;
  readonly size: Resources;
  readonly gpuModel?: string | undefined;
  /** What rounding fractional requests up has added to `size`. */
  readonly roundedUpBy?: ReadonlyMap<ResourceType, number> | undefined;
  readonly options?: Pick<Job, "sortKey" | "topology" | "disruption"> | undefined;
  readonly after: LoggedPrecedence | null;
}

/** The job that had to end before another was submitted. */
export interface LoggedPrecedence {
  readonly id: number;
  /** From its end to the submission; null if unknown. */
  readonly thinkMs: Millis | null;
}

/** The jobs of a log, independent of its format. */
export interface JobLog {
  /** Follows the number of jobs in the workload's name, such as `jobs of RICC`. */
  readonly title: string;
  readonly jobs: readonly LoggedJob[];
  /** The calendar time from which `submitAt` counts, if the log has dates. */
  readonly originAt: Millis | undefined;
  readonly tally: RowTally;
  readonly warnings: readonly string[];
  /** The spelling in the log of the queues and users that lose characters as scheduler names. */
  readonly spellings?: Readonly<Record<"queues" | "users", ReadonlyMap<string, string>>>;
  /** `PriorityTier` by Slurm partition. */
  readonly partitionTiers?: ReadonlyMap<string, number> | undefined;
  /**
   * How to get GPU requests into a log of this format. It is shown only if the nodes have GPUs and
   * no job requests one.
   */
  readonly gpuAdvice?: string;
}

/** The user of a job for which the log names none. */
export const unknownUser = "somebody";

/** The users that tables, manifests and pod lists give to jobs without one. */
export const defaultUsers: ReadonlySet<string> = new Set([unknownUser, "nobody", "openb"]);

/** The shortest simulated run time. Logs round to seconds, so 0 means less than this. */
export const minRunTimeMs = 500;

/** A log with more jobs is rejected. */
export const maxJobs = 2_000_000;

/** The error message for a log with more than `maxJobs` jobs. */
export const tooManyJobs = `has more than ${maxJobs} jobs; simulate a shorter period`;

/**
 * Returns a user or group name that matches YuniKorn's pattern, which the scheduler requires of
 * groups and of users in limits. A forbidden character becomes `_` and its code point. A name that
 * begins with neither a letter nor `_` gets a prefix: `1000` becomes `user-1000`.
 */
export function nameOf(kind: "user" | "group", text: string): string {
  const forbidden = kind === "user" ? /[^a-zA-Z0-9:#/_.@-]/gu : /[^a-zA-Z0-9:_.-]/gu;
  const name = text.normalize().replaceAll(forbidden, escapeCharacter);
  return /^[_a-zA-Z]/.test(name) ? name : `${kind}-${name}`;
}

/** Spells a character as `_` and its code point in hexadecimal. */
export function escapeCharacter(character: string): string {
  return `_${character.codePointAt(0)?.toString(16)}`;
}

/** Hands out unique names: a repeated one gets a number, such as `77#2`. */
export class UniqueNames {
  private readonly uses = new Map<string, number>();

  constructor(private readonly separator: string) {}

  take(name: string): string {
    let count = this.uses.get(name);
    if (count === undefined) {
      this.uses.set(name, 1);
      return name;
    }
    let unique = name;
    while (this.uses.has(unique)) {
      count += 1;
      unique = `${name}${this.separator}${count}`;
    }
    this.uses.set(unique, 1).set(name, count);
    return unique;
  }
}

/** Converts Windows and old Mac line ends, and drops a byte order mark. */
export function normalizeLines(text: string): string {
  const bare = text.startsWith("\ufeff") ? text.slice(1) : text;
  return bare.includes("\r") ? bare.replaceAll(/\r\n?/g, "\n") : bare;
}
