import type { AddApplication } from "../../core/contract/input.js";
import type { Partition } from "../../core/model/partition/partition.js";
import type { Queue } from "../../core/model/queue/queue.js";
import { listConsultedQueues } from "../../query/placement.js";
import type { Application } from "./entries.js";

/**
 * The draining and dynamic queues that were in the way of rejected applications. The core deletes
 * such a queue once it is empty, and emits no effect for that. A placement rule may then create the
 * queue anew, so the applications have to be submitted again.
 */
export class BlockingQueues {
  /** By path: each queue as it was at the rejection, and the applications that it kept out. */
  private readonly blocks = new Map<string, { queue: Queue; apps: WeakSet<Application> }>();

  /** Records such queues among those that the placement of a rejected application reads. */
  add(partition: Partition, app: Application, request: AddApplication): void {
    for (const queue of listConsultedQueues(partition, request)) {
      if (queue.state !== "Draining" && queue.settings.managed) continue;
      const apps = this.blocks.get(queue.path)?.apps ?? new WeakSet();
      this.blocks.set(queue.path, { queue, apps: apps.add(app) });
    }
  }

  /** Forgets the queues that are gone or replaced. Returns the applications that they kept out. */
  prune({ queues }: Partition, applications: ReadonlyMap<string, Application>): Application[] {
    const unblocked: Application[] = [];
    for (const [path, { queue, apps }] of this.blocks) {
      const current = queues.get(path);
      if (current?.state === queue.state && current.settings.kind === queue.settings.kind) continue;
      this.blocks.delete(path);
      for (const app of applications.values()) if (apps.has(app)) unblocked.push(app);
    }
    return unblocked;
  }
}
