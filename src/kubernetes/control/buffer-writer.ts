// Asks a cluster autoscaler for the nodes that waiting gangs lack, by writing CapacityBuffers. A
// buffer requests spare capacity for `replicas` pods of one PodTemplate. A gang has a buffer for
// each template that it needs.
//
// The caller passes the buffers that should exist, the plan, to `write` about once a second. That
// compares the plan (`wanted`) with the buffers that exist (`stored`), and works in this order:
// 1. It shrinks the buffers that are larger than planned, and scales unwanted ones to zero.
// 2. It holds back the growth of an application whose old buffers the autoscaler still counts.
// 3. It creates or updates up to 20 buffers.
// 4. It deletes up to 20 unwanted buffers that the autoscaler has released.

import { randomUUID } from "node:crypto";
import type { Millis } from "../../core/base/time.js";
import { findText, type ObjectMeta } from "../objects/parsing/object-meta.js";
import { applicationOfBuffer, type BufferObject, bufferKeys } from "../objects/read-buffer.js";
import type { Buffer } from "../reconcile/scale-up/virtual-pods.js";
import { type Api, ApiError, mergePatch } from "./api.js";
import { isUnavailable, type Page } from "./list.js";
import { pauseFor } from "./pause.js";
import { Semaphore } from "./semaphore.js";

const apiVersion = "autoscaling.x-k8s.io/v1beta1";

/**
 * The ClusterRole that owns the buffers, so that Kubernetes deletes them when ganger or its
 * autoscaling setting is removed.
 */
const role = {
  apiVersion: "rbac.authorization.k8s.io/v1",
  kind: "ClusterRole",
  name: "ganger-autoscaling",
};

const maxWritesPerCall = 20;

/** The longest that a withdrawal delays a binding. */
const maxWithdrawalMs = 5000;
/** How often a withdrawal reads the status of a buffer. */
const pollMs = 100;

/**
 * Karpenter keeps the empty nodes of a deleted buffer until it next plans for another reason. So a
 * buffer is first scaled to zero, and deleted when its status confirms that, or after this time.
 */
const lingerMs = 40_000;

interface Stored {
  object: BufferObject;
  /** Whether its PodTemplate is known to exist. */
  hasTemplate?: boolean;
  /** Since when the plan has lacked it; undefined while it is wanted. */
  unwantedSince?: Millis | undefined;
}

/** Keeps the CapacityBuffers of one scheduler equal to a plan. Each owns its PodTemplate. */
export class BufferWriter {
  /** The buffers as last listed or written, by `namespace/name`. */
  private stored = new Map<string, Stored>();
  private wanted = new Map<string, Buffer>();
  /** The keys to write, in order. One that has failed joins at the end, and so blocks no other. */
  private readonly due = new Set<string>();
  /** Lets only one list or round of writes run at a time, as each updates `stored`. */
  private readonly mutex = new Semaphore(1);

  constructor(
    private readonly api: Api,
    private readonly schedulerName: string,
    private readonly onFault: (fault: ApiError, applicationID: string) => void,
  ) {}

  /** Whether a buffer awaits its deletion, so that its status matters. */
  get isCleaningUp(): boolean {
    return [...this.stored.keys()].some((key) => !this.wanted.has(key));
  }

  /** Reads this scheduler's buffers from the API server into `stored`. Throws an `ApiError`. */
  list(): Promise<readonly BufferObject[]> {
    const selector = `${bufferKeys.scheduler}=${this.schedulerName}`;
    const path = `/apis/${apiVersion}/capacitybuffers?labelSelector=${selector}`;
    return this.mutex.take(async () => {
      const items = (await this.api.request<Page<BufferObject>>("GET", path)).items ?? [];
      this.stored = new Map(
        items.map((object) => [
          keyOf(object.metadata),
          { ...this.stored.get(keyOf(object.metadata)), object },
        ]),
      );
      // If the autoscaler cannot find a template, the next write creates it again.
      for (const each of this.stored.values())
        if (hasReason(each.object, "PodTemplateNotFound")) each.hasTemplate = false;
      return items;
    });
  }

  /**
   * Takes a new plan, and moves the buffers towards it. A failed request goes to `onFault`, and a
   * later call tries again.
   */
  write(buffers: readonly Buffer[], now: Millis): Promise<void> {
    this.wanted = new Map(buffers.map((buffer) => [keyOf(buffer), buffer]));
    return this.mutex.take(async () => {
      await this.shrink([...this.stored.values()]);
      this.deferGrowth();
      await this.runAll(this.takeDue(), (buffer) => this.put(buffer));
      const obsolete = [...this.stored.values()].filter((each) => this.isDueForDeletion(each, now));
      await this.runAll(obsolete.slice(0, maxWritesPerCall), async ({ object: { metadata } }) => {
        await this.api.request("DELETE", pathOf(metadata));
        this.stored.delete(keyOf(metadata));
      });
    });
  }

