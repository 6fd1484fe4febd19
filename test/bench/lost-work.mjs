// What optional evictions cost and gain on a busy cluster. Run it after `npm run build` with
// `node test/bench/lost-work.mjs [SEED...] [--dist DIR]`. A seed always gives the same figures.
import { argv, exit, stderr } from "node:process";
import { caseNames, dist, ofBuild } from "./built.mjs";

const { simulate } = await ofBuild(dist, "sim/index.js");
const { decodeConfig } = await ofBuild(dist, "protocol/config/index.js");
const { Random } = await ofBuild(dist, "sim/random.js");

const hour = 3_600_000;
const [periodMs, shiftMs, meanRunMs] = [48 * hour, 12 * hour, 3.5 * hour];
const sumOf = (items, figureOf) => items.reduce((sum, item) => sum + figureOf(item), 0);

const nodes = Array.from({ length: 48 }, (_, i) => ({ id: `n${i}`, capacity: { gpu: 8 } }));
const capacity = sumOf(nodes, (node) => node.capacity.gpu);
const teams = [96, 64, 56, 40, 40, 32, 32, 24].map((guarantee, i) => ({
  name: `t${i}`,
  guarantee,
  weight: Math.round(guarantee / 24),
}));
/** Members and the GPUs of each, repeated by how common they are. */
const shapes = [
  [25, 1, 1],
  [8, 1, 2],
  [6, 1, 4],
  [6, 1, 8],
  [2, 2, 8],
  [2, 4, 8],
  [1, 8, 8],
].flatMap(([count, members, gpu]) => Array(count).fill({ members, gpu }));
const meanGpus = sumOf(shapes, ({ members, gpu }) => members * gpu) / shapes.length;

/** Properties of the root queue. */
const policies = {
  "guarantees and priorities": { "preemption.withinqueue": "enabled" },
  "also optional evictions": {
    "fairshare.reclaim": "enabled",
    "preemption.withinqueue": "newer",
    "preemption.consolidation": "always",
  },
};
policies["the same with a budget of 100%"] = {
  ...policies["also optional evictions"],
  "preemption.lostworkbudget": "100%",
};

/** On average a team asks for its guarantee, but its rate changes with each shift. */
function* jobsOf({ name, guarantee }, random) {
  const pick = (items) => items[Math.floor(random.part() * items.length)];
  const exponential = (mean) => Math.ceil(-mean * Math.log(1 - random.part()));
  for (let from = 0; from < periodMs; from += shiftMs) {
    const gapMs = (meanGpus * meanRunMs) / (guarantee * pick([0.3, 0.5, 1, 1.2, 2]));
    for (let at = from + exponential(gapMs); at < from + shiftMs; at += exponential(gapMs)) {
      const { members, gpu } = pick(shapes);
      const runsForMs = exponential(meanRunMs);
      yield {
        id: `${name}-${at}`,
        queue: `root.${name}`,
        user: name,
        submitAt: at,
        priority: pick([0, 1, 1, 1, 1, 2]),
        runTimeLimitMs: runsForMs * pick([2, 3, 5]),
        gang: members > 1,
        groups: [{ name: "worker", members, size: { gpu }, runsForMs }],
        placeholderTimeoutMs: null,
        style: "Hard",
      };
    }
  }
}

function configOf(properties) {
  const queues = teams.map(({ name, guarantee, weight }) => ({
    name,
    resources: { guaranteed: { gpu: guarantee } },
    properties: { "priority.policy": "fence", "fairshare.weight": `${weight}` },
  }));
  const root = { name: "root", submitacl: "*", properties, queues };
  const read = decodeConfig(JSON.stringify({ partitions: [{ name: "default", queues: [root] }] }));
  if (!read.ok) throw new Error(read.issues[0].message);
  return read.config;
}

/** Each team's guarantee plus a weighted part of the rest, up to its demand, by bisection. */
function sharesOf(demands) {
  const at = (level) =>
    teams.map(({ guarantee, weight }, i) => Math.min(demands[i], guarantee + level * weight));
  let level = 0;
  for (let step = capacity; step > 0.001; step /= 2)
    if (sumOf(at(level + step), Number) <= capacity) level += step;
  return at(level);
}

/** The GPU time that teams held above their fair share, which others therefore lacked. */
function aboveShares(records, stays) {
  const sampleMs = hour / 12;
  const byTeam = (items) =>
    teams.map(({ name }) => sumOf(items, ({ user, amount }) => (user === name ? amount : 0)));
  let gpuMs = 0;
  for (let now = 0; now < periodMs; now += sampleMs) {
    const active = records.filter(
      ({ submittedAt, endedAt }) => submittedAt <= now && now < endedAt,
    );
    const used = byTeam(stays.filter(({ from, to }) => from <= now && now < to));
    const excess = sharesOf(byTeam(active)).map((share, i) => Math.max(0, used[i] - share));
    gpuMs += sampleMs * sumOf(excess, Number);
  }
  return gpuMs;
}

function measure(seed, properties) {
  const random = new Random(seed);
  const jobs = teams.flatMap((team) => [...jobsOf(team, random)]);
  const stays = [];
  const onStay = ({ job, from, to }) =>
    stays.push({ user: job.user, amount: job.groups[0].size.gpu, from, to });
  const records = simulate(
    { name: "lost work", config: configOf(properties), nodes, jobs, resource: "gpu" },
    { profile: "batch", seed, checkpointIntervalMs: hour, maxAttempts: 1000 },
    { onStay },
  ).jobs;
  const failed = records.find(({ outcome }) => outcome !== "done");
  if (failed) throw new Error(`${failed.id} did not finish: ${failed.reason}`);
  return {
    jobs: records.length,
    "capacity lost, %": (100 * sumOf(records, (job) => job.lost)) / (capacity * periodMs),
    evictions: sumOf(records, (job) => job.evictions ?? 0),
    "mean delay, h": sumOf(records, (job) => job.delayMs) / records.length / hour,
    "above fair shares, GPU h": aboveShares(records, stays) / hour,
  };
}

function meanOf(runs) {
  const mean = (name) => Number((sumOf(runs, (run) => run[name]) / runs.length).toFixed(2));
  return Object.fromEntries(Object.keys(runs[0]).map((name) => [name, mean(name)]));
}

const seeds = caseNames.length > 0 ? caseNames.map(Number) : [1, 2, 3, 4, 5, 6, 7, 8];
const hasOtherOption = argv.some((word) => word.startsWith("--") && word !== "--dist");
if (hasOtherOption || !seeds.every(Number.isInteger)) {
  stderr.write("usage: node test/bench/lost-work.mjs [SEED...] [--dist DIR]\n");
  exit(2);
}
for (const [name, properties] of Object.entries(policies)) {
  const runs = seeds.map((seed) => measure(seed, properties));
  const rows = runs.map((run, i) => [`seed ${seeds[i]}`, meanOf([run])]);
  console.log(name);
  console.table({ ...Object.fromEntries(rows), mean: meanOf(runs) });
}
