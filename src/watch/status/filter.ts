import type { Partition } from "../../core/model/partition/partition.js";
import type { HostDetails, ListedJob } from "./host-details.js";

/** What the parameters `queue` and `job` select, in any letter case. */
export class Filter {
  /** A queue, with its descendants. */
  readonly queue: string;
  /** Part of a job's name, id or user, or of a node's name; or a queue. */
  readonly text: string;
  /** What is searched for. The whole name of a node is between tabs, so `gpu1` misses `gpu10`. */
  private readonly pattern: string;
  /** Whether the text selects a queue, by path. */
  private readonly namesQueue = new Map<string, boolean>();

  constructor(
    query: URLSearchParams,
    partition: Partition,
    private readonly host: HostDetails,
  ) {
    const text = query.get("job")?.trim() ?? "";
    this.queue = query.get("queue")?.trim().toLowerCase() ?? "";
    this.text = text.toLowerCase();
    this.pattern = partition.nodes.has(text) ? `\t${this.text}\t` : this.text;
  }

  get isEmpty(): boolean {
    return this.queue === "" && this.text === "";
  }

  hasQueue(path: string): boolean {
    return this.queue === "" || isWithin(path, this.queue);
  }

  hasNode(id: string): boolean {
    return `\t${id.toLowerCase()}\t`.includes(this.pattern);
  }

  /** @param text  its `searchTextOf`, if that is known */
  hasJob(job: ListedJob, text?: string): boolean {
    const { queueName } = job;
    if (!this.hasQueue(queueName)) return false;
    if (this.text === "" || (text ?? searchTextOf(job, this.host)).includes(this.pattern))
      return true;
    return this.namesQueue.getOrInsertComputed(queueName, (path) => isWithin(path, this.text));
  }
}

/** The text in which the filter looks for a job: its id, user, name and nodes, between tabs. */
export function searchTextOf(
  { applicationID: id, user = "" }: ListedJob,
  { jobNameOf }: HostDetails,
  nodeIDs: readonly string[] = [],
): string {
  return ["", id, user, jobNameOf?.(id), ...nodeIDs, ""].join("\t").toLowerCase();
}

/** Whether a path leads through a queue, given as `root.lab.vision`, `lab.vision` or `vision`. */
function isWithin(path: string, queue: string): boolean {
  return `.${path.toLowerCase()}.`.includes(`.${queue}.`);
}
