import { dice, range } from "../batch/support/cluster.js";
import {
  hour,
  type JobSpec,
  minute,
  type Scenario,
  type Size,
  streamAt,
  type WindowSpec,
} from "./scenario.js";

type Dice = ReturnType<typeof dice>;

/** The percentage of seeds that have each feature. */
export const capacityFeatureOdds = { updates: 20, windows: 20, flavors: 20 };

/** Each feature has dice of its own, so `--without` one leaves the draws of the others alone. */
export function addCapacityFeatures(scenario: Scenario, seed: number, features: string[]): void {
  if (features.includes("flavors")) addFlavors(scenario, dice(seed + 2 ** 23));
  if (features.includes("windows")) addWindows(scenario, dice(seed + 2 ** 24));
  if (features.includes("updates") && !scenario.firmStarts)
    addUpdates(scenario, dice(seed + 2 ** 25));
}

const leavesOf = ({ queues }: Scenario) =>
  queues.filter(({ path }) => queues.every((other) => !other.path.startsWith(`${path}.`)));

const earlyJobs = ({ jobs }: Scenario) => jobs.filter(({ at }) => at < 2 * hour);

/** A time in the busy phase, often one at which jobs arrive or victims are stopping. */
const busyTime = (scenario: Scenario, { int, pick }: Dice) =>
  pick(int(0, 6) * 10 * minute, int(0, hour), pick(...earlyJobs(scenario)).at + pick(0, 30, 32));

function addUpdates(scenario: Scenario, random: Dice): void {
  const { int, pick, oneIn } = random;
  for (const _ of range(scenario.large ? int(4, 12) : int(2, 5))) {
    const { id, at } = pick(...earlyJobs(scenario));
    const changes = [
      // The checker knows one priority for each job.
      { priority: pick(-1, 0, 2, 5, 7), isPresentOnly: scenario.large && oneIn(3) },
      { priority: pick(-1, 7) },
      { sortKey: pick(-1, int(0, hour), 2 * hour) },
      { savedAgo: pick(0, minute, 15 * minute) },
    ];
    scenario.events.push({
      kind: "update",
      at: Math.max(at + pick(0, 10, 32), busyTime(scenario, random)),
      job: id,
      ...pick(...changes),
      ...(oneIn(4) && pick(...changes)),
    });
  }
  if (!scenario.large && oneIn(2)) addEqualTasks(scenario, random);
}

/** Equal tasks fill the empty cluster and two more wait, so only updates set them apart. */
function addEqualTasks(scenario: Scenario, { pick }: Dice): void {
  const { nodes, jobs, events } = scenario;
  const borrower = pick(...leavesOf(scenario));
  const owner = pick(...leavesOf(scenario).filter((leaf) => leaf !== borrower));
  const start = 41 * hour;
  const submit = (id: string, queue: string, at: number, gpu: number, runs: number) =>
    jobs.push({ id, queue, at: start + at, groups: [{ count: 1, size: { gpu } }], runs });
  const update = (i: number, at: number, change: object) =>
    events.push({ kind: "update", at: start + at, job: `equal${i}`, ...change });
  const count = nodes.filter(({ size }) => size.gpu === 8).length;
  if (count === 0) return;
  for (const i of range(count + 2)) submit(`equal${i}`, borrower.path, i * 5 * minute, 8, 2 * hour);
  update(count + 1, pick(31, 50) * minute, pick({ priority: 1 }, { sortKey: 0 }));
  update(0, hour, pick({ savedAgo: 0 }, { savedAgo: minute }, { priority: -1 }));
  submit("late", owner.path, 65 * minute, pick(2, 5), 10 * minute);
}

