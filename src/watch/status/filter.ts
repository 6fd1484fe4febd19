import type { Partition } from "../../core/model/partition/partition.js";
import type { HostDetails, ListedJob } from "./host-details.js";

/** What the parameters `queue` and `job` select, in any letter case. */
export class Filter {
  /** A queue, with its descendants. */
  readonly queue: string;
  /** Part of a job's name, id or user, or of a node's name; or a queue. */
  readonly text: string;
  /** Whether the text is the whole name of a node. `gpu1` then does not select `gpu10`. */
  private readonly namesNode: boolean;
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
    this.namesNode = partition.nodes.has(text);
  }

  get isEmpty(): boolean {
    return this.queue === "" && this.text === "";
  }

  hasQueue(path: string): boolean {
    return this.queue === "" || isWithin(path, this.queue);
  }

  hasNode(id: string): boolean {
    return this.namesNode ? id.toLowerCase() === this.text : this.isIn(id);
  }

  /** @param nodeIDs  the nodes on which the job runs */
  hasJob({ applicationID: id, queueName, user }: ListedJob, nodeIDs?: readonly string[]): boolean {
    if (!this.hasQueue(queueName)) return false;
    if (this.text === "" || this.isIn(id) || this.isIn(user)) return true;
    if (this.namesQueue.getOrInsertComputed(queueName, (path) => isWithin(path, this.text)))
      return true;
    return nodeIDs?.some((node) => this.hasNode(node)) || this.isIn(this.host.jobNameOf?.(id));
  }

  private isIn(name = ""): boolean {
    return name.toLowerCase().includes(this.text);
  }
}

/** Whether a path leads through a queue, given as `root.lab.vision`, `lab.vision` or `vision`. */
function isWithin(path: string, queue: string): boolean {
  return `.${path.toLowerCase()}.`.includes(`.${queue}.`);
}
