// For a gang that does not fit, the scheduler asks a cluster autoscaler for spare capacity with
// CapacityBuffers. Such a request is a *scale-up*. `ScaleUps` plans the buffers, and `BufferWriter`
// writes them. This file lists them, and handles their failures.
//
// A new leader calls `adopt` once and then `refresh` regularly.
//
// If buffers cannot be listed, or those of a gang are refused, its pods are marked Unschedulable
// instead, which is the usual signal for an autoscaler.

import type { Millis } from "../../core/base/time.js";
import {
  applicationOfBuffer,
  type BufferObject,
  findUnreadiness,
  readAttempt,
} from "../objects/read-buffer.js";
import { ScaleUps } from "../reconcile/scale-up/scale-ups.js";
import type { Shim } from "../reconcile/shim.js";
import { type Api, ApiError, isWebhookDenial } from "./api.js";
import { BufferWriter } from "./buffer-writer.js";
import { isUnavailable } from "./list.js";
import { pauseFor } from "./pause.js";

/** How often the buffers, or a missing API or permission, are checked again. */
const relistMs = 15_000;
/**
 * After this long, an unready buffer counts as refused. A new one is unready too, until the
 * autoscaler has seen its template.
 */
const maxUnreadyMs = 45_000;
const defaultTimeoutMs = 15 * 60_000;
/** The pause before each attempt at a new leader's first list. */
const adoptionDelaysMs = [0, 200, 1000, 3000];

type Failure = Pick<ApiError, "status" | "message">;

interface Listener {
  readonly onFault: (fault: ApiError) => void;
  readonly onNotice: (message: string) => void;
}

/** Connects the scale-ups of one leader to the API server, which need not serve CapacityBuffers. */
export class Autoscaling {
  readonly scaleUps: ScaleUps;
  readonly writer: BufferWriter;
  private readonly timeoutMs: Millis;
  private readonly warnedOf = new Set<number | null>();
  /** By the name of a buffer: since when it has been unready. */
  private unreadySince = new Map<string | undefined, Millis>();
  /**
   * When the buffers are next listed. It is 0, which means at once, after a failed write, and until
   * a first list has succeeded or has shown that buffers are unavailable.
   */
  private relistAt: Millis = 0;

  constructor(
    api: Api,
    private readonly shim: Shim,
    private readonly listener: Listener,
  ) {
    const { schedulerName, autoscaling } = shim.book.settings;
    this.timeoutMs = autoscaling?.timeoutMs ?? defaultTimeoutMs;
    this.scaleUps = new ScaleUps(shim, this.timeoutMs);
    this.writer = new BufferWriter(api, schedulerName, (fault, id) => this.onWriteFault(fault, id));
  }

  /**
   * Adopts the previous leader's buffers, and retries their list briefly. Without that list, the
   * pods of gangs that have buffers would be marked Unschedulable.
   */
  async adopt(signal: AbortSignal): Promise<void> {
    for (const ms of adoptionDelaysMs) {
      if (this.relistAt > 0 || signal.aborted) return;
      await pauseFor(ms, signal);
      await this.refresh(Date.now());
    }
  }

  /**
   * Lists the buffers if that is due, and gives up those that stay unready. It sets
   * `book.canScaleUp`, except after a passing failure such as a timeout.
   */
  async refresh(now: Millis): Promise<void> {
    const { book } = this.shim;
    // The writer deletes an unwanted buffer when its status shows it as empty, and only a list
    // brings that status. So a cleanup does not wait for `relistAt`.
    if (now < this.relistAt && !(book.canScaleUp && this.writer.isCleaningUp)) return;
    try {
      const buffers = await this.writer.list();
      // If `canScaleUp` is still false, this is the leader's first list, or the first since buffers
      // were unavailable. Otherwise `scaleUps` knows the buffers already.
      for (const buffer of book.canScaleUp ? [] : buffers) {
        const attempt = readAttempt(buffer);
        if (attempt !== undefined) this.scaleUps.adopt(applicationOfBuffer(buffer), attempt);
      }
      book.canScaleUp = true;
      this.giveUpUnready(buffers, now);
    } catch (fault) {
      if (!(fault instanceof ApiError)) throw fault;
      // A passing failure leaves `relistAt` as it is, so the next call tries again.
      if (!isUnavailable(fault)) return this.listener.onFault(fault);
      book.canScaleUp = false;
      this.warnOnce(
        "cannot list CapacityBuffers, so an autoscaler sees only Unschedulable pods",
        fault,
      );
    }
    this.relistAt = now + relistMs;
  }

  /**
   * Empties an application's buffers before its pods are bound, because an autoscaler refills a
   * buffer whose capacity pods have taken. Undefined if there is nothing to wait for.
   */
  readonly beforeBinding = (applicationID: string): Promise<void> | undefined =>
    this.shim.book.canScaleUp ? this.writer.withdraw(applicationID) : undefined;

  /**
   * Treats the buffers that stay unready as refused. Cluster Autoscaler, for example, submits the
   * template to admission control in a dry run, which may be denied.
   */
  private giveUpUnready(buffers: readonly BufferObject[], now: Millis): void {
    // The map is built anew, which forgets the buffers that have become ready or are gone.
    const before = this.unreadySince;
    this.unreadySince = new Map();
    for (const buffer of buffers) {
      const message = findUnreadiness(buffer);
      if (message === undefined) continue;
      const since = before.get(buffer.metadata.name) ?? now;
      this.unreadySince.set(buffer.metadata.name, since);
      if (now - since >= maxUnreadyMs)
        this.refuse(applicationOfBuffer(buffer), "the autoscaler", { status: null, message }, now);
    }
  }

  /**
   * Handles a failed write of a buffer. A failure that is no denial is at most reported, as the
   * writer tries again.
   */
  private onWriteFault(fault: ApiError, applicationID: string): void {
    // The last list may be out of date, so list again at once.
    this.relistAt = 0;
    // These statuses mean that the request is malformed, forbidden, too large or invalid.
    const isDenied = isWebhookDenial(fault) || [400, 403, 413, 422].includes(fault.status ?? 0);
    // Unless a webhook chose them, 404 and 409 only confirm that the list is out of date.
    if (!isDenied && (fault.status === 404 || fault.status === 409)) return;
    // The namespace is being deleted, and the gang with it, so there is nothing to report.
    if (fault.message.includes("because it is being terminated")) return;
    if (!isDenied) return this.listener.onFault(fault);
    this.refuse(applicationID, "the API server", fault, Date.now());
  }

  private refuse(applicationID: string, by: string, fault: Failure, now: Millis): void {
    const reason = `${by} refused one: ${fault.message.trim()}`;
    this.scaleUps.refusals.set(applicationID, { until: now + this.timeoutMs, reason });
    this.warnOnce("a CapacityBuffer is refused, so its gang has Unschedulable pods instead", fault);
  }

  private warnOnce(problem: string, { status, message }: Failure): void {
    if (!this.warnedOf.has(status)) this.listener.onNotice(`${problem}: ${message.trim()}`);
    this.warnedOf.add(status);
  }
}