function addWindows(scenario: Scenario, random: Dice): void {
  const { int, pick, oneIn } = random;
  const { nodes, queues, jobs, events, firmStarts, large } = scenario;
  const draw = (): WindowSpec => {
    const late = large ? 2 * hour : pick(3 * hour, 24 * hour + 10 * minute, streamAt + hour);
    const at = pick(
      busyTime(scenario, random),
      int(1, 9) * 10 * minute,
      int(3, 9) * 10 * minute,
      late,
    );
    return {
      at,
      lasts: oneIn(6) ? undefined : pick(1, 10, 10, 30, 120) * minute,
      queues: oneIn(3) ? [pick(...queues.slice(1)).path] : undefined,
      evict: (!firmStarts && oneIn(2)) || undefined,
    };
  };
  for (const _ of range(int(1, 2))) {
    const windows = range(pick(1, 1, 2)).map(draw);
    const one = pick(...nodes);
    const closed = pick(
      nodes,
      [one],
      nodes.filter(({ rack }) => rack === one.rack),
    );
    const at = firmStarts || oneIn(3) ? undefined : busyTime(scenario, random);
    const cancelledAt = !firmStarts && oneIn(6) && (at ?? 0) + int(1, 30) * minute;
    for (const node of closed) {
      if (at === undefined) node.windows = [...(node.windows ?? []), ...windows];
      else events.push({ kind: "announce", at, node: node.id, windows });
      if (cancelledAt) events.push({ kind: "announce", at: cancelledAt, node: node.id });
    }
  }
  // Work without a limit would only wait for the last window.
  for (const job of large ? [] : jobs) if (!oneIn(4)) job.limit ??= job.runs;
}

function addFlavors(scenario: Scenario, random: Dice): void {
  const { int, pick, oneIn } = random;
  const { nodes, events } = scenario;
  scenario.flavors = ["fast", "slow"];
  for (const [i, node] of nodes.entries())
    node.model = oneIn(8) ? undefined : (scenario.flavors[i] ?? pick("fast", "slow"));
  if (!oneIn(4)) splitGuarantees(scenario, random);
  for (const queue of scenario.queues.slice(1)) {
    const type = `gpu@${pick("fast", "slow")}`;
    const max = {
      [type]: Math.max(
        pick(0, 4, 8),
        guaranteedBelow(scenario, queue.path, type),
        queue.guaranteed?.[type] ?? 0,
      ),
    };
    if (oneIn(4)) queue.max = { ...queue.max, ...max };
    else if (oneIn(10)) queue.userMax = { ...queue.userMax, ...max };
  }
  for (const job of earlyJobs(scenario)) listFlavors(job, random);
  for (const _ of range(!scenario.firmStarts && oneIn(3) ? int(1, 2) : 0)) {
    const relabel = {
      kind: "relabel",
      node: pick(...nodes).id,
      model: pick("fast", "slow", undefined),
    } as const;
    const reload = { kind: "reload", swapsModels: true } as const;
    events.push({ at: busyTime(scenario, random), ...pick(relabel, relabel, reload) });
  }
  if (!scenario.large && oneIn(3)) addKnownEnds(scenario, random);
}

/** Tasks with limits fill the empty cluster, so the last one has a choice of start times. */
function addKnownEnds(scenario: Scenario, { int, pick }: Dice): void {
  const { path: queue } = pick(...leavesOf(scenario));
  for (const i of range(scenario.nodes.filter(({ size }) => size.gpu === 8).length + 1)) {
    const [at, runs] = [28 * hour + i, int(10, 30) * minute];
    const groups = [{ count: 1, size: { gpu: 8 } }];
    scenario.jobs.push({ id: `timed${i}`, queue, at, groups, runs, limit: runs });
  }
}

function listFlavors(job: JobSpec, { pick, oneIn }: Dice): void {
  if (oneIn(3)) job.flavors = pick(["slow", "fast"], ["other", "slow"], ["fast"], ["slow"]);
  for (const group of job.groups.length > 1 ? job.groups : [])
    if (oneIn(4)) group.flavor = pick("fast", "slow");
}

const guaranteedBelow = ({ queues }: Scenario, path: string, type: string) =>
  queues
    .filter((queue) => queue.path.startsWith(`${path}.`))
    .reduce((sum, { guaranteed }) => sum + (guaranteed?.[type] ?? 0), 0);

/** Turns each guarantee of GPUs into one of a flavor, or of two. A parent covers its children. */
function splitGuarantees(scenario: Scenario, { pick }: Dice): void {
  for (const queue of scenario.queues.toReversed()) {
    const { gpu, ...rest }: Size = queue.guaranteed ?? {};
    if (!gpu) continue;
    const fast = pick(0, gpu, gpu >> 1);
    for (const [type, own] of Object.entries({ "gpu@fast": fast, "gpu@slow": gpu - fast }))
      rest[type] = Math.max(own, guaranteedBelow(scenario, queue.path, type)) || undefined;
    queue.guaranteed = rest;
  }
}
