// Cost ratios of gang scheduling, in CPU time: `npm run bench:gangs -- [--against DIST] [NAME ...]`.
// DIST is the build of another commit; without it the comparisons between builds are left out.
import { argv } from "node:process";
import { caseNames, dist, folderOf, ofBuild } from "./built.mjs";
import { application, asks, configOf, cpuMsSince, key, nodes, two } from "./measure.mjs";

const ours = await ofBuild(dist, "index.js");
const other = argv.includes("--against") && (await ofBuild(folderOf("--against"), "index.js"));
const range = (count) => [...Array(count).keys()];
const preemptionPolicy = { allowPreemptSelf: true, allowPreemptOther: true };
const hour = 3_600_000;

/** A core with a shim that confirms every release at once. */
class Shim {
  now = 0;
  placed = 0;
  /** The application of each placed member. */
  started = [];

  constructor(queues, options = { profile: "batch" }, core = ours) {
    const [partition] = configOf(...queues).partitions;
    const config = { partitions: [{ ...partition, topologyLevels: ["zone", "block", "rack"] }] };
    this.core = core;
    this.state = core.createState({ config, ...options });
  }

  send(first, laterMs = 0) {
    this.now += laterMs;
    for (let requests = first, more = true; more || requests.length > 0;) {
      const { state, response } = this.core.advance(this.state, { requests }, this.now);
      [this.state, more] = [state, response.more];
      this.placed += response.newAllocations.filter(({ placeholder }) => !placeholder).length;
      for (const { applicationID } of response.newAllocations) this.started.push(applicationID);
      requests = response.releasedAllocations
        .filter(({ terminationType }) => terminationType !== "STOPPED_BY_RM")
        .map((release) => ({ kind: "releaseAllocation", ...release }));
    }
    return this;
  }

  /** The CPU time of something that has to place so many members. */
  cost(members, act) {
    const [before, cpu] = [this.placed, process.cpuUsage()];
    act();
    const ms = cpuMsSince(cpu);
    if (this.placed - before !== members)
      throw new Error(`${this.placed - before} of ${members} placed`);
    return ms;
  }
}

function gang(id, groups, { topology, queue = "root.a", ...more } = {}) {
  const taskGroups = groups.map(([minMember], g) => ({ name: `g${g}`, minMember }));
  const members = groups.flatMap(([count, size], g) =>
    asks(id, count, size, { taskGroupName: `g${g}`, preemptionPolicy }).map((ask, i) => ({
      ...ask,
      allocationKey: `${g}-${i}`,
    })),
  );
  return [application(id, queue, { gang: { taskGroups, topology }, ...more }), ...members];
}

const tasks = (id, queue, count, size, more) => [
  application(id, queue, more),
  ...asks(id, count, size, { preemptionPolicy }),
];
const removal = (applicationID) => [{ kind: "removeApplication", applicationID }];
const owner = [{ name: "a", guaranteed: { gpu: 100_000 } }, { name: "b" }];
const siblings = [{ name: "a" }, { name: "b" }];

/** Two zones, blocks of 200 nodes, racks of 20. */
const racked = (count) =>
  nodes(count, { gpu: 8 }).map((node, i) => ({
    ...node,
    attributes: {
      zone: `z${Math.floor((2 * i) / count)}`,
      block: `b${Math.floor(i / 200)}`,
      rack: `r${Math.floor(i / 20)}`,
    },
  }));
const compact = { required: "zone", preferred: "rack" };

function plainCluster(core, profile) {
  const shim = new Shim(two, { profile }, core).send(nodes(2000, { memory: 1000, vcore: 100 }));
  return [
    shim,
    ["a", "b"].flatMap((id) => tasks(id, `root.${id}`, 10_000, { memory: 10, vcore: 1 })),
  ];
}

function plain(core, profile) {
  const [shim, requests] = plainCluster(core, profile);
  return shim.cost(20_000, () => shim.send(requests));
}

function heapMegabytes(core) {
  const used = () => {
    globalThis.gc();
    return process.memoryUsage().heapUsed / 1e6;
  };
  const before = used();
  const [shim, requests] = plainCluster(core, "classic");
  shim.send(requests.splice(0));
  const after = used();
  return shim.placed > 0 ? after - before : Number.NaN;
}

function manyGangs(core) {
  const size = { memory: 10, vcore: 1 };
  const options = core === ours ? undefined : { profile: "modern", choices: { startGate: "fit" } };
  const shim = new Shim(siblings, options, core).send(nodes(1000, { memory: 1000, vcore: 100 }));
  const calls = range(1000)
    .map((i) => key("app", i))
    .flatMap((id) => {
      const requests = gang(id, [[100, size]]);
      if (core === ours) return [requests];
      const add = application(id, "root.a", { placeholderAsk: { memory: 1000, vcore: 100 } });
      return [
        [add, ...asks(id, 100, size, { taskGroupName: "g0", placeholder: true })],
        requests.slice(1),
      ];
    });
  return shim.cost(100_000, () => {
    for (const requests of calls) shim.send(requests);
  });
}

