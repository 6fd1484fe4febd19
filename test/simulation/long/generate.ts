import { dice, range } from "../../batch/support/cluster.js";
import { capacityFeatureOdds } from "../generate-capacity.js";
import { hour, type JobSpec, minute, type QueueSpec, type Scenario } from "../scenario.js";

/** The percentage of long seeds that have each feature. */
const odds = {
  owners: 30,
  urgent: 25,
  overruns: 30,
  cheater: 30,
  backlog: 20,
  pools: 50,
  service: 35,
  reclaim: 30,
  restores: 15,
};

/** The tenants' cap on grace periods, in seconds. */
export const graceCap = 10 * minute;

/**
 * A cluster of 4 to 10 nodes on which jobs keep arriving. Each tenant is a leaf behind a fence. A
 * few wide gangs arrive early, and have to start against the streams. One seed in four instead
 * saturates weighted queues.
 *
 * @param hours  how long the streams last
 */
export function generateLong(seed: number, hours: number, on: string[] = [], off: string[] = []) {
  const { int, pick, oneIn } = dice(seed * 31 + 5);
  const isSaturated = oneIn(4) || on.includes("saturated");
  const features = isSaturated
    ? ["saturated"]
    : Object.keys(odds).filter((f) => int(1, 100) <= odds[f]);
  const has = (feature: string) => features.includes(feature);
  const nodeCount = int(4, isSaturated ? 6 : 10);
  const inFirstPool = has("pools") ? int(1, nodeCount - 2) : 0;
  const nodes = range(nodeCount).map((i) => ({
    id: `n${i}`,
    size: { gpu: 8 },
    rack: i < inFirstPool ? "r1" : "r2",
  }));
  const nodesIn = (rack?: string) => nodes.filter((node) => !rack || node.rack === rack).length;
  const anyPool = () => (has("pools") ? pick("r1", "r2", undefined) : undefined);
  const queues: QueueSpec[] = [
    { path: "root", properties: has("reclaim") ? { "fairshare.reclaim": "enabled" } : {} },
  ];
  const tenant = (name: string, properties = {}, guaranteed?: number) => {
    const fenced = { "priority.policy": "fence", "preemption.maxgraceperiod": `${graceCap}s` };
    const path = `root.${name}`;
    if (queues.every((queue) => queue.path !== path))
      queues.push({
        path,
        properties: { ...fenced, ...properties },
        guaranteed: guaranteed ? { gpu: guaranteed } : undefined,
      });
    return path;
  };

  const jobs: JobSpec[] = [];
  const submit = (
    name,
    queue,
    at,
    [count, gpu],
    runs,
    more: Partial<JobSpec> & { rack?: string },
  ) => {
    const { rack, ...fields } = more;
    jobs.push({
      id: `${name}-${jobs.length}`,
      at,
      queue,
      groups: [{ count, size: { gpu } }],
      gang: count > 1 ? {} : undefined,
      runs,
      limit: runs + pick(0, minute, hour),
      user: name,
      filters: rack ? { rack } : undefined,
      ...fields,
    });
  };
  /** Jobs that keep `busy` of them running on average. */
  const stream = (name, queue, shape, runs, busy, more = (_at: number) => ({})) => {
    const every = Math.max(30 * minute, Math.round(runs / busy));
    const jitter = pick(0, 0, every >> 1);
    for (let at = int(0, 9) * minute; at < hours * hour; at += every)
      submit(name, queue, at + int(0, jitter), shape, runs, more(at));
  };
  const runTime = () => int(8, 24) * 15 * minute;

  if (isSaturated) {
    const weights = pick([1, 3], [4, 1], [1, 2, 5], [2, 1, 1]);
    const total = weights.reduce((sum, weight) => sum + weight);
    weights.forEach((weight, i) => {
      const queue = tenant(`w${i}`, { "fairshare.weight": String(weight) });
      const gpu = pick(4, 4, 8);
      const runs = int(16, 24) * 15 * minute;
      const busy = (8 * nodeCount * weight) / total / gpu;
      for (const _ of range(Math.ceil(busy) + 3))
        submit(`w${i}`, queue, 0, [1, gpu], runs - int(0, 90) * minute, {});
      stream(`w${i}`, queue, [1, gpu], runs, 1.3 * busy + 0.5);
    });
  } else {
    for (const name of ["a", "b", "c"].slice(0, int(2, 3))) {
      const rack = anyPool();
      const busy = pick(1.5, 2, nodesIn(rack) / 2, nodesIn(rack) + 0.5);
      const shape = [pick(1, 1, 1, Math.min(2, nodesIn(rack))), pick(1, 4, 8, 8)];
      stream(name, tenant(name), shape, runTime(), Math.min(busy, 5), () => ({ rack }));
    }
    if (has("service"))
      submit("service", tenant("a"), 0, [int(1, nodeCount >> 1), 8], 200 * hour, {
        limit: undefined,
      });
    for (const _ of range(int(1, 3))) {
      const rack = anyPool();
      const free =
        nodesIn(rack) -
        (has("service") ? jobs.find(({ user }) => user === "service").groups[0].count : 0);
      const shape = [Math.max(1, free - pick(0, 0, 1, 2)), 8];
      submit(
        "wide",
        tenant(pick("a", "a", "b", "d")),
        int(1, 32) * 15 * minute,
        shape,
        pick(1, 3) * hour,
        { rack },
      );
    }
    if (has("owners")) {
      const runs = pick(2, 3, 13) * hour;
      stream("owner", tenant("owner", {}, 16), [1, 8], runs - minute, pick(1.1, 1.9), () => ({
        limit: runs,
      }));
    }
    if (has("urgent"))
      stream("urgent", tenant("a"), [1, pick(2, 8)], runTime(), pick(1.2, 2), () => ({
        priority: 5,
      }));
    if (has("overruns")) {
      const isOneUser = oneIn(2);
      stream(
        "late",
        tenant(pick("a", "b", "e")),
        [1, 8],
        runTime(),
        nodeCount / pick(1, 2),
        (at) => ({
          limit: pick(1, 10) * minute,
          user: isOneUser ? "late" : `late${at}`,
        }),
      );
    }
    if (has("cheater"))
      stream("cheater", tenant("cheater"), [1, pick(4, 8)], runTime(), 2, () => ({
        limit: minute,
        priority: 1000,
        policy: { allowPreemptSelf: false },
        grace: 24 * hour,
      }));
    if (has("backlog")) {
      const [queue, rack] = [tenant(pick("a", "b")), has("pools") ? "r1" : undefined];
      for (const _ of range(int(100, 200))) submit("sweep", queue, 0, [1, 8], 4 * hour, { rack });
    }
  }
  const scenario: Scenario = {
    nodes,
    queues,
    jobs: jobs.sort((a, b) => a.at - b.at),
    events: [],
    replays: has("restores") ? [{ kind: "restores", every: 50 }] : [],
    streamsUntil: hours * hour,
  };
  const random = dice(seed + 2 ** 22);
  for (const [name, add] of Object.entries({ updates, windows, flavors })) {
    const isOn = random.int(1, 100) <= capacityFeatureOdds[name] || on.includes(name);
    if (!isOn || off.includes(name)) continue;
    features.push(name);
    add(scenario, dice(seed + 2 ** 23));
  }
  if (!isSaturated && !off.includes("noLimits") && (random.oneIn(3) || on.includes("noLimits"))) {
    features.push("noLimits");
    noLimits(scenario, random);
  }
  if (!isSaturated && !off.includes("manyUsers") && (random.oneIn(4) || on.includes("manyUsers"))) {
    features.push("manyUsers");
    manyUsers(scenario, random);
  }
  return { features, scenario: JSON.parse(JSON.stringify(scenario)) as Scenario };
}

