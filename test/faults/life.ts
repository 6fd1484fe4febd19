// What the three hosts of the single-fault test have in common.

export const [second, minute, hour] = [1000, 60_000, 3_600_000];

/** Each member fills a node of 8 GPUs. */
export const members = 3;
/** The job is done when its members have run together for this long. It resumes from checkpoints. */
export const workMs = 20 * minute;
/** A coupled member exits if a peer has not joined for this long. */
export const peerTimeoutMs = 10 * minute;
/** The jobs of another team, which fill the other nodes and wait for more. */
export const backlog = { jobs: 8, runMs: 2 * hour, nodes: 2 };
/**
 * The gang "next" of a third team, which waits for nodes of its own. It has collected all but one,
 * on which the job "due" runs until its limit. All jobs then have limits, so that time is firm.
 */
export const bystander = { members: 3, dueMs: 18 * minute };
/** By then even a gang that waits for the whole backlog has finished. */
export const horizonMs = 12 * hour;

/** "eight" is the Job of the Kubernetes guide with eight members. */
export type Gang =
  "declared" | "elastic" | "placeholders" | "spare placeholder" | "driver" | "eight";

export interface Setup {
  gang: Gang;
  /** Whether members exit when a peer is lost, or has not joined in time. */
  isCoupled: boolean;
  profile: "batch" | "modern" | "classic";
  hasBystander?: boolean;
}

export const clusterSize = ({ gang, hasBystander }: Setup) =>
  nodesFor(gang) + backlog.nodes + (hasBystander ? bystander.members : 0);

export const teamOf = (job: string) => ({ train: "a", next: "c" })[job] ?? "b";

/** How long a job other than "train" runs. */
export const runTimeOf = (job: string) => (job === "due" ? bystander.dueMs : backlog.runMs);

export function limitOf(job: string, { hasBystander }: Setup): number | undefined {
  if (!hasBystander) return undefined;
  return job === "train" ? horizonMs : runTimeOf(job) + 10 * second;
}

/** The other jobs that are submitted before "train", and after it. */
export function listOthers({ hasBystander }: Setup): { before: string[]; after: string[] } {
  const after = Array.from({ length: backlog.jobs }, (_, i) => `other${i}`);
  const before = after.splice(0, backlog.nodes);
  return hasBystander
    ? { before: [...before, "due"], after: ["next", ...after] }
    : { before, after };
}

export const membersOf = (other: string) => (other === "next" ? bystander.members : 1);

export const nodesFor = (gang: Gang) =>
  gang === "eight" ? 8 : members + Number(gang === "spare placeholder");

/** How many members the job needs to do its work. */
export const quorumOf = (gang: Gang) => members - Number(gang === "elastic");

/** A gang that has just been submitted to a full cluster. Times count from the submission. */
export interface Life {
  /** When the host has done something for the gang. */
  readonly steps: Set<number>;
  /** How long the image of each member is pulled. */
  readonly pullMs?: number;
  /** By fault, one function for each member, node or request that the fault can strike now. */
  listFaults(): Record<string, (() => unknown)[]>;
  wait(ms: number): unknown;
  /** Ends a job of the backlog that was running before the gang. */
  freeNode(): unknown;
  readonly hasFinished: boolean;
  /** Whether the scheduler has evicted one of the gang's members. */
  readonly wasEvicted: boolean;
  /** By the host's own count of what runs. */
  readonly wasOverfilled: boolean;
  readonly state;
}

export type Host = <Result>(setup: Setup, run: (life: Life) => Promise<Result>) => Promise<Result>;

/** The processes of the gang. */
export class Processes {
  private readonly exits = new Map<string, (hasSucceeded: boolean) => void>();
  private leftMs = workMs;
  private work?: { since: number };
  isDone = false;

  constructor(
    private readonly setup: Setup,
    private readonly time: { now: number; later(ms: number, act: () => void): void },
  ) {}

  get keys(): string[] {
    return [...this.exits.keys()];
  }

  private get hasQuorum(): boolean {
    return this.exits.size >= quorumOf(this.setup.gang);
  }

  start(key: string, exit: (hasSucceeded: boolean) => void): void {
    if (this.isDone) return this.time.later(second, () => exit(true));
    this.exits.set(key, exit);
    if (this.setup.isCoupled) this.time.later(peerTimeoutMs, () => this.work || this.end(key));
    if (this.work || !this.hasQuorum) return;
    const work = { since: this.time.now };
    this.work = work;
    this.time.later(this.leftMs, () => {
      if (this.work !== work) return;
      this.isDone = true;
      for (const [i, each] of this.keys.entries())
        this.time.later(i * second, () => this.end(each, true));
    });
  }

  end(key: string, hasSucceeded = false): void {
    const exit = this.exits.get(key);
    this.vanish(key);
    exit?.(hasSucceeded);
  }

  /** Ends a process without a report, as the death of its node does. */
  vanish(key: string): void {
    if (!this.exits.delete(key) || !this.work || this.isDone) return;
    const { isCoupled } = this.setup;
    if (this.hasQuorum && !isCoupled) return;
    this.leftMs -= this.time.now - this.work.since;
    this.work = undefined;
    if (isCoupled) for (const peer of this.keys) this.time.later(second, () => this.end(peer));
  }
}
