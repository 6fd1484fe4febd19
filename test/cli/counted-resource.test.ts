import { existsSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";

const folder = new Folder();
const list = (name: string, items: object[]): string =>
  folder.file(name, JSON.stringify({ apiVersion: "v1", kind: "List", items }));
const simulate = (...args: string[]) => JSON.parse(ganger("simulate", ...args, "--json").stdout);

/** Four Jobs of an hour, each with 4 cores and 8 accelerators, and a node with 8 beside a larger one without. */
function manifests(type: string, beside: object = {}, cores = [4, 4, 4, 4]): string[] {
  const nodes = [
    { cpu: "128", ...beside },
    { cpu: "64", [type]: "8" },
  ].map((resources, i) => ({
    apiVersion: "v1",
    kind: "Node",
    metadata: { name: `node${i}` },
    status: { allocatable: { ...resources, pods: "110" } },
  }));
  const jobs = cores.map((cpu, i) => {
    const containers = [{ name: "main", resources: { limits: { cpu, [type]: 8 } } }];
    const spec = { template: { spec: { restartPolicy: "Never", containers } } };
    return { apiVersion: "batch/v1", kind: "Job", metadata: { name: `job${i}` }, spec };
  });
  return [list("jobs.json", jobs), "--nodes", list("nodes.json", nodes), "--run-time", "1h"];
}

describe.each(["amd.com/gpu", "google.com/tpu", "habana.ai/gaudi", "example.com/gpu"])(
  "%s",
  (type) => {
    test("is counted, and add-nodes copies its node", () => {
      const { resource, total } = simulate(...manifests(type), "--set", "add-nodes=3");
      expect([resource, total.hours, total.wait.mean]).toEqual([type, 32, 0]);
    });

    test("is counted although a node lists zero GPUs of NVIDIA", () => {
      expect(simulate(...manifests(type, { "nvidia.com/gpu": "0" })).resource).toBe(type);
    });

    test("is not counted if no job requests it", () => {
      const file = folder.file(
        "idle.yaml",
        `nodes: [{ name: n, capacity: { ${type}: 1, vcore: 8 } }]
applications: [{ name: a, members: 1, size: { vcore: 4 }, runTime: 1h }]`,
      );
      expect(simulate(file).total.hours).toBe(4);
    });

    test("comes after NVIDIA's GPUs, and the summary then names it", () => {
      expect(ganger("simulate", ...manifests(type, { "nvidia.com/gpu": "1" })).stdout).toContain(
        `not counted   4 jobs; for their hours and utilisation, use --resource ${type}\n`,
      );
      expect(simulate(...manifests(type, { "nvidia.com/gpu": "1" })).resource).toBe(
        "nvidia.com/gpu",
      );
    });
  },
);

const scenario = `nodes: [{ name: n, capacity: { gpu: 1, vcore: 8 } }]
applications: [{ name: a, count: 4, members: 1, size: { gpu: 1, vcore: 4 }, runTime: 1h }]
settings: { createDelay: 0s, confirmDelay: 0s }`;
const pods = `name,cpu_milli,memory_mib,num_gpu,gpu_milli\n${"p,4000,0,1,1000\n".repeat(4)}`;
const swf = [1, 2, 3, 4]
  .map((id) => `${id} 0 0 3600 4 -1 -1 4 3600 -1 1 1 1 1 1 1 -1 -1\n`)
  .join("");

test.each([
  ["manifests", () => manifests("amd.com/gpu")],
  ["a scenario", () => [folder.file("scenario.yaml", scenario)]],
  ["a pod list", () => [folder.file("pods.csv", pods), "--nodes", "1xgpu=1000,vcore=8"]],
  ["SWF", () => [folder.file("log.swf", swf), "--nodes", "1xgpu=1,vcore=8"]],
])("--resource counts the same schedule of %s in cores", (_, argumentsOf) => {
  const args = argumentsOf();
  const { hours, wait } = simulate(...args, "--resource=vcore").total;
  expect([hours, wait]).toEqual([16, simulate(...args).total.wait]);
  expect(ganger("simulate", ...args, "--resource=cores").stderr).toMatch(
    /--resource must be one of .*vcore, not .cores./,
  );
});

test("the hours of a skipped Job are those of --resource", () => {
  const args = manifests("amd.com/gpu", {}, [4, 100]);
  expect(ganger("simulate", ...args, "--resource=vcore").stderr).toContain("100 core hours");
});

test("the report of a trace counts --resource", () => {
  const [trace, out] = [join(folder.path, "run.jsonl"), join(folder.path, "run.html")];
  ganger("simulate", folder.file("scenario.yaml", scenario), "--trace", trace);
  const report = (type: string) => ganger("report", trace, "--out", out, "--resource", type);
  expect([report("cores").stderr, existsSync(out)]).toEqual([
    expect.stringContaining("--resource must be one of gpu, vcore"),
    false,
  ]);
  expect(report("vcore").stdout).toContain("vcore hours");
});
