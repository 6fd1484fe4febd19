import { chmodSync, lstatSync, mkdirSync, readdirSync, readFileSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, onTestFinished, test } from "vitest";
import { openOutput } from "../../src/cli/output/output-file.js";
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

test("--csv never overwrites an input", async () => {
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

test.each([
  ["simulate", "--csv", "gpu"],
  ["simulate", "--trace", "nvidia.com/gpu"],
  ["simulate --seed 1", "--out", "gpu"],
  ["compare as-is sort=due --seeds 1 --threads 1 --workload", "--csv", "gpu"],
])("%s writes %s although --nodes is too long for a file name", async (command, option, type) => {
  const nodes = `1x${type}=8${"+2xgpu=8".repeat(40)}`;
  const log = [folder.file("log.csv", "at,run\n0,60\n"), "--columns=submit=at,run=run,gpu=1"];
  const path = folder.file("long-nodes", "");
  const { code } = await gangerLater(...command.split(" "), ...log, "--nodes", nodes, option, path);
  expect([code, readFileSync(path, "utf8").length > 0]).toEqual([0, true]);
});

test("a file of nodes whose name starts like a description is read, and protected", () => {
  const before = process.cwd();
  onTestFinished(() => process.chdir(before));
  folder.file("8xh100.conf", "NodeName=n[1-3] CPUs=4 Gres=gpu:8\n");
  const log = [folder.file("log.csv", "at,run\n0,60\n"), "--columns=submit=at,run=run,gpu=1"];
  process.chdir(folder.path);
  const simulate = (...args) => ganger("simulate", ...log, ...args);
  expect(JSON.parse(simulate("--nodes=8xh100.conf", "--json").stdout).nodes).toBe(3);
  expect(simulate("--nodes=8xh100.conf", "--csv=8xh100.conf").stderr).toContain("would overwrite");
  expect(simulate("--nodes=8xh100").stderr).toContain("nodes are written like");
});

test("--out does not replace a device", () => {
  const device = join(folder.path, "device");
  symlinkSync("/dev/null", device);
  const path = folder.file("own.yaml", scenario);
  expect(ganger("simulate", path, "--seed", "1", "--out", device).code).toBe(0);
  expect(lstatSync(device).isSymbolicLink()).toBe(true);
});

test("--out conflicts with other outputs", () => {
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

test("--junit never overwrites the expectations", () => {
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

describe("an existing file", () => {
  const jobs = folder.file("workload.yaml", scenario);
  const trace = join(folder.path, "recorded.jsonl");
  ganger("simulate", jobs, "--trace", trace);
  const inputs = [
    folder.file("q.yaml", queues),
    folder.file("n.yaml", "apiVersion: v1\nkind: Node\nmetadata: { name: n }\n"),
    folder.file("p.yaml", "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\nspec: {containers: []}"),
  ];
  const tests = "queues: q.yaml\nnodes: n.yaml\ntests: [{ submit: p.yaml, expect: accepted }]";
  const expectations = folder.file("e.yaml", tests);

  test.each([
    ["simulate", "--report", [jobs]],
    ["simulate", "--trace", [jobs]],
    ["simulate", "--trace", [jobs, `--queues=${inputs[0]}`]],
    ["simulate", "--out", [jobs, "--seed=1"]],
    ["report", "--out", [jobs]],
    ["report", "--out", [trace]],
    ["replay", "--snapshot", [trace]],
    ["test", "--junit", [expectations]],
    ["compare", "--csv", ["as-is", "add-nodes=1", `--workload=${jobs}`, "--threads=1"]],
  ])("%s %s replaces only its own kind, unless forced", async (command, option, rest) => {
    const log = "submit,seconds,gpus\n0,60,1\n";
    const path = folder.file("log.csv", log);
    const args = [command, ...rest, option, path];
    const refused = await gangerLater(...args);
    expect([refused.code, readFileSync(path, "utf8")]).toEqual([2, log]);
    expect(refused.stderr).toContain(`${option} ${path} would overwrite a file that is not`);
    expect((await gangerLater(...args, "--force")).code).toBe(0);
    expect(readFileSync(path, "utf8")).not.toBe(log);
    expect((await gangerLater(...args)).code).toBe(0);
    folder.file("log.csv", "");
    expect((await gangerLater(...args)).code).toBe(0);
  });

  test("is not replaced by an output of another kind", () => {
    expect(ganger("simulate", jobs, "--report", trace).code).toBe(2);
  });

  test("is protected if the expectations name it", () => {
    const errors = inputs.map((path) => ganger("test", expectations, "--junit", path).stderr);
    expect(errors.join("")).toMatch(/the queues\n.*the nodes\n.*a manifest\n$/);
  });

  const open = (path: string) => openOutput({ option: "out", path, kind: "csv", force: true }, []);
  const temporaries = () => readdirSync(folder.path).filter((name) => name.endsWith(".part"));

  test("is intact until the output is complete, and keeps its mode and links", () => {
    const path = folder.file("previous", "old");
    chmodSync(path, 0o660);
    symlinkSync("previous", `${path}.link`);
    const output = open(`${path}.link`);
    expect(temporaries()).toEqual([]);
    output.write("x".repeat(2 ** 21));
    expect(readFileSync(path, "utf8")).toBe("old");
    output.close();
    const { size, mode } = lstatSync(path);
    expect([size, mode & 0o777, temporaries()]).toEqual([2 ** 21, 0o660, []]);
  });

  test("a failed write leaves no temporary file", () => {
    const output = open(join(folder.path, "taken"));
    mkdirSync(output.path);
    expect(() => output.close()).toThrow("cannot write");
    expect(temporaries()).toEqual([]);
  });
});
