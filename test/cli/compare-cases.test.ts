import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ganger, gangerLater } from "../support/cli.js";
import { Folder } from "../support/folder.js";
import { costly, slow } from "../support/tiers.js";

const folder = new Folder();
const hour = 3_600_000;

/** The options that run a log with the rows `submit,run,gpu,queue` on 8-GPU nodes. */
function log(rows: string, nodes: number, last = "queue"): string[] {
  const file = folder.file("log.csv", `submit,run,gpu,${last}\n${rows}`);
  const columns = `--columns=submit=submit,run=run,gpu=gpu,${last}=${last}`;
  return ["--workload", file, columns, `--nodes=${nodes}xgpu=8`, "--threads=1", "--seeds=3"];
}

async function compare(...args: string[]) {
  return JSON.parse((await gangerLater("compare", ...args, "--json")).stdout);
}

function quotas(vision: number, speech: number): string {
  const queues = Object.entries({ vision, speech }).map(([name, gpu]) => ({
    name,
    resources: { max: { gpu } },
  }));
  const partitions = [{ name: "default", queues: [{ name: "root", submitacl: "*", queues }] }];
  return folder.file(`quota-${vision}.yaml`, JSON.stringify({ partitions }));
}

test("a quota that helps one team and hurts another has no winner", slow, async () => {
  const rows = "0,3600,8,vision\n".repeat(24) + "0,36000,8,speech\n".repeat(2);
  const { winner, verdict } = await compare(quotas(16, 16), quotas(24, 8), ...log(rows, 4));
  expect(winner).toBeNull();
  expect(verdict).toContain("but longer for queue root.speech (0 s to 5.0 h)");
});

test("a certain gain of 8 % is reported", costly, async () => {
  const backlog = log("0,36000,8,a\n".repeat(200), 12);
  const { winner, verdict } = await compare("as-is", "add-nodes=1", ...backlog);
  expect(winner).toBe("add-nodes=1");
  expect(verdict).toContain("the mean wait falls by 6.4 h (8 %)");
});

test("a gain that depends on a near tie in the log is uncertain", slow, async () => {
  const rows = "0,36000,8,a\n1,600,8,a\n360000,600,8,a\n";
  const { settings } = await compare(
    "as-is",
    "add-nodes=1",
    ...log(rows, 1).slice(0, -1),
    "--seeds=12",
  );
  expect(settings[1].figures.wait.difference.margin).toBeGreaterThan(hour / 2);
});

test("all settings get the same perturbed workload", async () => {
  const rows = "0,36000,8,a\n1,600,8,a\n360000,600,8,a\n";
  const { settings } = await compare("as-is", "load=1", ...log(rows, 1));
  expect(settings[1].runs).toEqual(settings[0].runs);
  expect(settings[0].runs[0]).not.toEqual(settings[0].runs[1]);
});

// On two nodes, the third job waits 6 h.
test.each([
  ["remove-nodes=1", 16],
  ["add-nodes=1xgpu=4", 6],
  ["add-nodes=1xgpu=16", 0],
  ["nodes=4xgpu=4", 6],
  ["nodes=1xgpu=16+1xgpu=8+sort=fifo", 0],
  ["load=2", 8],
])("under %s the longest wait is %d h", async (setting, hours) => {
  const rows = "0,36000,8,a\n0,36000,8,a\n14400,36000,8,a\n";
  const { settings } = await compare("as-is", setting, ...log(rows, 2), "--exact");
  const { name, jobs, wait } = settings[1].sizes[1];
  expect([name, jobs]).toEqual(["up to 8 gpu", 3]);
  expect(wait.max.mean / hour).toBeCloseTo(hours, 1);
});

test.each([
  ["remove-nodes=2", "less than the number of nodes (2)"],
  ["add-nodes=1xgpus=8", "no resource 'gpus', only gpu"],
  ["nodes=2xvcore=8", "have no 'gpu'"],
  ["load=2", "all jobs arrive at the same time"],
  ["quotas=shared", "no queue has a maximum"],
  ["checkpoint=often", "checkpoint must be none or"],
  ["load=120%", "load must be a factor"],
  ["topology=required:rack", "no node has the label 'rack'"],
  ["topology=rack", "topology must be none"],
])("%s is rejected", async (setting, message) => {
  const { code, stderr } = await gangerLater("compare", "as-is", setting, ...log("0,60,1,a\n", 2));
  expect([code, stderr]).toEqual([2, expect.stringContaining(message)]);
});