type Dice = ReturnType<typeof dice>;

/**
 * As on Kubernetes: the tenants' jobs have no limits, vary in length, and may share one user. A
 * service is replaced again and again. Windows evict nothing, as the checks predict no run times.
 */
function noLimits({ jobs, nodes, streamsUntil }: Scenario, { int, oneIn, pick }: Dice): void {
  const isShared = oneIn(2);
  for (const job of jobs.filter(({ user }) => ["a", "b", "c", "wide"].includes(user))) {
    const runs = Math.round((job.runs * int(60, 140)) / 100);
    Object.assign(job, { limit: undefined, runs, user: isShared ? "nobody" : job.user });
  }
  for (const window of nodes.flatMap((node) => node.windows ?? [])) window.evict = false;
  const [every, size] = [int(10, 24) * hour, { gpu: pick(1, 4) }];
  const replica = { queue: "root.b", user: "nobody", isService: true, runs: every + hour };
  for (const i of range(oneIn(2) ? Math.ceil(streamsUntil / every) : 0))
    jobs.push({ ...replica, id: `replica-${i}`, at: i * every, groups: [{ count: 1, size }] });
  jobs.sort((a, b) => a.at - b.at);
}

/** A further tenant, whose users each have a backlog and may run one job of one GPU. */
function manyUsers({ queues, jobs }: Scenario, { int, oneIn }: Dice): void {
  const limit = oneIn(2) ? { userMax: { gpu: 1 } } : { userApplications: 1 };
  queues.push({ path: "root.lab", properties: queues[1].properties, ...limit });
  const [users, groups] = [int(9, 14), [{ count: 1, size: { gpu: 1 } }]];
  for (const i of range(4 * users)) {
    const [user, runs] = [`lab${i % users}`, int(2, 6) * hour];
    jobs.push({ id: `lab-${i}`, queue: "root.lab", at: 0, groups, user, runs, limit: runs });
  }
  jobs.sort((a, b) => a.at - b.at);
}

/** Only checkpoints: the bounds of the checks assume that jobs keep their order. */
function updates({ jobs, events }: Scenario, { int, oneIn }: Dice): void {
  for (const { id, at, runs } of jobs)
    if (oneIn(4)) events.push({ kind: "update", at: at + int(1, runs), job: id, savedAgo: 0 });
}

/** One stop of the whole cluster. It ends on the first day, so that the bounds apply afterwards. */
function windows({ nodes }: Scenario, { int, oneIn }: Dice): void {
  const stop = { at: int(8, 16) * hour, lasts: int(1, 4) * hour, evict: oneIn(2) };
  for (const node of nodes) node.windows = [stop];
}

/** Each pool is a flavor. Gangs shrink to the larger one, because they cannot span both. */
function flavors(scenario: Scenario): void {
  const { nodes, jobs } = scenario;
  scenario.flavors = ["r1", "r2"];
  for (const node of nodes) node.model = node.rack;
  const sizes = scenario.flavors.map((name) => nodes.filter(({ model }) => model === name).length);
  for (const {
    groups: [group],
  } of jobs)
    group.count = Math.min(group.count, Math.max(...sizes));
}
