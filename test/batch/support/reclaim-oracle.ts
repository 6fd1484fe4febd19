const types = ["gpu", "vcore"];
const sumOf = (members, type) => members.reduce((sum, { size }) => sum + (size[type] ?? 0), 0);
const pathOf = (queue) => queue.split(".").map((_, i, names) => names.slice(0, i + 1).join("."));
const within = (members, path) => members.filter(({ job }) => pathOf(job.queue).includes(path));

/**
 * Decides by exhaustive search, from the shim's records, whether a job could reclaim its guarantee.
 * Guarantees and quotas are in GPUs, and the members of a job have one size.
 */
export class ReclaimOracle {
  constructor(cluster, queues) {
    this.queues = queues;
    this.nodes = [...cluster.partition.nodes.rows()].filter(({ schedulable }) => schedulable);
    this.running = [...cluster.jobs.values()].flatMap((job) =>
      [...job.live].map(([key, node]) => ({ job, node, size: job.asked.get(key).size })),
    );
  }

  settingsOf(path) {
    return path.split(".").reduce(({ queues }, name) => queues[name], this);
  }

  /** The lowest queue with a guarantee, if the job stays within it. */
  findGuarantor({ queue, members }) {
    const path = pathOf(queue).findLast((each) => this.settingsOf(each).guaranteed);
    const used = sumOf([...within(this.running, path), ...members], "gpu");
    return path && used <= this.settingsOf(path).guaranteed.gpu ? path : undefined;
  }

  fits({ queue, members, options }, running = this.running) {
    const exceeds = (path) =>
      sumOf([...within(running, path), ...members], "gpu") > this.settingsOf(path).max?.gpu;
    if (pathOf(queue).some(exceeds)) return false;
    const [{ size }] = members;
    const slots = new Map();
    for (const { id, total, attributes } of this.nodes) {
      if (options.rack && options.rack !== attributes.rack) continue;
      const local = running.filter(({ node }) => node === id);
      const counts = types.map((type) => (total[type] - sumOf(local, type)) / size[type]);
      const domain = attributes[options.spec?.topology?.required];
      slots.set(domain, (slots.get(domain) ?? 0) + Math.floor(Math.min(...counts)));
    }
    return [...slots.values()].some((count) => count >= members.length);
  }

  canReclaim(job) {
    const guarantor = this.findGuarantor(job);
    if (guarantor === undefined) return false;
    const fence = pathOf(job.queue).findLast(
      (path) => this.settingsOf(path).properties?.["preemption.policy"] === "fence",
    );
    const candidates = (fence ? within(this.running, fence) : this.running).filter(
      ({ job: { queue, options } }) =>
        !pathOf(queue).includes(guarantor) &&
        !options.policy?.neverPreempt &&
        options.priority <= job.options.priority,
    );
    const seen = new Set();
    const search = (running) => {
      const key = running.map((member) => member.job.id + member.node).join();
      if (seen.has(key)) return false;
      seen.add(key);
      if (this.fits(job, running)) return true;
      const left = candidates.filter(
        (member) =>
          running.includes(member) &&
          this.isBorrowing(member.job, job, countedFor(member, running)),
      );
      const without = (victims) => running.filter((member) => !victims.includes(member));
      return (
        this.fits(job, without(left)) &&
        left.some((member) => search(without(unitOf(member, running))))
      );
    };
    return search(this.running);
  }

  isBorrowing(victim, preemptor, running) {
    return pathOf(victim.queue).every(
      (path) =>
        pathOf(preemptor.queue).includes(path) ||
        sumOf(within(running, path), "gpu") > (this.settingsOf(path).guaranteed?.gpu ?? 0),
    );
  }
}

function unitOf(member, running) {
  const { options, members } = member.job;
  const gang = running.filter(({ job }) => job === member.job);
  const isAlone = options.spec?.disruption === "member" || gang.length > members.length;
  return isAlone ? [member] : gang;
}

/** A gang's minimum is safe if its queue is within its guarantee without surplus members. */
function countedFor(member, running) {
  const isSurplus = ({ job }, among) =>
    among.filter((each) => each.job === job).length > job.members.length;
  if (member.job.options.plain || isSurplus(member, running)) return running;
  return running.filter((each, i) => !isSurplus(each, running.slice(0, i + 1)));
}