test("no CSV cell starts a formula", async () => {
  const rows = ["=1+1", "@SUM(A1)", "+1+1", "-1+1", "a;=1"].map((id) => `0,60,1,${id}\n`);
  const csv = join(folder.path, "rows.csv");
  await compare("as-is", "add-nodes=1", ...log(rows.join(""), 1, "id"), "--csv", csv);
  expect(readFileSync(csv, "utf8")).toContain("as-is,1,'=1+1,");
  expect(readFileSync(csv, "utf8")).not.toMatch(/[,;]"?[=@+-]/);
});

test("recorded and simulated waits of the same jobs are shown side by side", slow, async () => {
  const rows = [7200, 10_800, -1].map(
    (wait, i) => `${i + 1} 0 ${wait} 3600 1 -1 -1 1 -1 -1 1 1 1 -1 1 -1 -1 -1\n`,
  );
  const file = folder.file("log.swf", `; MaxNodes: 1\n; MaxProcs: 1\n${rows.join("")}`);
  expect(ganger("simulate", file).stdout).toMatch(
    /recorded +2 +02:30:00 .*\n +simulated +2 +00:30:00/,
  );
  const args = ["as-is", "add-nodes=1", "--workload", file, "--threads=1"];
  const { stdout } = await gangerLater("compare", ...args);
  expect(stdout).toMatch(/calibration of as-is\n.*\nall jobs +2 +2.5 h +2.0 h +3.0 h +30 min/);
});

test("a required level trades waiting time for fewer domains", slow, async () => {
  // Two gangs of three nodes leave one node free in each rack of four.
  const rows = "0,36000,24,a\n0,36000,24,a\n0,36000,16,a\n";
  const args = log(rows, 8).map((arg) => arg.replace("xgpu=8", "xgpu=8,rack:4"));
  const { winner, verdict, settings } = await compare(
    "topology=preferred:rack",
    "topology=required:rack",
    ...args,
  );
  expect(settings).toMatchObject(
    [1.33, 1].map((mean) => ({ domains: [{ level: "rack", mean: expect.closeTo(mean) }] })),
  );
  expect(verdict).toContain("rises by 3.3 h. Gangs span 1.00 rack domains instead of 1.33.");
  expect(winner).toBeNull();
});

test("seed 1 is the workload as it is, without a warning", async () => {
  const options = log("0,36000,8,a\n1,600,8,a\n360000,600,8,a\n", 1);
  const [exact, perturbed] = [1, 2].map((seed) => {
    const out = folder.file(`seed-${seed}.json`, "");
    ganger("simulate", ...options.slice(1, 4), `--seed=${seed}`, "--out", out);
    return JSON.parse(readFileSync(out, "utf8")).metrics.wait.max;
  });
  expect(exact).toBe(35_999_000);
  expect(perturbed).not.toBe(exact);
  expect((await gangerLater("compare", "as-is", "add-nodes=1", ...options)).stderr).toBe("");
});

test("node-sort applies with a queues file on nodes that have only GPUs", () => {
  const options = log("0,3600,1,vision\n0,3600,1,vision\n1,60,8,vision\n", 2).slice(1, 4);
  const waits = ["binpacking", "fair"].map((policy) => {
    const settings = ["--queues", quotas(16, 16), "--set", `node-sort=${policy}`];
    return JSON.parse(ganger("simulate", ...options, ...settings, "--json").stdout).total.wait.max;
  });
  expect(waits).toEqual([0, 3_599_000]);
});

test("exact and perturbed results of one seed give a warning", async () => {
  const run = ["simulate", ...log("0,60,1,a\n", 1).slice(1, 4), "--seed=2"];
  const results = join(folder.path, "mixed");
  ganger(...run, "--exact", "--out", join(results, "1.json"));
  ganger(...run, "--set=sort=due", "--out", join(results, "2.json"));
  expect((await gangerLater("compare", "--from", results)).stderr).toContain(
    "the workloads differ: exact runs are paired with perturbed runs for seed 2",
  );
});

test("size classes follow the width that an autoscaler can reach, under all settings", async () => {
  const file = folder.file(
    "autoscaled.yaml",
    `nodes: [{ name: n, capacity: { gpu: 8 } }]
autoscaler: { name: spot, most: 15, capacity: { gpu: 8 }, startUp: 3m, idle: 10m }
defaults: { size: { gpu: 8 }, runTime: 1h }
applications: [{ name: pair, members: 2 }, { name: wide, members: 12 }]`,
  );
  const { settings } = await compare(
    ...["as-is", "add-nodes=1", "--workload", file, "--threads=1", "--seeds=1"],
  );
  const simulated = JSON.parse(ganger("simulate", file, "--json").stdout);
  for (const { sizes } of [...settings, simulated]) {
    expect(sizes.slice(2)).toMatchObject([
      { name: "up to 32 gpu", jobs: 1 },
      { name: "above 32 gpu", jobs: 1 },
    ]);
  }
});
