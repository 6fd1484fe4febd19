import { type Api, ApiError } from "./api.js";

/** Which lease, and who wants it. */
export interface LeaseOptions {
  readonly namespace: string;
  readonly name: string;
  /** Of this process alone: another one that says the same is taken for us. */
  readonly identity: string;
  /** Hears what goes wrong; it is tried again. */
  readonly onFault?: (fault: ApiError) => void;
}

/** What time it is. */
export interface LeaseClock {
  /** In ms, since any instant; never set back. Only this one decides. */
  readonly now: () => number;
  /** For people who read the lease. */
  readonly date: () => Date;
}

interface LeaseObject {
  readonly metadata?: { readonly resourceVersion?: string };
  readonly spec?: {
    readonly holderIdentity?: string | null;
    readonly leaseDurationSeconds?: number;
    readonly leaseTransitions?: number;
  };
}

/** Others take the lease when it has not changed for so long. */
const durationMs = 15_000;
/** We let go of it so long after the start of the last renewal: well before anybody takes it. */
const deadlineMs = 10_000;
/** How long an answer may take; there is time for another try then. */
const timeoutMs = 4_000;

/**
 * A Lease of coordination.k8s.io, which one process holds at a time. Clocks of machines may differ:
 * each measures by its own how long it has not seen the lease change.
 */
export class Lease {
  /** As the server has it, as far as we know; undefined: we have to ask. */
  private known: LeaseObject | undefined;
  /** The version that we saw last, and since when. */
  private seen = { version: "", at: 0 };
  private heldUntil = Number.NEGATIVE_INFINITY;

  /** @param api  best one of its own, so that a renewal never queues behind other requests */
  constructor(
    private readonly api: Api,
    private readonly options: LeaseOptions,
    private readonly clock: LeaseClock = { now: () => performance.now(), date: () => new Date() },
  ) {}

  /** Whether we may act now. True for a while after a renewal; ask before each act. */
  get isHeld(): boolean {
    return this.clock.now() < this.heldUntil;
  }

  /** Renews the lease, or takes it where it is free. Call it every two seconds or so. */
  async acquireOrRenew(): Promise<void> {
    try {
      this.known ??= await this.read();
      if (this.isFree(this.known)) return await this.write(this.options.identity);
      this.known = undefined;
      this.heldUntil = Number.NEGATIVE_INFINITY;
    } catch (fault) {
      this.known = undefined;
      if (!(fault instanceof ApiError)) throw fault;
      if (fault.status !== 409) this.options.onFault?.(fault);
    }
  }

  /** Gives it back, so that others need not wait. All that it protects must have ended. */
  async release(): Promise<void> {
    if (!this.isHeld) return;
    this.heldUntil = Number.NEGATIVE_INFINITY;
    try {
      this.known ??= await this.read();
      await this.write(null);
    } catch {
      // It expires by itself.
    }
    this.known = undefined;
  }

  private async read(): Promise<LeaseObject> {
    try {
      return await this.api.request<LeaseObject>("GET", this.path, undefined, { timeoutMs });
    } catch (fault) {
      if (fault instanceof ApiError && fault.status === 404) return {};
      throw fault;
    }
  }

  private isFree({ metadata, spec }: LeaseObject): boolean {
    const version = metadata?.resourceVersion ?? "";
    const now = this.clock.now();
    if (version !== this.seen.version) this.seen = { version, at: now };
    const holder = spec?.holderIdentity ?? "";
    if (holder === "" || holder === this.options.identity) return true;
    return now - this.seen.at >= (spec?.leaseDurationSeconds ?? durationMs / 1000) * 1000;
  }

  /** Fails where somebody has written since we read: the version goes with it. */
  private async write(holderIdentity: string | null): Promise<void> {
    const { namespace, name } = this.options;
    const { metadata, spec } = this.known ?? {};
    const renewTime = microTimeOf(this.clock.date());
    const isSame = spec?.holderIdentity === holderIdentity;
    const transitions = (spec?.leaseTransitions ?? -1) + 1;
    const change = isSame ? {} : { acquireTime: renewTime, leaseTransitions: transitions };
    const term = { holderIdentity, renewTime, leaseDurationSeconds: durationMs / 1000 };
    const lease = {
      apiVersion: "coordination.k8s.io/v1",
      kind: "Lease",
      metadata: { ...metadata, namespace, name },
      spec: { ...spec, ...term, ...change },
    };
    const askedAt = this.clock.now();
    this.known =
      metadata === undefined
        ? await this.api.request<LeaseObject>("POST", this.folder, lease, { timeoutMs })
        : await this.api.request<LeaseObject>("PUT", this.path, lease, { timeoutMs });
    if (holderIdentity !== null) this.heldUntil = askedAt + deadlineMs;
  }

  private get folder(): string {
    return `/apis/coordination.k8s.io/v1/namespaces/${this.options.namespace}/leases`;
  }

  private get path(): string {
    return `${this.folder}/${this.options.name}`;
  }
}

/** With six decimals: the server takes no other form. */
function microTimeOf(date: Date): string {
  return date.toISOString().replace("Z", "000Z");
}