function smallJobs(groups, waitedMs = 0) {
  const shim = new Shim(siblings).send([
    ...nodes(2000, { gpu: 8, vcore: 64 }),
    ...tasks("long", "root.b", 1, { gpu: 5, vcore: 1 }),
  ]);
  if (groups)
    shim
      .send(
        gang(
          "g",
          groups.map(([count, gpu]) => [count, { gpu, vcore: 4 }]),
        ),
      )
      .send([], waitedMs);
  return shim.cost(500, () => {
    for (const i of range(500))
      shim.send(tasks(`j${i}`, "root.b", 1, { vcore: 1 })).send(removal(`j${i}`), 100);
  });
}

function reclaim(count, victimGpus, members, requests = gang("g", [[members, { gpu: 8 }]])) {
  const shim = new Shim(owner).send([
    ...racked(count),
    ...tasks("borrower", "root.b", (count * 8) / victimGpus, { gpu: victimGpus }),
  ]);
  return shim.cost(members, () => shim.send(requests).send([], 30_000));
}

function largeGang(topology) {
  const busy = range(10_000)
    .filter((i) => (i * i) % 101 < 50)
    .map((i) => ({
      kind: "allocation",
      applicationID: "busy",
      allocationKey: `${i}`,
      nodeID: key("n", i),
      resourcePerAlloc: { gpu: 8 },
    }));
  const shim = new Shim(siblings).send([...racked(10_000), application("busy", "root.b"), ...busy]);
  const requests = gang("g", [[1024, { gpu: 8 }]], { topology });
  return shim.cost(1024, () => shim.send(requests));
}

/** Short jobs pass a backlog whose jobs fit the idle nodes but would delay the holder. */
function backlog(count, applicationSortPolicy) {
  const job = (id, members, runTimeLimitMs) =>
    gang(id, [[members, { gpu: 8 }]], { runTimeLimitMs });
  const shim = new Shim([{ name: "a", applicationSortPolicy }]).send([
    ...nodes(64, { gpu: 8 }),
    ...job("busy", 60, 5 * hour),
  ]);
  shim
    .send(job("holder", 64, 1000))
    .send(range(count).flatMap((i) => job(`w${i}`, 1 + (i % 6), 6 * hour + i)))
    .send([], hour);
  return shim.cost(1000, () => {
    for (const i of range(1000)) shim.send(job(`j${i}`, 1, 60_000)).send(removal(`j${i}`), 100);
  });
}

/** The replacement that a degraded gang asks for, by the reason why it cannot start. */
const replacements = { "too large": { gpu: 9 }, blocked: { gpu: 4 }, "over quota": { vcore: 9 } };

/** Small jobs come and go beside 500 gangs of three that have each lost a member, and may have a surplus one. */
function besideDegraded(core, resourceAsk, gapMs, hasSurplus) {
  const queues = [{ name: "a", max: { vcore: 8 } }, { name: "b" }];
  const shim = new Shim(queues, undefined, core).send([
    ...nodes(500, { gpu: 8, vcore: 64 }),
    ...tasks("long", "root.b", 500, { gpu: 5 }),
  ]);
  const ids = range(500).map((i) => key("g", i));
  for (const id of ids) {
    const groups = (hasSurplus ? [1, 2] : [3]).map((count) => [count, { gpu: 1 }]);
    const [add, ...members] = gang(id, groups);
    const taskGroups = add.gang.taskGroups.map((each, g) => (g ? { ...each, minMember: 1 } : each));
    shim.send([{ ...add, gang: { taskGroups, disruption: "member" } }, ...members]);
  }
  for (const applicationID of ids) {
    const lost = { applicationID, allocationKey: "0-0", terminationType: "STOPPED_BY_RM" };
    shim.send([
      { kind: "releaseAllocation", ...lost },
      ...asks(applicationID, 1, resourceAsk, { taskGroupName: "g0", preemptionPolicy }),
    ]);
  }
  shim.send([], hour);
  return shim.cost(500, () => {
    for (const i of range(500))
      shim.send(tasks(`j${i}`, "root.b", 1, { vcore: 1 }), gapMs).send(removal(`j${i}`), gapMs);
  });
}

/** Small jobs come and go while a gang lacks a rack, even without all surplus members of its queue. */
function besideElastic(core) {
  const queues = [
    { name: "a", properties: { "preemption.withinqueue": "enabled" } },
    { name: "b" },
  ];
  const racks = nodes(16, { gpu: 8, vcore: 64 }).map((node, i) => ({
    ...node,
    attributes: { zone: "z", block: "b", rack: `r${Math.floor(i / 4)}` },
  }));
  const shim = new Shim(queues, undefined, core).send(racks);
  const elastic = (id, trainers) => {
    const [add, ...members] = gang(id, [
      [trainers, { gpu: 8 }],
      [6, { gpu: 1 }],
    ]);
    const taskGroups = [
      { name: "g0", minMember: trainers, topology: { required: "rack" } },
      { name: "g1", minMember: 2 },
    ];
    return [{ ...add, gang: { taskGroups } }, ...members];
  };
  for (const i of range(4)) shim.send(elastic(`g${i}`, 3));
  shim.send(elastic("waiting", 2), hour);
  return shim.cost(20, () => {
    for (const i of range(20))
      shim.send(tasks(`j${i}`, "root.b", 1, { vcore: 1 }), 30_000).send(removal(`j${i}`), 30_000);
  });
}

