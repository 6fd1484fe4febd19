// Measures how the readers scale: CPU time and peak memory for N and 10 N rows, each in its own
// process. Usage: node test/bench/readers.mjs [FORMAT...]
import { execFileSync } from "node:child_process";
import { closeSync, mkdtempSync, openSync, rmSync, statSync, writeSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { dist, ofBuild } from "./built.mjs";

const nodes = "64xvcore=64,gpu=8,memory=512Gi";
const date = (seconds) => new Date(1772438400_000 + seconds * 1000).toISOString().slice(0, 19);
const runTime = (i) => 60 + ((i * 7919) % 7200);
const some = (count, make) => Array.from({ length: count }, (_, i) => make(i));

function node(i) {
  const allocatable = { cpu: "64", memory: "512Gi", pods: "110" };
  return { kind: "Node", metadata: { name: `n${i}` }, status: { allocatable } };
}

/** About 12 kB as kubectl prints it. One in 100 is pending. */
function pod(i) {
  const pairs = (count) =>
    Object.fromEntries(some(count, (k) => [`example.org/k${k}`, `${i}-${k}`]));
  const container = {
    name: "main",
    image: "example.org/team/trainer:1.2.3",
    env: some(45, (k) => ({ name: `SETTING_${k}`, value: `value-${i}-${k}-of-some-length` })),
    resources: { requests: { cpu: "1", memory: "1Gi" } },
  };
  const isPending = i % 100 === 0;
  return {
    kind: "Pod",
    metadata: {
      name: `pod-${i}`,
      namespace: `team-${i % 20}`,
      creationTimestamp: `${date(i)}Z`,
      labels: pairs(8),
      annotations: pairs(6),
      managedFields: [{ fieldsV1: pairs(60) }],
    },
    spec: {
      schedulerName: "ganger",
      containers: [container],
      nodeName: isPending ? null : `n${i % 1000}`,
    },
    status: {
      phase: isPending ? "Pending" : "Running",
      conditions: some(5, (k) => ({ type: `C${k}`, status: "True", lastTransitionTime: date(i) })),
    },
  };
}

const formats = {
  sacct: {
    header: "JobID|User|Partition|Submit|Start|ElapsedRaw|Timelimit|AllocTRES|State",
    row: (i) =>
      `${i}|u${i % 50}|gpu|${date(i * 60)}|${date(i * 60 + 5)}|${runTime(i)}|04:00:00|` +
      `cpu=8,gres/gpu=${2 + (i % 7)},mem=64G,node=${1 + (i % 2)}|COMPLETED`,
  },
  csv: {
    header: "s,r,g",
    columns: "submit=s,run=r,gpu=g",
    row: (i) => `${date(i * 60)},${runTime(i)},${1 + (i % 8)}`,
  },
  swf: { header: ";", row: (i) => `${i} ${i * 60} 5 ${runTime(i)} 8${" -1".repeat(13)}` },
  pods: {
    rows: 5000,
    header: '{"items":[',
    row: (i) => (i === 0 ? "" : ",") + JSON.stringify(pod(i), null, 4),
    footer: '],"kind":"List"}',
  },
};

function write(path, { header, row, footer = "" }, rows = 0) {
  const file = openSync(path, "w");
  writeSync(file, `${header}\n`);
  for (let i = 0; i < rows; i += 1) writeSync(file, `${row(i)}\n`);
  writeSync(file, footer);
  closeSync(file);
  return path;
}

/** Reads a log, or runs the whole `explain` command on an export. */
async function measure(format, file) {
  const { loadWorkload } = await ofBuild(dist, "cli/input/load-workload.js");
  const { main } = await ofBuild(dist, "cli/ganger.js");
  const before = process.cpuUsage();
  if (format === "pods") {
    const cluster = { kind: "List", items: some(1000, node) };
    const placementrules = [{ name: "tag", value: "namespace", create: true }];
    const partitions = [
      { name: "default", placementrules, queues: [{ name: "root", submitacl: "*" }] },
    ];
    const option = (name, data) =>
      `--${name}=${write(file + name, { header: JSON.stringify(data) })}`;
    const args = [
      "explain",
      `--pods=${file}`,
      option("nodes", cluster),
      option("queues", { partitions }),
    ];
    const code = await main(args, {
      stdout: { write: () => 0 },
      stderr: process.stderr,
      now: () => 0,
    });
    if (code === 2) throw new Error("explain failed");
  } else {
    const read = loadWorkload({ file, nodes, columns: formats[format].columns }, undefined);
    if (!read.ok) throw new Error(read.message);
  }
  const { user, system } = process.cpuUsage(before);
  return { seconds: (user + system) / 1e6, megabytes: process.resourceUsage().maxRSS * 1.024e-3 };
}

function compareSizes(format, folder) {
  const { rows = 50_000 } = formats[format];
  const file = join(folder, "input");
  const [small, large] = [rows, 10 * rows].map((count) => {
    const args = ["--measure", format, write(file, formats[format], count), "--dist", dist];
    return JSON.parse(execFileSync(process.execPath, [fileURLToPath(import.meta.url), ...args]));
  });
  const figure = (key) =>
    `${large[key].toFixed(1)} ${key} (${(large[key] / small[key]).toFixed(1)}x)`;
  const size = `${10 * rows} rows, ${Math.round(statSync(file).size / 1e6)} MB`;
  console.log(`${format}: ${size}: ${figure("seconds")}, ${figure("megabytes")}`);
}

const args = process.argv.slice(2);
if (args[0] === "--measure") console.log(JSON.stringify(await measure(args[1], args[2])));
else {
  const folder = mkdtempSync(join(tmpdir(), "ganger-"));
  const named = args.filter((arg) => Object.hasOwn(formats, arg));
  try {
    for (const format of named.length > 0 ? named : Object.keys(formats))
      compareSizes(format, folder);
  } finally {
    rmSync(folder, { recursive: true });
  }
}
