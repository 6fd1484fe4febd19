import type { Action } from "../../../src/kubernetes/cache/action.js";
import type { Json } from "../bed/api.js";
import { devicesIn, gpuClass } from "./devices.js";
import { ObjectCluster } from "./object-cluster.js";
import { gpu } from "./objects.js";
import { urgentQueueFile } from "./urgent-queue.js";

/** The queues of `urgentQueueFile`, and `root.pair`, which allows two GPUs. */
export const deviceQueueFile = `${urgentQueueFile}\
          - { name: pair, resources: { max: { ${gpu}: 2 } } }
`;

/** A server-free cluster with the class `gpu`, and the duties of the claim controller. */
export class DeviceCluster extends ObjectCluster {
  private slow: { readonly podName: string; readonly writes: Action[] } | undefined;

  constructor(...objects: readonly Json[]) {
    super([gpuClass, ...objects], {}, deviceQueueFile);
  }

  /** Keeps the writes that allocate the claims of a pod in flight until `landWrites`. */
  delayWrites(podName: string): this {
    this.slow = { podName, writes: [] };
    return this;
  }

  landWrites(): this {
    const writes = this.slow?.writes ?? [];
    if (writes.length === 0) throw new Error("no write is in flight");
    this.slow = undefined;
    for (const write of writes) this.execute(write);
    return this.wait(0);
  }

  protected override execute(action: Action): void {
    if (action.kind === "reserveDevices" && action.pod.name === this.slow?.podName)
      this.slow.writes.push(action);
    else super.execute(action);
  }

  claim(name: string): Json {
    return this.objects.get(`ResourceClaim/${name}`);
  }

  devicesOf(name: string): string {
    return devicesIn(this.claim(name)).join(" ");
  }

  /** The devices of all claims, sorted. */
  get allocated(): string[] {
    return [...this.objects.values()].flatMap(devicesIn).sort();
  }

  /** The GPUs that are charged to a queue. */
  charged(queue: string, type = gpu): number {
    return this.shim.book.partition?.queues.get(`root.${queue}`)?.allocated[type] ?? 0;
  }

  /** Deletes pods, and only then frees their claims. */
  finish(...names: readonly string[]): this {
    return this.delete(...names.map((name) => `Pod/${name}`)).deallocate();
  }

  /** Removes the pods that are gone from their claims. */
  deallocate(): this {
    const claims = [...this.objects.values()].filter(({ status }) => status?.reservedFor?.length);
    const changed = claims.flatMap(({ status, ...claim }) => {
      const reservedFor = status.reservedFor.filter(({ name }: Json) =>
        this.objects.has(`Pod/${name}`),
      );
      if (reservedFor.length === status.reservedFor.length) return [];
      return reservedFor.length === 0 ? claim : { ...claim, status: { ...status, reservedFor } };
    });
    return this.add(...changed);
  }
}
