// What windows and flavors gain. Run it after `npm run build` with one of
//   node test/bench/capacity.mjs windows KTH-SP2-1996-filtered.swf.gz
//   node test/bench/capacity.mjs flavors FOLDER, with the lists `openb_*.csv` of Alibaba's trace
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { exit, stderr } from "node:process";
import { gunzipSync } from "node:zlib";
import { caseNames, dist, ofBuild } from "./built.mjs";

const { readOpenb, readOpenbNodes, readSwf, simulate } = await ofBuild(dist, "sim/index.js");
const { podTags } = await ofBuild(dist, "constraints/index.js");
const { Random } = await ofBuild(dist, "sim/random.js");

const hour = 3_600_000;
const day = 24 * hour;
const sumOf = (items, figureOf) => items.reduce((sum, item) => sum + figureOf(item), 0);

/** All nodes stop for 8 hours every 14 days. A job that is killed starts again. */
function windows(file) {
  const bytes = readFileSync(file);
  const read = readSwf(`${file.endsWith(".gz") ? gunzipSync(bytes) : bytes}`);
  if (!read.ok) throw new Error(read.message);
  const jobs = read.workload.jobs.filter(({ submitAt }) => submitAt < 112 * day);
  const stops = Array.from({ length: 8 }, (_, i) => (i + 1) * 14 * day);
  const run = (policy, { noticeMs, drainMs }) => {
    const { nodes } = read.workload;
    const faults = stops.flatMap((at) =>
      nodes.map(({ id }) => ({ nodeID: id, at, backAfterMs: 8 * hour, noticeMs })),
    );
    // A drained node is one that a filter refuses.
    let now = 0;
    const isDrained = () => stops.some((at) => at - drainMs <= now && now < at);
    const drain = { key: "drain", refuse: () => (isDrained() ? "drained" : undefined) };
    const settings = {
      ...read.settings,
      ...(drainMs && { callbacks: { conditionsOf: () => drain } }),
    };
    const onProgress = ({ nextAt }) => {
      now = nextAt;
    };
    const records = simulate({ ...read.workload, jobs, faults }, settings, { onProgress }).jobs;
    const killed = jobs.filter((_, i) => records[i].broken > 0);
    const waitMs = sumOf(records, (job) => job.startedAt - job.submittedAt);
    return {
      policy,
      done: records.filter(({ outcome }) => outcome === "done").length,
      "mean wait, h": (waitMs / jobs.length / hour).toFixed(2),
      killed: killed.length,
      "within their limit": killed.filter((job) => job.groups[0].runsForMs <= job.runTimeLimitMs)
        .length,
    };
  };
  console.log(`${jobs.length} jobs`);
  console.table([
    run("no notice", {}),
    run("drain of 60 h", { drainMs: 60 * hour }),
    run("window", { noticeMs: 14 * day }),
  ]);
}

const teams = ["t0", "t1", "t2", "t3"];
const [load, meanRunMs, periodMs] = [0.9, 8 * hour, 2 * day];

/** Deals out the models, largest first, so that each team owns a quarter of all GPUs. */
function purchasesOf(capacity) {
  const quarter = Math.ceil(sumOf([...capacity.values()], (gpus) => gpus) / teams.length);
  const purchases = [];
  let dealt = 0;
  for (const [model, all] of [...capacity].sort((a, b) => b[1] - a[1])) {
    for (let left = all; left > 0;) {
      const gpus = Math.min(left, quarter - (dealt % quarter));
      purchases.push({ team: teams[Math.floor(dealt / quarter)], model, gpus });
      [dealt, left] = [dealt + gpus, left - gpus];
    }
  }
  return purchases;
}

/** Each purchase brings its own load. A third of it needs that model, and the rest takes any. */
function jobsOf(purchases, sizes, widest, seed) {
  const random = new Random(seed);
  const exponential = (mean) => Math.ceil(-mean * Math.log(1 - random.part()));
  return purchases.flatMap(({ team, model, gpus }) => {
    const fitting = sizes.filter((size) => size <= widest.get(model));
    const gapMs = (meanRunMs * sumOf(fitting, (size) => size)) / fitting.length / (load * gpus);
    const jobs = [];
    for (let at = exponential(gapMs); at < periodMs; at += exponential(gapMs)) {
      const gpu = fitting[Math.floor(random.part() * fitting.length)];
      const needs = random.part() < 1 / 3 ? model : undefined;
      const tags = needs && podTags({ constraints: { nodeSelector: { "gpu-model": model } } });
      const groups = [
        { name: "pod", members: 1, size: { gpu }, runsForMs: exponential(meanRunMs), tags },
      ];
      const id = `${team}-${model}-${jobs.length}`;
      jobs.push({
        id,
        queue: `root.${team}`,
        user: team,
        submitAt: at,
        gang: false,
        groups,
        needs,
        placeholderTimeoutMs: null,
        style: "Hard",
      });
    }
    return jobs;
  });
}

