// Leader election among the replicas of the scheduler, with a Lease of coordination.k8s.io. Each
// replica, a candidate, calls `acquireOrRenew` about every two seconds. Every write is conditional
// on the resource version, so only one of two competing candidates succeeds.
//
// Clock skew does not matter, because each candidate measures on its own clock. At least
// `durationMs` less `deadlineMs` lies between two leaders, unless the first has stopped and
// released the lease.

import { type Api, ApiError } from "./api.js";

/** Identifies a lease and this candidate for it. */
export interface LeaseOptions {
  readonly namespace: string;
  readonly name: string;
  /** Must be unique: two processes with the same identity would both lead. */
  readonly identity: string;
  readonly onFault?: (fault: ApiError) => void;
  /** Default: none, so only this object renews the lease. */
  readonly backup?: LeaseBackup;
}

/**
 * Renews a lease under the same identity, on another thread, while a long computation blocks the
 * holder's event loop.
 */
export interface LeaseBackup {
  noteRenewal(renewed: LeaseObject): void;
  /**
   * Takes the oldest renewal by the backup that has not been reported yet, and returns how long ago
   * it began; undefined if there is none.
   */
  takeRenewalAgeMs(): number | undefined;
}

/** The clocks of leader election. */
export interface LeaseClock {
  /** Monotonic milliseconds. All decisions use this clock. */
  readonly now: () => number;
  /** Only for the timestamps in the Lease object. */
  readonly date: () => Date;
}

/** A Lease as raw JSON. */
export interface LeaseObject {
  readonly metadata?: { readonly resourceVersion?: string };
  readonly spec?: {
    readonly holderIdentity?: string | null;
    readonly leaseDurationSeconds?: number;
    readonly leaseTransitions?: number;
  };
}

/** Another candidate takes a lease that has not changed for this long. */
const durationMs = 15_000;
/** The leader stops this long after it began its last successful renewal. */
const deadlineMs = 10_000;
/** The time limit of each request. It allows a second attempt before the deadline. */
const timeoutMs = 4_000;

/** One candidate's view of the lease. */
export class Lease {
  /** The Lease as last read or written; undefined: it must be read. */
  private cached: LeaseObject | undefined;
  /** The latest resource version, and when it was first observed. */
  private seen = { version: "", at: 0 };
  /** When this candidate must stop acting, unless it renews. -Infinity: it is not the leader. */
  private heldUntil = Number.NEGATIVE_INFINITY;

  /** @param api should be a separate client, so that renewals do not queue behind bindings */
  constructor(
    private readonly api: Api,
    private readonly options: LeaseOptions,
    private readonly clock: LeaseClock = { now: () => performance.now(), date: () => new Date() },
  ) {}

  /** Whether this process is the leader. Check it before each write. */
  get isHeld(): boolean {
    const now = this.clock.now();
    const takeAgeMs = () => this.options.backup?.takeRenewalAgeMs();
    for (let ageMs = takeAgeMs(); ageMs !== undefined; ageMs = takeAgeMs()) {
      // The backup's write has changed the resource version.
      this.cached = undefined;
      // A renewal that began after the deadline cannot revive the term, which had ended by then.
      if (now - ageMs < this.heldUntil) this.extend(now - ageMs);
    }
    return now < this.heldUntil;
  }

  /**
   * Renews the lease only if it names this candidate, as the backup must. Returns the renewed
   * Lease, or undefined if the lease does not name this candidate. Throws an `ApiError`.
   *
   * @param latest  the latest version of the Lease. Default: it is read
   */
  async renewIfOwn(latest?: LeaseObject): Promise<LeaseObject | undefined> {
    this.cached = latest ?? (await this.read());
    if (this.cached.spec?.holderIdentity !== this.options.identity) return undefined;
    await this.write(this.options.identity);
    return this.cached;
  }

  /**
   * Renews the lease, or takes it if it is free. A failed request changes nothing, so a leader
   * stays one until its deadline.
   */
  async acquireOrRenew(): Promise<void> {
    try {
      this.cached ??= await this.read();
      if (this.isFree(this.cached)) return await this.write(this.options.identity);
      // Another candidate holds it. The next call reads it again, to see whether it is renewed.
      this.cached = undefined;
      this.heldUntil = Number.NEGATIVE_INFINITY;
    } catch (fault) {
      this.cached = undefined;
      if (!(fault instanceof ApiError)) throw fault;
      // A conflict only means that another candidate, or the backup, has written first.
      if (fault.status !== 409) this.options.onFault?.(fault);
    }
  }

  /** Releases the lease for a fast handover. All writes must have finished. */
  async release(): Promise<void> {
    if (!this.isHeld) return;
    this.heldUntil = Number.NEGATIVE_INFINITY;
    try {
      this.cached ??= await this.read();
      if (this.cached.spec?.holderIdentity === this.options.identity) await this.write(null);
    } catch {
      // It expires by itself.
    }
    this.cached = undefined;
  }

  /** Reads the Lease. An empty object stands for one that does not exist yet. */
  private async read(): Promise<LeaseObject> {
    try {
      return await this.api.request<LeaseObject>("GET", this.path, undefined, { timeoutMs });
    } catch (fault) {
      if (fault instanceof ApiError && fault.status === 404) return {};
      throw fault;
    }
  }

  /**
   * Whether this candidate may write the lease. It also records when each new version was first
   * seen.
   */
  private isFree({ metadata, spec }: LeaseObject): boolean {
    const version = metadata?.resourceVersion ?? "";
    const now = this.clock.now();
    if (version !== this.seen.version) this.seen = { version, at: now };
    const holder = spec?.holderIdentity ?? "";
    if (holder === "" || holder === this.options.identity) return true;
    return now - this.seen.at >= (spec?.leaseDurationSeconds ?? durationMs / 1000) * 1000;
  }

  /** Writes the lease with this holder, or with null releases it. */
  private async write(holderIdentity: string | null): Promise<void> {
    const { namespace, name } = this.options;
    const { metadata, spec } = this.cached ?? {};
    const renewTime = microTimeOf(this.clock.date());
    const isSameHolder = spec?.holderIdentity === holderIdentity;
    // The first holder of a new Lease makes 0 transitions.
    const transitions = (spec?.leaseTransitions ?? -1) + 1;
    const change = isSameHolder ? {} : { acquireTime: renewTime, leaseTransitions: transitions };
    const term = { holderIdentity, renewTime, leaseDurationSeconds: durationMs / 1000 };
    const lease = {
      apiVersion: "coordination.k8s.io/v1",
      kind: "Lease",
      metadata: { ...metadata, namespace, name },
      spec: { ...spec, ...term, ...change },
    };
    // The term counts from before the request, so it ends before another candidate's wait does.
    const sentAt = this.clock.now();
    this.cached =
      metadata === undefined
        ? await this.api.request<LeaseObject>("POST", this.collectionPath, lease, { timeoutMs })
        : await this.api.request<LeaseObject>("PUT", this.path, lease, { timeoutMs });
    if (holderIdentity === null) return;
    this.extend(sentAt);
    this.options.backup?.noteRenewal(this.cached);
  }

  private extend(renewedAt: number): void {
    this.heldUntil = Math.max(this.heldUntil, renewedAt + deadlineMs);
  }

  private get collectionPath(): string {
    return `/apis/coordination.k8s.io/v1/namespaces/${this.options.namespace}/leases`;
  }

  private get path(): string {
    return `${this.collectionPath}/${this.options.name}`;
  }
}

/** Formats a date with six decimals, which is the only form that the server accepts in a Lease. */
function microTimeOf(date: Date): string {
  return date.toISOString().replace("Z", "000Z");
}
