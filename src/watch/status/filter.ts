import { isBelow } from "../../core/model/queue/tree.js";
import type { HostDetails, ListedJob } from "./host-details.js";

/** Selects jobs, nodes and queues by the parameters `queue` and `job`, in any letter case. */
export class Filter {
  /** The full path of a queue, which selects its descendants too; or empty. */
  private readonly queue: string;
  /** Part of a job's name, id or user, or of a node's name; or a queue. */
  readonly text: string;
  /** The text to search for. A node's whole name is between tabs, so `gpu1` misses `gpu10`. */
  private readonly pattern: string;
  /** Whether the text selects a queue, by path. */
  private readonly namesQueue = new Map<string, boolean>();

  /**
   * Whether the text matches whole names in a path, as `lab` and `lab.dev` do in `root.lab.dev`.
   */
  private readonly isInPath = (path: string): boolean =>
    `.${path.toLowerCase()}.`.includes(`.${this.text}.`);

  constructor(
    query: URLSearchParams,
    nodeIDs: Iterable<string>,
    private readonly host: HostDetails,
  ) {
    const read = (name: string): string => query.get(name)?.trim().toLowerCase() ?? "";
    const [queue, text] = [read("queue"), read("job")];
    this.queue = queue === "" || isBelow(queue, "root") ? queue : `root.${queue}`;
    this.text = text;
    const isNode = text !== "" && [...nodeIDs].some((id) => id.toLowerCase() === text);
    this.pattern = isNode ? `\t${text}\t` : text;
  }

  get isEmpty(): boolean {
    return this.queue === "" && this.text === "";
  }

  hasQueue(path: string): boolean {
    return this.queue === "" || isBelow(path.toLowerCase(), this.queue);
  }

  hasNode(id: string): boolean {
    return `\t${id.toLowerCase()}\t`.includes(this.pattern);
  }

  /** @param text  the job's `searchTextOf`, if the caller has cached it */
  hasJob(job: ListedJob, text?: string): boolean {
    const { queueName } = job;
    if (!this.hasQueue(queueName)) return false;
    if (this.text === "" || (text ?? searchTextOf(job, this.host)).includes(this.pattern))
      return true;
    return this.namesQueue.getOrInsertComputed(queueName, this.isInPath);
  }
}

/** The text in which the filter looks for a job: its id, user, name and nodes, between tabs. */
export function searchTextOf(
  { applicationID: id, user = "" }: ListedJob,
  host: HostDetails,
  nodeIDs: readonly string[] = [],
): string {
  return ["", id, user, runNameOf(id, host), ...nodeIDs, ""].join("\t").toLowerCase();
}

/** The name of a job, or `name[3]` for a run of an array. */
export function runNameOf(id: string, { jobNameOf, arrayOf }: HostDetails): string | undefined {
  const [name, array] = [jobNameOf?.(id), arrayOf?.(id)];
  return name && array ? `${name}[${id.slice(array.length + 1)}]` : name;
}
