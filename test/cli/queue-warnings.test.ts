import { expect, test } from "vitest";
import { gangerLater } from "../support/cli.js";
import { Folder } from "../support/folder.js";
import { leafFile } from "../support/queue-files.js";

const folder = new Folder();
let fileCount = 0;
const write = (content: object) => folder.file(`${fileCount++}.yaml`, JSON.stringify(content));

async function run(...args: string[]) {
  const { code, stderr } = await gangerLater(...args);
  return { code, warnings: stderr.split("\n").filter((line) => line.includes("warning: ")) };
}

const scenario = (leaf: object, job = {}, settings = {}) =>
  write({
    queues: leafFile(leaf),
    settings,
    nodes: [{ name: "n", capacity: { gpu: 8 } }],
    applications: [
      { name: "j", members: 2, queue: "root.a", size: { gpu: 2 }, runTime: "1h", ...job },
    ],
  });

const misspelled = { properties: { "preemption.polcy": "disabled" } };
const [wrong, right] = [write(leafFile(misspelled)), write(leafFile({}))];
const nodes = write({
  metadata: { name: "n" },
  apiVersion: "v1",
  kind: "Node",
  status: { allocatable: { "nvidia.com/gpu": "8" } },
});
const cluster = ["--nodes", nodes, "--pods", write({ apiVersion: "v1", kind: "List", items: [] })];

test.each([
  ["simulate", scenario(misspelled)],
  ["simulate", scenario(misspelled), "--queues", wrong],
  ["compare", "batch", "modern", "--workload", scenario(misspelled), "--threads", "1"],
  ["size", scenario(misspelled), "--threads", "1", "--target", "p95=4h"],
  ["explain", ...cluster, "--queues", wrong],
  ["what-if", ...cluster, "--queues", right, "--new-queues", wrong],
])("%s prints a warning of the queues once (%#)", async (...args) => {
  const { warnings } = await run(...args);
  expect(warnings.filter((line) => line.includes("did you mean preemption.policy?"))).toHaveLength(
    1,
  );
});

test("queues that --queues replaces give no warning", async () => {
  expect(await run("simulate", scenario(misspelled), "--queues", right)).toEqual({
    code: 0,
    warnings: [],
  });
});

test("a dry run reports a quota on gpu beside nodes with nvidia.com/gpu", async () => {
  const queues = write(leafFile({ resources: { max: { gpu: 2 } } }));
  const { warnings } = await run("explain", ...cluster, "--queues", queues);
  expect(warnings).toEqual([expect.stringContaining('write "nvidia.com/gpu"')]);
});

test("validate --strict refuses preemption.enabled as a property", async () => {
  const queues = write(leafFile({ properties: { "preemption.enabled": "false" } }));
  expect((await run("validate", "--strict", queues)).code).toBe(1);
});

const owner = { resources: { guaranteed: { gpu: 8 } } };

test.each([
  [1, owner, {}, {}],
  [1, { properties: { "preemption.withinqueue": "enabled" } }, {}, {}],
  [0, {}, {}, {}],
  [0, owner, { disruption: "gang" }, {}],
  [0, owner, {}, { profile: "batch" }],
  [0, owner, {}, { startGate: "quota" }],
])("%i warnings advise batch for %j, %j and %j", async (count, leaf, job, settings) => {
  const warnings = Array(count).fill(expect.stringContaining("use the profile batch"));
  expect(await run("simulate", scenario(leaf, job, { profile: "classic", ...settings }))).toEqual({
    code: 0,
    warnings,
  });
});

test("what-if compares the new queues with the nodes", async () => {
  const queues = write(leafFile({ resources: { max: { gpu: 2 } } }));
  const { warnings } = await run("what-if", ...cluster, "--queues", right, "--new-queues", queues);
  expect(warnings).toEqual([expect.stringContaining('write "nvidia.com/gpu"')]);
});
