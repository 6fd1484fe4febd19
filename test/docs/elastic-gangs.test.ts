import { spawnSync } from "node:child_process";
import { chmodSync, readFileSync } from "node:fs";
import { delimiter, join } from "node:path";
import ts from "typescript";
import { expect, test } from "vitest";
import { parse } from "yaml";
import { readArguments } from "../../src/cli/arguments.js";
import { createScheduler, jobRequests, machineRequest } from "../../src/host/index.js";
import { listAllocations } from "../../src/index.js";
import { readScenario, simulate } from "../../src/sim/index.js";
import { ManualClock } from "../../src/testing/index.js";
import { each, open, queuesOf } from "../pool/machines.js";
import { ganger, gangerLater } from "../support/cli.js";
import { Folder } from "../support/folder.js";
import { blockIn, readPage, sectionNamed, tableIn } from "../support/markdown.js";
import { runOnFakeTimers } from "../support/run-example.js";
import { costly } from "../support/tiers.js";

const page = readPage("guides/elastic-gangs.md");
const folder = new Folder();
const hour = 3_600_000;
const scenario = blockIn(sectionNamed(page, "Choosing a guarantee"), "yaml");

/** The arguments of a section's command, with its files in the folder. */
const commandIn = (section) =>
  blockIn(section, "sh")
    .trim()
    .split(" ")
    .slice(2)
    .map((word) => (word.endsWith(".yaml") ? `${folder.path}/${word}` : word));

/** One job `rl`, alone on so many nodes. */
function runAlone(count: number, more = {}, faults?: object[]) {
  const { nodes, defaults, applications } = parse(scenario);
  const job = { ...applications[0], count: 1, ...more };
  const stays = [];
  const read = readScenario({
    nodes: [{ ...nodes[0], count }],
    defaults,
    applications: [job],
    ...(faults && { faults }),
  });
  return { ...simulate(read, {}, { onStay: (stay) => stays.push(stay) }).jobs[0], stays };
}

test("the job starts on three nodes, and its other rollouts follow", () => {
  const { stays, ...record } = runAlone(3);
  expect(record).toMatchObject({ outcome: "done", startedAt: 0, amount: 49, delayMs: 16 * hour });
  expect(stays.filter(({ from }) => from === 0)).toHaveLength(2 + 1 + 7);
});

test("on a full cluster, a trainer that loses its node evicts eight rollouts", () => {
  const { nodeID } = runAlone(4).stays.find(({ group }) => group.name === "trainer");
  const faults = [{ node: nodeID, at: "1h" }];
  const { stays, attempts } = runAlone(4, { disruption: "member" }, faults);
  const evicted = stays.filter(({ end }) => end === "evicted").map(({ group }) => group.name);
  expect([attempts, evicted]).toEqual([1, Array(8).fill("rollout")]);
  const trainers = stays.filter(({ group }) => group.name === "trainer");
  expect(Math.max(...trainers.map(({ from }) => from))).toBeLessThan(hour + 60_000);
  expect(runAlone(4, {}, faults).attempts).toBe(2);
});

test("the comparison of guarantees gives the table", { ...costly, timeout: 600_000 }, async () => {
  const section = sectionNamed(page, "Choosing a guarantee");
  folder.file("rl.yaml", scenario);
  for (const gpus of [8, 24, 48]) {
    const queues = blockIn(section, "yaml", 1).replace("40", `${64 - gpus}`);
    folder.file(`rl-${gpus}.yaml`, queues.replace("24", `${gpus}`));
  }
  const { stdout } = await gangerLater(...commandIn(section), "--threads", "1");
  const tables = stdout.split("\n\n").filter((text) => text.startsWith("interruptions under"));
  const rows = tables.map((text) => {
    const [[title], , lab, rl] = text.split("\n").map((line) => line.split(/ {2,}/));
    return [title.split("/").at(-1), rl[2], rl[4], lab[2]];
  });
  expect(rows).toEqual(tableIn(section));
});

test("the PyTorchJob runs on 24 GPUs", () => {
  const section = sectionNamed(page, "Simulating a manifest");
  folder.file("torch.yaml", blockIn(section, "yaml"));
  const { code, stdout, stderr } = ganger(...commandIn(section));
  expect([code, stderr]).toEqual([0, ""]);
  expect(stdout).toMatch(/^all +1 +1 +0\.0 s .*^makespan +02:00:00$/ms);
  expect(stdout).toMatch(/^queue +delay mean .*^all +01:00:00 +01:00:00 +0 /ms);
});

const programs = ["In the job pool", "In your own shim"];

test.each(programs)("the program of %s prints what the page shows", async (title) => {
  const section = sectionNamed(page, title);
  const lines = await runOnFakeTimers(blockIn(section, "ts"));
  expect(lines).toEqual(blockIn(section, "text").trimEnd().split("\n"));
});

test("the programs type-check", costly, () => {
  const root = join(import.meta.dirname, "../..");
  const files = programs.map((title, i) =>
    folder.file(`program-${i}.mts`, blockIn(sectionNamed(page, title), "ts")),
  );
  const program = ts.createProgram(files, {
    target: ts.ScriptTarget.ESNext,
    module: ts.ModuleKind.Preserve,
    paths: { "ganger/host": [join(root, "src/host/index.ts")] },
    typeRoots: [join(root, "node_modules/@types")],
    types: ["node"],
    strict: true,
  });
  const errors = files.flatMap((file) =>
    program.getSemanticDiagnostics(program.getSourceFile(file)),
  );
  expect(errors.map(({ messageText }) => messageText)).toEqual([]);
});

