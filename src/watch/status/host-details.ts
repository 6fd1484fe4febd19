import type { Millis } from "../../core/base/time.js";
import type { MemberName } from "../../core/model/application/claim.js";
import type { Resources } from "../../core/model/resources/resources.js";
import type { StartForecast } from "../../query/forecast/start-forecast.js";

/** The details of a host's jobs and nodes that the scheduler's state lacks. */
export interface HostDetails {
  /** The name to show for an ask or allocation, such as that of its pod. Default: its key. */
  readonly nameOf?: (member: MemberName) => string | undefined;
  /** The name to show for an application, by which the filter finds it too. Default: its id. */
  readonly jobNameOf?: (applicationID: string) => string | undefined;
  /** Jobs that the host holds back, each with its explanation. They are listed last. */
  readonly listUnsubmitted?: () => readonly WaitingJob[];
  /** The nodes that take no work or have an unusable device, to be listed first. Default: none. */
  readonly listNodeProblems?: () => readonly NodeProblem[];
  /** @internal The id of the array of which a job is a run. The run's id is `ARRAY_INDEX`. */
  readonly arrayOf?: (applicationID: string) => string | undefined;
  /** @internal The jobs that have failed, the latest first. */
  readonly listFailed?: () => readonly ListedJob[];
  /** @internal The details of one job. They are costly, so the page asks only for its rows. */
  readonly describeJob?: (applicationID: string) => JobDetails | undefined;
  /** @internal Why a job waits, has failed, is stopping or is unreachable; otherwise undefined. */
  readonly findProblem?: (applicationID: string) => string | undefined;
  /** @internal What would help a waiting job, if the host knows better than the scheduler. */
  readonly findAdvice?: (applicationID: string) => string | undefined;
}

/** Why a node, or a device of it, takes no work. */
export interface NodeProblem {
  /** The id of the node, which need not be registered. */
  readonly nodeID: string;
  /** Its state in a word, such as `unreachable`. Default: `open`, or `drained` if it is. */
  readonly state?: string;
  /** The reasons why the node or its devices are withheld, as text for people. */
  readonly reasons: readonly string[];
}

/** An application that has pending work. */
export interface WaitingJob {
  /** The id of the application or job. */
  readonly applicationID: string;
  /** The full path of its queue; empty if it has none yet. */
  readonly queueName: string;
  /** The user that submitted it. */
  readonly user?: string;
  /** When it was submitted, in milliseconds since the epoch. */
  readonly submittedAt?: Millis;
  /** The sum of the resources that it waits for. */
  readonly pendingResource?: Resources;
  /** When it is likely to start. Absent if the host holds it back. */
  readonly forecast?: StartForecast;
  /** Why it waits, in sentences. If this is absent, the status page asks the scheduler. */
  readonly explanation?: string;
}

/** The fields of a job by which the lists of the page are filtered. */
export type ListedJob = Pick<WaitingJob, "applicationID" | "queueName" | "user">;

/** The host's details of one job, which take precedence over the scheduler's state. */
export interface JobDetails {
  readonly submittedAt: Millis;
  /** The resources of all the job's members together. */
  readonly resources: Resources;
  readonly runTimeLimitMs: Millis | undefined;
  /** When the job's first member was placed; undefined if none has been. */
  readonly startedAt: Millis | undefined;
  readonly endedAt: Millis | null;
}
