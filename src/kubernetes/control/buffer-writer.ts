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

/** It owns the buffers, so that Kubernetes deletes them when ganger or the setting is removed. */
const role = {
  apiVersion: "rbac.authorization.k8s.io/v1",
  kind: "ClusterRole",
  name: "ganger-autoscaling",
};

const maxWritesPerCall = 20;

/** The longest that a withdrawal delays a binding, and how often it reads the status meanwhile. */
const maxWithdrawalMs = 5000;
const pollMs = 100;

/**
 * Karpenter keeps the empty nodes of a deleted buffer until it next plans for another reason. So a
 * buffer is first scaled to zero, and deleted when its status confirms that, or after this time.
 */
const lingerMs = 40_000;

/** A buffer that exists. */
interface Stored {
  object: BufferObject;
  hasTemplate?: boolean;
  unwantedSince?: Millis | undefined;
}

/** Keeps the CapacityBuffers of one scheduler equal to a plan. Each owns its PodTemplate. */
export class BufferWriter {
  /** Both by `namespace/name`. */
  private stored = new Map<string, Stored>();
  private wanted = new Map<string, Buffer>();
  /** The keys to write, in order. One that has failed joins at the end, and so blocks no other. */
  private readonly due = new Set<string>();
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

  /** Reads the buffers that exist. Throws an `ApiError`. */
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
      for (const each of this.stored.values())
        if (hasReason(each.object, "PodTemplateNotFound")) each.hasTemplate = false;
      return items;
    });
  }

  /** Shrinks every buffer that exceeds a plan, and then makes some of its other writes. */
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
    return Promise.race([
      this.scaleToZero(applicationID, signal),
      pauseFor(maxWithdrawalMs, signal),
    ]);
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

  /** While the autoscaler still counts an application's old buffers, its new ones do not grow. */
  private deferGrowth(): void {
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

  private isDueForDeletion(stored: Stored, now: Millis): boolean {
    const { metadata, status } = stored.object;
    stored.unwantedSince = this.wanted.has(keyOf(metadata))
      ? undefined
      : (stored.unwantedSince ?? now);
    if (stored.unwantedSince === undefined) return false;
    // Karpenter writes the first, and Cluster Autoscaler the second.
    const isConfirmed = ["BufferEmpty", "BufferIsEmpty"].some((each) =>
      hasReason(stored.object, each),
    );
    return isConfirmed || !status || now >= stored.unwantedSince + lingerMs;
  }

  private async patch(stored: Stored): Promise<void> {
    const { metadata } = stored.object;
    const { replicas = 0, attempt } = this.wanted.get(keyOf(metadata)) ?? {};
    const annotations = { [bufferKeys.attempt]: JSON.stringify(attempt) ?? null };
    const patch = { metadata: { annotations }, spec: { replicas } };
    stored.object = await this.api.request("PATCH", pathOf(metadata), patch, mergePatch);
  }

  /** A buffer starts empty, so that nothing is requested without the right to withdraw it. */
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
      // The previous leader may have created it. But a conflict on a quota has this status too.
      if (fault.status !== 409 || !fault.message.endsWith("already exists")) throw fault;
    });
    stored.hasTemplate = true;
  }

  private async create({ namespace, name, applicationID }: Buffer): Promise<BufferObject> {
    const path = `/apis/${role.apiVersion}/clusterroles/${role.name}`;
    const owner = await this.api.request<{ metadata: ObjectMeta }>("GET", path).catch((fault) => {
      if (!isUnavailable(fault)) throw fault;
    });
    const metadata = {
      name,
      labels: { [bufferKeys.scheduler]: this.schedulerName },
      annotations: { [bufferKeys.application]: applicationID },
      ownerReferences: owner && [{ ...role, uid: owner.metadata.uid }],
    };
    // The template of an earlier buffer of this name may not have been collected yet.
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