test("the id of a cancelled replica starts nothing", async () => {
  const { pool, machines } = await open({});
  const replica = { id: "replica", each, service: true };
  const first = await pool.submit(replica);
  await first.cancel();
  await first.ended;
  const starts = machines.started.length;
  expect((await pool.submit(replica)).state).toBe("cancelled");
  expect(machines.started).toHaveLength(starts);
});

/** Runs the script for torchrun with mocks, and returns the commands that it has called. */
function runElasticScript(variables: object, ending = ":"): string[] {
  const calls = folder.file("calls", "");
  for (const [name, last] of [
    ["ganger", "echo extra"],
    ["torchrun", ending],
  ])
    chmodSync(folder.file(name, `#!/bin/sh\necho ${name} "$@" >> calls\n${last}\n`), 0o755);
  folder.file("elastic.sh", blockIn(sectionNamed(page, "With torchrun"), "sh"));
  const PATH = folder.path + delimiter + process.env["PATH"];
  const env = { PATH, MASTER_ADDR: "first", MASTER_PORT: "20000", ...variables };
  spawnSync("sh", ["elastic.sh"], { cwd: folder.path, env });
  return readFileSync(calls, "utf8").trimEnd().split("\n");
}

const joinsFirst = expect.stringMatching(/^torchrun .* --rdzv-endpoint first:20000 /);

test.each([
  ["ends", ":"],
  ["is stopped", "kill $PPID"],
])("rank 0 submits the optional nodes, and cancels them when it %s", (_, ending) => {
  const [submission, ...rest] = runElasticScript({ RANK: "0" }, ending);
  expect(submission).toMatch(/--priority -1 .* ENDPOINT=first:20000 -- sh elastic.sh$/);
  expect(readArguments(submission.split(" ").slice(1))).toMatchObject({ ok: true });
  expect(rest).toEqual([joinsFirst, "ganger pool cancel extra"]);
});

test.each([
  ["another rank", { RANK: "1" }],
  ["an optional node", { RANK: "0", MASTER_ADDR: "other", ENDPOINT: "first:20000" }],
])("%s only joins the rendezvous of rank 0", (_, variables) => {
  expect(runElasticScript(variables)).toEqual([joinsFirst]);
});

/** A scheduler with 16 GPUs and one queue, which confirms each preemption at once. */
function sixteenGpus(queue: object) {
  const clock = new ManualClock();
  const warnings: string[] = [];
  const queues = queuesOf({ name: "jobs", ...queue });
  const scheduler = createScheduler({ queues, clock, warn: (text) => warnings.push(text) });
  scheduler.on("releasedAllocations", ({ releases }) => {
    const victims = releases.filter(({ preemption }) => preemption);
    scheduler.submit(victims.map((victim) => ({ kind: "releaseAllocation", ...victim })));
  });
  scheduler.submit([machineRequest({ name: "n", capacity: { gpu: 16 } })]);
  /** Submits the requests, and counts the members of each job a minute later. */
  const sizesAfter = (requests) => {
    scheduler.submit(requests);
    clock.moveTo(clock.now() + 60_000);
    const sizes = {};
    for (const { applicationID: id } of listAllocations(scheduler.state))
      sizes[id] = (sizes[id] ?? 0) + 1;
    return sizes;
  };
  return { sizesAfter, warnings };
}

function elasticJob(id: string, least: number, most: number, priority = 0) {
  const job = { id, queue: "root.jobs", each: { gpu: 1 }, priority };
  const [, ...asks] = jobRequests({ ...job, members: most });
  return [jobRequests({ ...job, members: least })[0], ...asks];
}

const withinQueue = { properties: { "preemption.withinqueue": "enabled" } };

test("only the application of the smaller job fits a queue below the maximum size", () => {
  const { sizesAfter, warnings } = sixteenGpus({ resources: { max: { gpu: 8 } } });
  const [application, ...asks] = elasticJob("lowered", 32, 32);
  const { gang } = elasticJob("lowered", 2, 32)[0];
  expect(sizesAfter([{ ...application, gang }, ...asks])).toEqual({});
  expect(warnings[0]).toMatch(/rejected/);
  expect(sizesAfter(elasticJob("recipe", 2, 32))).toEqual({ recipe: 8 });
});

test("an urgent job evicts a whole gang of lower priority to grow", () => {
  const { sizesAfter } = sixteenGpus(withinQueue);
  expect(sizesAfter(elasticJob("low", 8, 8))).toEqual({ low: 8 });
  expect(sizesAfter(elasticJob("urgent", 2, 16, 10))).toEqual({ urgent: 16 });
});

test.each([{}, withinQueue])("the first of two equal jobs takes the idle GPUs in %j", (queue) => {
  const requests = ["first", "second"].flatMap((id) => elasticJob(id, 2, 16));
  expect(sixteenGpus(queue).sizesAfter(requests)).toEqual({ first: 14, second: 2 });
});