  /**
   * Scales an application's buffers to zero until the next plan, and waits a while for the
   * autoscaler to confirm that. Undefined if it has none.
   */
  withdraw(applicationID: string): Promise<void> | undefined {
    const wanted = [...this.wanted.values()].filter((each) => each.applicationID === applicationID);
    for (const buffer of wanted) this.wanted.delete(keyOf(buffer));
    if (wanted.length + this.storedOf(applicationID).length === 0) return undefined;
    const signal = AbortSignal.timeout(maxWithdrawalMs);
    // The race ends the wait on time even if a request hangs, or the mutex is taken.
    const emptied = this.scaleToZero(applicationID, signal);
    return Promise.race([emptied, pauseFor(maxWithdrawalMs, signal)]);
  }

  private async scaleToZero(applicationID: string, signal: AbortSignal): Promise<void> {
    await this.mutex.take(() => this.shrink(this.storedOf(applicationID)));
    await this.runAll(this.storedOf(applicationID), async ({ object }) => {
      for (let latest = object; isShrinking(latest) && !signal.aborted;) {
        await pauseFor(pollMs, signal);
        latest = await this.api.request("GET", pathOf(object.metadata));
      }
    });
  }

  private takeDue(): readonly Buffer[] {
    for (const [key, buffer] of this.wanted) if (!this.isWritten(buffer)) this.due.add(key);
    const taken: Buffer[] = [];
    for (const key of this.due) {
      this.due.delete(key);
      // A key that was queued under an earlier plan may no longer be wanted.
      const buffer = this.wanted.get(key);
      if (buffer) taken.push(buffer);
      if (taken.length === maxWritesPerCall) break;
    }
    return taken;
  }

  private storedOf(id: string): readonly Stored[] {
    return [...this.stored.values()].filter(({ object }) => applicationOfBuffer(object) === id);
  }

  private shrink(buffers: readonly Stored[]): Promise<void> {
    const excessive = buffers.filter((each) => this.isExcessive(each));
    return this.runAll(excessive, (each) => this.patch(each));
  }

  /**
   * Caps `wanted` at the present sizes for each application with an old buffer, until the next
   * plan.
   */
  private deferGrowth(): void {
    // A gang's plan changes from buffer A to buffer B. If B grew while the autoscaler still counts
    // A, it would add nodes for both. A is such an old buffer if the patch that shrinks it has
    // failed (it is still excessive), or if it is unwanted and its status lags behind that patch.
    const old = [...this.stored].filter(
      ([key, each]) =>
        this.isExcessive(each) || (!this.wanted.has(key) && isShrinking(each.object)),
    );
    const applicationIDs = new Set(old.map(([, { object }]) => applicationOfBuffer(object)));
    for (const [key, buffer] of this.wanted) {
      const replicas = Math.min(buffer.replicas, this.stored.get(key)?.object.spec.replicas ?? 0);
      if (applicationIDs.has(buffer.applicationID)) this.wanted.set(key, { ...buffer, replicas });
    }
  }

  /**
   * Whether a buffer has more replicas than planned, or is unwanted and still records an attempt,
   * which a new leader would continue.
   */
  private isExcessive({ object: { metadata, spec } }: Stored): boolean {
    const wanted = this.wanted.get(keyOf(metadata));
    const hasStaleAttempt = !wanted && findText(metadata.annotations, bufferKeys.attempt) !== null;
    return hasStaleAttempt || (spec.replicas ?? 0) > (wanted?.replicas ?? 0);
  }

  private isWritten(buffer: Buffer): boolean {
    const { object, hasTemplate } = this.stored.get(keyOf(buffer)) ?? {};
    if (!hasTemplate || object?.spec.replicas !== buffer.replicas) return false;
    return object.metadata.annotations?.[bufferKeys.attempt] === JSON.stringify(buffer.attempt);
  }

