import { type Api, ApiError } from "./api.js";

/** Identifies a lease and this candidate for it. */
export interface LeaseOptions {
  readonly namespace: string;
  readonly name: string;
  /** Must be unique: two processes with the same identity would both lead. */
  readonly identity: string;
  /** Called when a request fails. */
  readonly onFault?: (fault: ApiError) => void;
  readonly backup?: LeaseBackup;
}

/** Renews a lease under the same identity while its holder is too busy. */
export interface LeaseBackup {
  /** Called after each renewal by the holder. */
  noteRenewal(renewed: LeaseObject): void;
  /** How long ago its next unreported renewal began; undefined if there is none. */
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
/** Short enough to allow a second attempt before the deadline. */
const timeoutMs = 4_000;

/**
 * Leader election with a Lease of coordination.k8s.io. Clock skew does not matter: each candidate
 * measures on its own clock how long the lease has been unchanged.
 */
export class Lease {
  /** The cached object; undefined: it must be read. */
  private cached: LeaseObject | undefined;
  /** The latest resource version, and when it was first observed. */
  private seen = { version: "", at: 0 };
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
      this.cached = undefined;
      // It cannot revive a term that has ended.
      if (now - ageMs < this.heldUntil) this.extend(now - ageMs);
    }
    return now < this.heldUntil;
  }

  /**
   * Renews the lease if it names this candidate, and returns the result.
   *
   * @param latest  default: it is read
   */
  async renewIfOwn(latest?: LeaseObject): Promise<LeaseObject | undefined> {
    this.cached = latest ?? (await this.read());
    if (this.cached.spec?.holderIdentity !== this.options.identity) return undefined;
    await this.write(this.options.identity);
    return this.cached;
  }

  /** Renews the lease, or takes it where it is free. Call it every two seconds or so. */
  async acquireOrRenew(): Promise<void> {
    try {
      this.cached ??= await this.read();
      if (this.isFree(this.cached)) return await this.write(this.options.identity);
      this.cached = undefined;
      this.heldUntil = Number.NEGATIVE_INFINITY;
    } catch (fault) {
      this.cached = undefined;
      if (!(fault instanceof ApiError)) throw fault;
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

  /** Fails with a conflict if the lease has changed since it was read. */
  private async write(holderIdentity: string | null): Promise<void> {
    const { namespace, name } = this.options;
    const { metadata, spec } = this.cached ?? {};
    const renewTime = microTimeOf(this.clock.date());
    const isSameHolder = spec?.holderIdentity === holderIdentity;
    const transitions = (spec?.leaseTransitions ?? -1) + 1;
    const change = isSameHolder ? {} : { acquireTime: renewTime, leaseTransitions: transitions };
    const term = { holderIdentity, renewTime, leaseDurationSeconds: durationMs / 1000 };
    const lease = {
      apiVersion: "coordination.k8s.io/v1",
      kind: "Lease",
      metadata: { ...metadata, namespace, name },
      spec: { ...spec, ...term, ...change },
    };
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

/** With six decimals: the server takes no other form. */
function microTimeOf(date: Date): string {
  return date.toISOString().replace("Z", "000Z");
}