function configOf(purchases, hasFlavors) {
  const queues = teams.map((name) => {
    const own = purchases.filter(({ team }) => team === name);
    const byModel = Object.fromEntries(own.map(({ model, gpus }) => [`gpu@${model}`, gpus]));
    return { name, guaranteed: hasFlavors ? byModel : { gpu: sumOf(own, ({ gpus }) => gpus) } };
  });
  const models = [...new Set(purchases.map(({ model }) => model))];
  const flavors = models.map((name) => ({ name, nodeLabels: { "gpu-model": name } }));
  const root = { name: "root", submitAcl: "*", queues };
  return {
    partitions: [
      { name: "default", root, ...(hasFlavors && { flavorResources: ["gpu"], flavors }) },
    ],
  };
}

/** Adds up the time for which jobs wait although they fit what their team owns and does not use. */
function measure(workload, purchases) {
  const jobs = new Map(workload.jobs.map((job) => [job.id, job]));
  const models = new Map(workload.nodes.map(({ id, attributes }) => [id, attributes["gpu-model"]]));
  const unused = purchases.map((each) => ({ ...each }));
  const [waiting, running] = [new Set(), new Map()];
  const charge = (job, sign) => {
    const own = unused.find(({ team, model }) => team === job.user && model === running.get(job));
    if (own) own.gpus -= sign * job.groups[0].size.gpu;
  };
  const isOwed = ({ user, needs, groups }) =>
    unused.some(
      ({ team, model, gpus }) =>
        team === user && (needs ?? model) === model && gpus >= groups[0].size.gpu,
    );
  let owedMs = 0;
  const onCall = (_, requests, { newAllocations }) => {
    for (const { kind, applicationID } of requests) {
      const job = jobs.get(applicationID);
      if (kind === "ask") waiting.add(job);
      if (kind !== "releaseAllocation") continue;
      charge(job, -1);
      running.delete(job);
    }
    for (const { applicationID, nodeID } of newAllocations) {
      const job = jobs.get(applicationID);
      waiting.delete(job);
      running.set(job, models.get(nodeID));
      charge(job, 1);
    }
  };
  const onProgress = ({ now, nextAt }) => {
    owedMs += ((nextAt ?? now) - now) * [...waiting].filter(isOwed).length;
  };
  const records = simulate(
    workload,
    { profile: "batch", maxAttempts: 1000 },
    { onCall, onProgress },
  ).jobs;
  return {
    jobs: records.length,
    "wait in guarantee, h": (owedMs / hour).toFixed(1),
    "all first waits, h": (sumOf(records, (job) => job.startedAt - job.submittedAt) / hour).toFixed(
      1,
    ),
    evictions: sumOf(records, (job) => job.evictions ?? 0),
  };
}

/** The trace's GPU nodes, and the sizes of its pods in whole GPUs. */
function flavors(folder) {
  const read = (name) => readFileSync(join(folder, name), "utf8");
  const all = readOpenbNodes(read("openb_node_list_all_node.csv"));
  const pods = readOpenb(read("openb_pod_list_multigpu50.csv"), { nodes: all }).workload.jobs;
  const sizes = pods.map(({ groups }) => Math.ceil(groups[0].size.gpu / 1000)).filter(Boolean);
  const nodes = all
    .filter((node) => node.capacity.gpu)
    .map((node) => ({ ...node, capacity: { gpu: node.capacity.gpu / 1000 } }));
  const [capacity, widest] = [new Map(), new Map()];
  for (const node of nodes) {
    const model = node.attributes["gpu-model"];
    capacity.set(model, (capacity.get(model) ?? 0) + node.capacity.gpu);
    widest.set(model, Math.max(widest.get(model) ?? 0, node.capacity.gpu));
  }
  const purchases = purchasesOf(capacity);
  console.log(`${nodes.length} nodes`, capacity);
  for (const seed of [1, 2, 3]) {
    const jobs = jobsOf(purchases, sizes, widest, seed);
    for (const name of ["plain", "flavors"]) {
      const config = configOf(purchases, name === "flavors");
      console.log(
        `seed ${seed}`,
        name,
        JSON.stringify(measure({ name, config, nodes, jobs, resource: "gpu" }, purchases)),
      );
    }
  }
}

const [name, path] = caseNames;
const run = { windows, flavors }[name];
if (run === undefined || path === undefined) {
  stderr.write("usage: node test/bench/capacity.mjs windows LOG | flavors FOLDER\n");
  exit(2);
}
run(path);