/** Each of 900 users has a queue and one job, and the oldest running job ends every ten minutes. */
function amongUsers(core) {
  const queues = range(900).map((i) => ({ name: `u${i}` }));
  const users = { name: "users", properties: { "fairshare.reclaim": "enabled" }, queues };
  const shim = new Shim([users], undefined, core).send(nodes(8, { gpu: 8 }));
  const limit = { runTimeLimitMs: 4 * hour };
  for (const [i, { name }] of queues.entries())
    shim.send(tasks(name, `root.users.${name}`, 1, { gpu: [1, 1, 2, 4, 8][i % 5] }, limit));
  shim.send([], hour);
  const cpu = process.cpuUsage();
  for (const _ of range(20)) shim.send(removal(shim.started.shift()), 600_000).send([], 60_000);
  return cpuMsSince(cpu);
}

const mixed = [
  [1000, 5],
  [1000, 6],
];
const tight = [
  [1500, 5],
  [1000, 4],
];
const singles = (count) =>
  reclaim(count, 8, count / 5, tasks("t", "root.a", count / 5, { gpu: 8 }));
const singleJobs = (count) =>
  reclaim(
    count,
    8,
    count / 5,
    range(count / 5).flatMap((i) => tasks(`t${i}`, "root.a", 1, { gpu: 8 })),
  );
const betweenBuilds = {
  "plain placements, classic / other build": [
    9,
    () => plain(ours, "classic"),
    () => plain(other, "classic"),
  ],
  "plain placements, batch / other build": [
    5,
    () => plain(ours, "batch"),
    () => plain(other, "modern"),
  ],
  "plain heap in MB / other build": [2, () => heapMegabytes(ours), () => heapMegabytes(other)],
  "gangs: 1,000 of 100 / other build": [1, () => manyGangs(ours), () => manyGangs(other)],
  "elastic gangs with withinqueue / other build": [
    3,
    () => besideElastic(ours),
    () => besideElastic(other),
  ],
  "reclaim among 900 users / other build": [3, () => amongUsers(ours), () => amongUsers(other)],
  ...Object.fromEntries(
    Object.entries(replacements).flatMap(([reason, size]) =>
      [1, 60, 300].flatMap((seconds) =>
        [false, true].map((hasSurplus) => [
          `degraded gangs${hasSurplus ? " with surplus" : ""}, ${reason}, ${seconds} s apart / other build`,
          [
            5,
            ...[ours, other].map(
              (core) => () => besideDegraded(core, size, seconds * 1000, hasSurplus),
            ),
          ],
        ]),
      ),
    ),
  ),
};
const ratios = {
  ...(other && betweenBuilds),
  "small jobs beside a waiting mixed gang / alone": [5, () => smallJobs(mixed), smallJobs],
  "small jobs beside its reservation / alone": [5, () => smallJobs(mixed, hour), smallJobs],
  "small jobs beside a gang that does not pack / alone": [5, () => smallJobs(tight), smallJobs],
  "reclaim of a tenth by a gang, 5,000 / 500 nodes": [
    3,
    () => reclaim(5000, 1, 500),
    () => reclaim(500, 1, 50),
  ],
  "reclaim of a fifth by tasks, 5,000 / 500 nodes": [7, () => singles(5000), () => singles(500)],
  "reclaim of a fifth by jobs, 5,000 / 500 nodes": [
    7,
    () => singleJobs(5000),
    () => singleJobs(500),
  ],
  "topology: gang of 1,024, with / without": [7, () => largeGang(compact), largeGang],
  "topology: 700 victims, with / without": [
    5,
    () => reclaim(2000, 8, 700, gang("g", [[700, { gpu: 8 }]], { topology: compact })),
    () => reclaim(2000, 8, 700),
  ],
  "backlog: 20,000 / 2,000 waiting, fifo": [
    2,
    () => backlog(20_000, "fifo"),
    () => backlog(2000, "fifo"),
  ],
  "backlog: 20,000 / 2,000 waiting, due": [
    2,
    () => backlog(20_000, "due"),
    () => backlog(2000, "due"),
  ],
};

for (const [name, [rounds, ...sides]] of Object.entries(ratios)) {
  if (caseNames.length > 0 && !caseNames.some((word) => name.includes(word))) continue;
  const runs = range(rounds).map(() => sides.map((run) => run()));
  const [a, b] = [0, 1].map((side) => Math.min(...runs.map((run) => run[side])));
  console.log(`${name.padEnd(54)} ${a.toFixed(1)} / ${b.toFixed(1)} = ${(a / b).toFixed(2)}`);
}
