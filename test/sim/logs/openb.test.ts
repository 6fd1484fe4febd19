import { describe, expect, test } from "vitest";
import { isOpenb, readOpenb } from "../../../src/sim/logs/openb.js";
import { isOpenbNodes, readOpenbNodes } from "../../../src/sim/logs/openb-nodes.js";
import { simulate } from "../../../src/sim/run/simulate.js";
import { defaultSettings } from "../../../src/sim/settings.js";
import type { NodePlan, Workload } from "../../../src/sim/workload.js";

const nodeHeader = "sn,cpu_milli,memory_mib,gpu,model";
const nodeList = [nodeHeader, "a,8000,1024,2,T4", "b,8000,1024,1,P100", "c,8000,1024,0,"].join(
  "\n",
);
const few = "name,cpu_milli,memory_mib,num_gpu,gpu_milli";
const all = `${few},gpu_spec,qos,pod_phase,creation_time,deletion_time,scheduled_time`;

function nodesOf(text: string): readonly NodePlan[] {
  const read = readOpenbNodes(text);
  if ("message" in read) throw new Error(read.message);
  return read;
}

const nodes = nodesOf(nodeList);

function workloadOf(...lines: readonly string[]): Workload {
  const read = readOpenb(lines.join("\n"), { nodes });
  if (!read.ok) throw new Error(read.message);
  return read.workload;
}

test("a node has 1000 gpu per device and a model label", () => {
  expect(isOpenbNodes(nodeList)).toBe(true);
  expect(nodes).toEqual([
    {
      id: "a",
      capacity: { gpu: 2000, memory: 2 ** 30, vcore: 8000 },
      attributes: { "gpu-model": "T4" },
    },
    {
      id: "b",
      capacity: { gpu: 1000, memory: 2 ** 30, vcore: 8000 },
      attributes: { "gpu-model": "P100" },
    },
    { id: "c", capacity: { memory: 2 ** 30, vcore: 8000 } },
  ]);
});

test("a pod arrives at its creation time and runs from scheduling to deletion", () => {
  const { jobs } = workloadOf(
    all,
    "p,4000,512,1,460,,LS,Running,100,400,250",
    "q,4000,512,2,1000,,BE,Pending,100,400,",
    "r,4000,512,0,0,,BE,Failed,100,100,100",
  );
  const read = jobs.map(({ submitAt, groups: [group] }) => [
    submitAt,
    group?.runsForMs,
    group?.size["gpu"] ?? 0,
  ]);
  expect(read).toEqual([
    [100_000, 150_000, 460],
    [100_000, 300_000, 2000],
    [100_000, 500, 0],
  ]);
});

test("pods of a list without times come at once, and run for an hour", () => {
  const [job] = workloadOf(few, "p,4000,512,1,1000").jobs;
  expect([job?.submitAt, job?.groups[0]?.runsForMs]).toEqual([0, 3_600_000]);
});

test("pods run on GPUs of the models that they name, and share one where they can", () => {
  const line = (name: string, milli: number, models: string) =>
    `${name},1000,64,1,${milli},${models},LS,Running,0,10,0`;
  const workload = workloadOf(
    all,
    line("p", 600, "P100"),
    line("q", 600, "P100|V100"),
    line("r", 400, "P100"),
    line("s", 600, ""),
  );
  const stays = new Map<string, readonly [string, number]>();
  simulate(workload, defaultSettings, {
    onStay: ({ job, nodeID, from }) => stays.set(job.id, [nodeID, from]),
  });
  expect(Object.fromEntries(stays)).toEqual({
    p: ["b", 0],
    q: ["b", 10_000],
    r: ["b", 0],
    s: ["a", 0],
  });
});

describe("an invalid list gives a one-line error", () => {
  const good = "p,4000,512,1,460";
  test.each([
    ["no pods", [few], "there are no jobs"],
    ["no name", [few, ",1,1,1,1"], "line 2: the pod has no name"],
    ["no number", [few, "p,x,1,1,1"], "line 2: cpu_milli must be a number"],
    ["too large", [few, "p,1,1,8,1000"], "line 2: a member of p requests"],
  ])("%s", (_, lines, message) => {
    expect(isOpenb(lines.join("\n"))).toBe(true);
    const read = readOpenb(lines.join("\n"), { nodes });
    expect(read.ok ? "" : read.message).toMatch(message);
  });

  test("without nodes", () => {
    expect(readOpenb(`${few}\n${good}`, { nodes: undefined })).toMatchObject({ ok: false });
  });

  test.each([
    [nodeHeader, "there are no nodes"],
    [`${nodeHeader}\na,1,2`, "line 2: has 3 fields, the header 5; complete or delete the row"],
  ])("nodes %j", (text, message) => {
    expect(readOpenbNodes(text)).toEqual({ message });
  });
});

test("a repeated name and an oversized pod do not stop the list", () => {
  const text = "name,cpu_milli,memory_mib,num_gpu,gpu_milli\np,1,0,0,0\np,1,0,0,0\nq,9,0,0,0";
  expect(readOpenb(text, { nodes: [{ id: "n", capacity: { vcore: 2 } }] })).toMatchObject({
    workload: { jobs: [{ id: "p" }, { id: "p#2" }], rows: { skipped: [{ reason: "too-large" }] } },
  });
});
