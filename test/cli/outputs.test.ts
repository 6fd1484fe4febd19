import { lstatSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ganger, gangerLater } from "../support/cli.js";
import { Folder } from "../support/folder.js";

const folder = new Folder();

const scenario = `
nodes: [{ name: n, capacity: { gpu: 4 } }]
defaults: { tags: { namespace: lab }, runTime: 1h, size: { gpu: 1 } }
applications: [{ name: a, members: 1 }]
`;

const queues = `partitions:
  - name: default
    queues: [{ name: root, submitacl: "*", queues: [{ name: lab }] }]
    placementrules: [{ name: fixed, value: lab }]
`;

test("a row for each job never overwrites what the runs need", async () => {
  const jobs = folder.file("jobs.yaml", scenario);
  const own = folder.file("queues.yaml", queues);
  const asked = ["compare", own, "as-is", "--workload", jobs, "--seeds", "1", "--threads", "1"];
  for (const path of [jobs, own]) {
    const text = readFileSync(path, "utf8");
    const { code, stderr } = await gangerLater(...asked, "--csv", path);
    expect([code, stderr]).toEqual([2, expect.stringContaining(`--csv ${path} would overwrite`)]);
    expect(readFileSync(path, "utf8")).toBe(text);
  }
});

test("the result of a run never overwrites its workload", () => {
  const path = folder.file("own.yaml", scenario);
  const { code, stderr } = ganger("simulate", path, "--seed", "1", "--out", path);
  expect([code, stderr]).toEqual([2, `ganger: --out ${path} would overwrite the scenario\n`]);
  expect(readFileSync(path, "utf8")).toBe(scenario);
});

test("a result never takes the place of a device", () => {
  const device = join(folder.path, "device");
  symlinkSync("/dev/null", device);
  const path = folder.file("own.yaml", scenario);
  expect(ganger("simulate", path, "--seed", "1", "--out", device).code).toBe(0);
  expect(lstatSync(device).isSymbolicLink()).toBe(true);
});

test("a result goes with no other output, so none is passed over in silence", () => {
  const out = ["--out", join(folder.path, "never.json")];
  const { code, stderr } = ganger("simulate", "--seed", "1", ...out, "--report", "run.html");
  expect([code, stderr]).toEqual([
    2,
    expect.stringContaining("cannot be used with option '--report"),
  ]);
});

test("a file of queues may have a plus in its name", () => {
  const path = folder.file("a+b.yaml", queues);
  const jobs = folder.file("plain.yaml", scenario);
  const { code, stderr } = ganger("simulate", jobs, "--queues", path);
  expect({ code, stderr }).toEqual({ code: 0, stderr: "" });
});

test("results for a CI system never overwrite what was expected", () => {
  folder.file("tree.yaml", queues);
  folder.file("nodes.yaml", "apiVersion: v1\nkind: Node\nmetadata: { name: n }\n");
  const pod = "apiVersion: v1\nkind: Pod\nmetadata: { name: a }\nspec: { containers: [] }\n";
  folder.file("pod.yaml", pod);
  const text = "queues: tree.yaml\ntests: [{ submit: pod.yaml, expect: waits }]\n";
  const path = folder.file("expected.yaml", text);
  const { code, stderr } = ganger("test", path, "--junit", path);
  expect([code, stderr]).toEqual([2, `ganger: --junit ${path} would overwrite the expectations\n`]);
  expect(readFileSync(path, "utf8")).toBe(text);
});
