import { type Resources, resourcesOf } from "../../core/model/resources/resources.js";
import { RowTally } from "../row-account.js";
import { type LoggedJob, type LoggedPrecedence, nameOf, once, unknownUser } from "./job-log.js";

const second = 1000;
const kibibyte = 1024;
const noGroups: readonly string[] = Object.freeze([]);

/** The zero-based positions of the fields that are read. */
const positions = Object.freeze({
  job: 0,
  submitted: 1,
  waited: 2,
  ran: 3,
  allocated: 4,
  cpuTime: 5,
  requested: 7,
  limit: 8,
  requestedMemory: 9,
  status: 10,
  user: 11,
  group: 12,
  queue: 14,
  partition: 15,
  precedingJob: 16,
  thinkTime: 17,
});

/** Collects the jobs of an SWF log line by line. In any field, -1 means unknown. */
export class SwfJobs {
  readonly list: LoggedJob[] = [];
  readonly tally = new RowTally();
  private readonly sizes = new Map<string, Resources>();
  private readonly users = new Map<number, string>();
  private readonly groups = new Map<number, readonly string[]>();
  private readonly queues = new Map<string, string>();

  /** @param hasMemory  whether the nodes have memory; otherwise requests for it are ignored */
  constructor(private readonly hasMemory: boolean) {}

  /** Adds the job of a line, or counts the line as skipped. */
  add(line: number, values: Float64Array): void {
    const read = (field: keyof typeof positions) => values[positions[field]] ?? -1;
    const status = read("status");
    // One run of a checkpointed job. Another line sums up all of its runs.
    if (status >= 2 && status <= 4) {
      this.tally.skip("partial-run", line);
      return;
    }
    const requested = read("requested");
    const processors = requested > 0 ? requested : read("allocated");
    const ran = read("ran") < 0 ? read("cpuTime") : read("ran");
    if (processors <= 0 || ran < 0) {
      this.tally.skip(ran < 0 ? "no-run-time" : "no-resources", line);
      return;
    }
    // Cancelled while it was pending.
    if (status === 5 && ran === 0) {
      this.tally.skip("never-started", line);
      return;
    }
    const user = read("user");
    const group = read("group");
    const after = precedenceOf(read("precedingJob"), read("thinkTime"));
    // With a think time, the end of the preceding job replaces the submission time.
    const isOlder = read("submitted") < 0 && (after?.thinkMs ?? null) === null;
    const waited = isOlder ? -1 : read("waited");
    this.list.push({
      line,
      id: read("job"),
      submitAt: Math.max(0, Math.round(read("submitted") * second)),
      runsForMs: Math.round(ran * second),
      runTimeLimitMs: read("limit") > 0 ? Math.ceil(read("limit") * second) : undefined,
      recordedWaitMs: waited >= 0 ? Math.round(waited * second) : undefined,
      isOlder,
      queue: this.queueOf(read("queue"), read("partition")),
      user: user < 0 ? unknownUser : once(this.users, user, () => nameOf("user", String(user))),
      userGroups:
        group < 0 ? noGroups : once(this.groups, group, () => [nameOf("group", String(group))]),
      priority: 0,
      members: null,
      size: this.sizeOf(processors, read("requestedMemory")),
      after,
    });
  }

  private queueOf(queue: number, partition: number): string {
    const name = queue >= 0 ? `queue-${queue}` : `partition-${partition}`;
    return once(this.queues, name, () => (queue < 0 && partition < 0 ? "batch" : name));
  }

  /** @param memory  of each processor, in KB */
  private sizeOf(processors: number, memory: number): Resources {
    const bytes = this.hasMemory && memory > 0 ? Math.ceil(processors * memory * kibibyte) : 0;
    return once(this.sizes, `${processors} ${bytes}`, () =>
      resourcesOf([
        ["vcore", Math.ceil(processors * 1000)],
        ["memory", bytes],
      ]),
    );
  }
}

function precedenceOf(id: number, thinkS: number): LoggedPrecedence | null {
  if (id < 0) return null;
  return { id, thinkMs: thinkS < 0 ? null : Math.round(thinkS * second) };
}
