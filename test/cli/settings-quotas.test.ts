import { expect, test } from "vitest";
import { loadRun } from "../../src/cli/input/load-run.js";
import { readRunSettings } from "../../src/cli/input/run-settings.js";
import { scaleQuotas } from "../../src/sim/edits/scale-quotas.js";
import { shareQuotas, unlimited } from "../../src/sim/edits/share-quotas.js";
import { simulate } from "../../src/sim/run/simulate.js";
import { aJob, aWorkload } from "../sim/run/a-workload.js";
import { Folder } from "../support/folder.js";

const folder = new Folder();
const rows = [0, 3600, 7200].map((start) => `0,${start},3600,8,a\n`).join("");
const file = folder.file("log.csv", `submit,start,run,gpu,team\n${rows}`);
const queues = folder.file(
  "teams.yaml",
  'partitions: [{ queues: [{ name: a, submitacl: "*", resources: { max: { gpu: 8 } } }] }]',
);

function startHours(text: string, more = ""): number[] | string {
  const columns = `submit=submit,run=run,gpu=gpu,queue=team${more}`;
  const workload = { file, nodes: "2xgpu=8", columns };
  const run = loadRun({ workload, settings: readRunSettings(text), seed: 1 });
  if (!run.ok) return "message" in run ? run.message : "";
  return simulate(run.workload, run.settings).jobs.map(({ startedAt }) =>
    Math.round((startedAt ?? Number.NaN) / 3_600_000),
  );
}

test.each([
  ["add-nodes=4", [0, 1, 2]],
  ["quotas=scaled", [0, 1, 2]],
  ["add-nodes=2+quotas=scaled", [0, 0, 1]],
  ["add-nodes=4+quotas=scaled", [0, 0, 0]],
  ["nodes=6xgpu=8+quotas=scaled", [0, 0, 0]],
])("a quota of half the cluster with %s", (text, hours) => {
  expect(startHours(`${queues}+${text}`)).toEqual(hours);
});

test("quotas=observed holds a queue to its recorded peak", () => {
  expect(startHours("as-is", ",start=start")).toEqual([0, 0, 1]);
  expect(startHours("quotas=observed", ",start=start")).toEqual([0, 1, 2]);
  expect(startHours("quotas=observed")).toContain("needs a log with start times");
});

test("scaling reaches limits and tags, and leaves forbidden and unlimited types", () => {
  const bounded = (gpu: number, guaranteed: number, count: number) => {
    const limit = { description: "", users: ["*"], groups: [], maxApplications: count };
    const leaf = {
      name: "a",
      max: { gpu, vcore: unlimited, memory: 0 },
      guaranteed: { gpu: guaranteed },
      limits: [{ ...limit, maxResources: { gpu } }],
    };
    const tags = { "namespace.resourcequota": `{"resources":{"gpu":{"value":${gpu}}}}` };
    const config = { partitions: [{ name: "default", root: { name: "root", queues: [leaf] } }] };
    return { config, jobs: [aJob("j", { tags })] };
  };
  const nodes = ["a", "b", "c"].map((id) => ({ id, capacity: { gpu: 4, vcore: 8, memory: 8 } }));
  const { config, jobs } = bounded(3, 3, 2);
  const scaled = scaleQuotas(aWorkload(jobs, { config, nodes }), nodes.slice(1));
  expect(scaled).toMatchObject(bounded(5, 4, 3));
});

test("an unlimited maximum does not become a guarantee", () => {
  const root = { name: "root", queues: [{ name: "a", max: { gpu: 0, vcore: unlimited } }] };
  expect(shareQuotas({ partitions: [{ name: "default", root }] })).toBeUndefined();
});