  /** Whether a buffer is unwanted and may be deleted now. It also updates `unwantedSince`. */
  private isDueForDeletion(stored: Stored, now: Millis): boolean {
    const { metadata, status } = stored.object;
    stored.unwantedSince = this.wanted.has(keyOf(metadata))
      ? undefined
      : (stored.unwantedSince ?? now);
    if (stored.unwantedSince === undefined) return false;
    // Karpenter writes the first of these reasons, and Cluster Autoscaler the second.
    const isConfirmed = ["BufferEmpty", "BufferIsEmpty"].some((each) =>
      hasReason(stored.object, each),
    );
    // Without a status, no autoscaler has acted on the buffer, so there is nothing to confirm.
    return isConfirmed || !status || now >= stored.unwantedSince + lingerMs;
  }

  private async patch(stored: Stored): Promise<void> {
    const { metadata } = stored.object;
    const { replicas = 0, attempt } = this.wanted.get(keyOf(metadata)) ?? {};
    // In a merge patch, null removes the annotation.
    const annotations = { [bufferKeys.attempt]: JSON.stringify(attempt) ?? null };
    const patch = { metadata: { annotations }, spec: { replicas } };
    stored.object = await this.api.request("PATCH", pathOf(metadata), patch, mergePatch);
  }

  /**
   * Brings a planned buffer up to date. A buffer starts empty and grows only by a patch. So no
   * nodes are requested unless the scheduler may patch buffers, which it needs to withdraw them.
   */
  private async put(buffer: Buffer): Promise<void> {
    const stored = this.stored.get(keyOf(buffer)) ?? { object: await this.create(buffer) };
    this.stored.set(keyOf(buffer), stored);
    await this.patch(stored);
    if (stored.hasTemplate) return;
    const { name, uid, labels } = stored.object.metadata;
    const ownerReferences = [{ apiVersion, kind: "CapacityBuffer", name, uid }];
    const body = {
      metadata: { ...stored.object.spec.podTemplateRef, labels, ownerReferences },
      template: buffer.template,
    };
    const path = `/api/v1/namespaces/${buffer.namespace}/podtemplates`;
    await this.api.request("POST", path, body).catch((fault: ApiError) => {
      // A template that exists already is no failure: the previous leader may have created it. The
      // message is checked too, because a conflict on a ResourceQuota also has status 409.
      if (fault.status !== 409 || !fault.message.endsWith("already exists")) throw fault;
    });
    stored.hasTemplate = true;
  }

  /** Creates an empty buffer, still without its template. */
  private async create({ namespace, name, applicationID }: Buffer): Promise<BufferObject> {
    const path = `/apis/${role.apiVersion}/clusterroles/${role.name}`;
    // If the ClusterRole is missing or may not be read, the buffer gets no owner.
    const owner = await this.api.request<{ metadata: ObjectMeta }>("GET", path).catch((fault) => {
      if (!isUnavailable(fault)) throw fault;
    });
    const metadata = {
      name,
      labels: { [bufferKeys.scheduler]: this.schedulerName },
      annotations: { [bufferKeys.application]: applicationID },
      ownerReferences: owner && [{ ...role, uid: owner.metadata.uid }],
    };
    // The template gets a random suffix, because that of an earlier buffer of this name may not
    // have been garbage-collected yet.
    const spec = { replicas: 0, podTemplateRef: { name: `${name}-${randomUUID().slice(0, 8)}` } };
    const body = { apiVersion, kind: "CapacityBuffer", metadata, spec };
    return this.api.request("POST", collectionOf(namespace), body);
  }

  private async runAll<Item extends Stored | Buffer>(
    items: readonly Item[],
    write: (item: Item) => Promise<void>,
  ): Promise<void> {
    const report = (item: Stored | Buffer, fault: unknown): void => {
      if (!(fault instanceof ApiError)) throw fault;
      this.onFault(fault, "object" in item ? applicationOfBuffer(item.object) : item.applicationID);
    };
    await Promise.all(items.map((item) => write(item).catch((fault) => report(item, fault))));
  }
}

function hasReason({ status }: BufferObject, reason: string): boolean {
  return status?.conditions?.some((each) => each.reason === reason) ?? false;
}

/** Whether the autoscaler's status still counts more replicas than the buffer asks for. */
function isShrinking({ spec, status }: BufferObject): boolean {
  return (status?.replicas ?? 0) > (spec.replicas ?? 0);
}

function keyOf({ namespace, name }: ObjectMeta): string {
  return `${namespace}/${name}`;
}

function collectionOf(namespace = ""): string {
  return `/apis/${apiVersion}/namespaces/${namespace}/capacitybuffers`;
}

function pathOf({ namespace, name }: ObjectMeta): string {
  return `${collectionOf(namespace)}/${name}`;
}
