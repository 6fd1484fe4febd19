import { Cluster, nodesOf, range, second } from "./cluster.js";

export const size = (vcore, memory = vcore) => ({ vcore, memory });

/** A cluster with jobs whose driver asks for its executors once it runs, five each second. */
export class SparkCluster extends Cluster {
  constructor(count, nodeSize = size(16, 64), queues = { a: {}, b: {} }) {
    super(nodesOf(count, nodeSize), queues);
  }

  /**
   * `runs` counts from the start of the last executor.
   *
   * @param options  `total`: how many executors `minResources` states; `stated`: the size of their
   * placeholders; `after`: the time until the first asks
   */
  spark(id, count, each, options = {}) {
    const { total, stated, isDeclared = true, disruption = "member", driver = size(1) } = options;
    const [leader, worker] = [
      { size: driver, group: "driver" },
      { size: each, group: "worker" },
    ];
    const sumWith = (n, { vcore, memory }) =>
      size(driver.vcore + n * vcore, driver.memory + n * memory);
    const taskGroups = [
      { name: "driver", minMember: 1 },
      { name: "worker", minMember: stated ? count : 0 },
    ];
    const gang = {
      taskGroups,
      ...(disruption && { disruption }),
      ...(total && { minResources: sumWith(total, each) }),
      ...options.spec,
    };
    const app = {
      ...((total || stated) && isDeclared && { gang }),
      ...(stated && { placeholderAsk: sumWith(count, stated), gangSchedulingStyle: "Hard" }),
    };
    this.gang(id, options.queue ?? "a", [], { ...options, app, plain: true });
    const job = this.jobs.get(id);
    job.options.plain = !total && !stated;
    job.members.push(leader, ...range(count).map(() => worker));
    Object.assign(job, { gang, worker, unasked: count });
    const places = stated ? [leader, ...range(count).map(() => ({ ...worker, size: stated }))] : [];
    this.send([
      ...places.map((place) => this.ask(job, place, true)),
      { ...this.ask(job, leader), originator: options.isOriginator ?? true },
    ]);
    return job;
  }

  placed(effect) {
    const job = this.jobs.get(effect.applicationID);
    if (job.worker && effect.placeholder) return [];
    const { after = 20 * second } = job.options;
    for (const i of range(job.unasked ?? 0))
      this.later(after + Math.floor(i / 5) * second, () => {
        if (!job.hasEnded) this.send([this.ask(job, job.worker)]);
      });
    job.unasked = 0;
    return super.placed(effect);
  }

  /** Ends one running member. */
  release(id, allocationKey, more = {}) {
    this.jobs.get(id).live.delete(allocationKey);
    const named = { applicationID: id, allocationKey, ...more };
    this.send([{ kind: "releaseAllocation", ...named, terminationType: "STOPPED_BY_RM" }]);
  }
}
