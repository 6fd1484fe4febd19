// Each queue has a job that fits its guarantee or its fair share, and a further job that fills the
// node beside it. The first jobs do not fit beside each other, so each can evict the others' in turn.
import { dice, range } from "../../batch/support/cluster.js";
import { type JobSpec, minute, type QueueSpec, type Scenario } from "../scenario.js";
import { drawReplay } from "./parts.js";

export function generateConflicts(seed: number): Scenario {
  const random = dice(seed);
  const { int, pick, oneIn } = random;
  const [names, count] = [pick(["a", "b"], ["a", "b"], ["a", "b", "c"]), pick(1, 1, 2)];
  const size = { gpu: 4 * names.length, vcore: 16 };
  // In every fifth seed, urgent jobs take what drivers have reclaimed for their workers.
  const hasDrivers = seed % 5 === 0;
  // In another fifth, they take the place of a placeholder that was too small for its member, which
  // needs over half of the guarantee.
  const outgrows = seed % 5 === 1;
  const isUrgent = hasDrivers || outgrows;
  const entitlement = pick("guarantee", "guarantee", isUrgent ? "both" : "fair share", "both");
  const withinQueue = isUrgent ? "enabled" : pick(undefined, undefined, "enabled", "newer");
  const properties = {
    ...(entitlement !== "guarantee" && { "fairshare.reclaim": "enabled" }),
    // The budget would only slow a loop down, and so hide it.
    "preemption.lostworkbudget": "100%",
    ...(withinQueue && { "preemption.withinqueue": withinQueue }),
    ...(oneIn(5) && { "preemption.consolidation": "guaranteed" }),
  };
  const leaves = names.map(
    (name): QueueSpec => ({
      path: `root.${name}`,
      ...(entitlement !== "fair share" && { guaranteed: { gpu: 4 * count } }),
      properties: { ...properties, ...(withinQueue && { "priority.policy": "fence" }) },
    }),
  );
  const [hasPlaceholders, stopsAfter] = [oneIn(3), pick(5, 5, 90, 5 * minute)];
  const gang = () =>
    hasPlaceholders ? { placeholdersFor: pick(1, 20) } : count > 1 ? {} : undefined;
  // Jobs that need most cores of a node exceed a fair share, so those conflict by a host port.
  const byPort = entitlement === "fair share" || (oneIn(4) && !isUrgent);
  const [gpu, vcore] = [outgrows ? 3 : int(1, 2), byPort ? int(3, 5) : int(11, 13)];
  const jobs = leaves.flatMap(({ path: queue }, i) => {
    // Each needs more of one resource than the next frees, so it evicts the further job too.
    const first = oneIn(6)
      ? { gpu: int(1, 4), vcore: int(9, 12) }
      : { gpu: Math.min(gpu + i, 4), vcore: vcore - i };
    // With a higher priority, the further job does not fit beside the first, and evicts it.
    const outranks = withinQueue !== undefined && (oneIn(2) || isUrgent);
    const further = outranks
      ? { gpu: int(5, size.gpu), vcore: byPort ? 1 : int(17 - first.vcore, 9) }
      : { gpu: size.gpu - first.gpu, vcore: 16 - first.vcore };
    return [first, further].map(
      (size, j): JobSpec => ({
        id: `${names[i]}${j}`,
        queue,
        at: 2 * i + j,
        groups: [{ count, size }],
        gang: gang(),
        priority: Number(outranks && j === 1),
        stopsAfter,
        ...(byPort && (j === 0 || outranks) && { filters: { port: 80 } }),
      }),
    );
  });
  const replay = oneIn(4) ? { kind: "recordedRecovery", every: int(2, 6) } : drawReplay(random);
  const change = hasDrivers ? addDriver : (outgrows || oneIn(3)) && shrinkPlaceholders;
  for (const job of jobs) if (change && job.id.endsWith("0")) change(job);
  return {
    nodes: range(count).map((i) => ({ id: `n${i}`, size, rack: "r0" })),
    queues: [{ path: "root", properties }, ...leaves],
    jobs,
    events: [],
    replays: [replay],
  };
}

/** The driver takes one core of each member, and the gang states the total as `minResources`. */
function addDriver(job: JobSpec): void {
  const [{ count, size }] = job.groups;
  job.groups = [
    { count: 1, size: { vcore: count } },
    { count, size: { ...size, vcore: size.vcore - 1 } },
  ];
  Object.assign(job, { driver: { after: 2, every: 1 }, gang: { disruption: "gang" } });
}

function shrinkPlaceholders(job: JobSpec): void {
  const [{ count, size }] = job.groups;
  // Only a new application has new placeholders.
  job.resubmits = count === 1;
  job.gang = { placeholdersFor: 5, statedGpu: Math.max(1, size.gpu - 1) };
}
