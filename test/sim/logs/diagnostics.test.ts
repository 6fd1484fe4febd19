import { runInNewContext } from "node:vm";
import { expect, test } from "vitest";
import { readSlurmConf, readSwf, simulate } from "../../../src/sim/index.js";
import { logSettings } from "../../../src/sim/logs/workload-of-log.js";
import { bundle } from "../../browser/bundle.js";
import { slow } from "../../support/tiers.js";
import { readLog } from "./read-log.js";

function sacctOf(...jobs: readonly (readonly [partition: string, model: string])[]): string {
  const rows = jobs.map(
    ([partition, model], at) =>
      `${at}|u${at}|${partition}|2026-03-02T08:00:00|2026-03-02T1${at}:00:00|01:00:00|` +
      `gres/gpu:${model}=4,gres/gpu=4\n`,
  );
  return `JobID|User|Partition|Submit|Start|Elapsed|AllocTRES\n${rows.join("")}`;
}

const pooled = expect.stringContaining('GPU models "h100", "t4" count as one resource');

test("GPU models that share nodes are named, also as the cause of a gap", () => {
  const workload = readLog(sacctOf(["a", "h100"], ["a", "t4"]), "", "2xgpu=4,partition=a");
  expect(workload.warnings).toEqual([pooled]);
  expect(simulate(workload, logSettings).gapCause).toMatch(/^GPU models.*"h100", "t4"/);
  const table = "at,run,gpu_type\n0,600,H100\n0,600,T4\n";
  expect(readLog(table, "submit=at,run=run,gpu=1").warnings).toEqual([pooled]);
});

test("a partition for each GPU model needs no warning, however its accent is encoded", () => {
  const log = sacctOf(["a", "h100"], ["caf\u00e9", "t4"]);
  const nodes = "1xgpu=4,partition=a+1xgpu=4,partition=cafe\u0301";
  expect(readLog(log, "", nodes).warnings.join()).not.toMatch(/GPU models|no nodes/);
});

test.each(["batch", "modern"] as const)("jobs keep their GPU model under %s", (profile) => {
  const log = sacctOf(["a", "h100"], ["a", "h100"], ["a", "t4"], ["a", "retired"]);
  const workload = readLog(log, "", "1xgpu=4,partition=a,model=H100+3xgpu=4,partition=a,model=t4");
  const { jobs, flavors } = simulate(workload, { ...logSettings, profile });
  expect(workload.warnings).toEqual([]);
  expect(jobs.map((job) => Number(job.startedAt) - job.submittedAt)).toEqual([0, 3_600_000, 0, 0]);
  expect(flavors?.[0]).toEqual({ name: "H100", capacity: 4, used: { "root.a": 8 * 3_600_000 } });
});

test("slurm.conf gives each node its GPU model", () => {
  const nodes = ["h100", "t4"].map((model) => ({ attributes: { "gpu-model": model } }));
  expect(readSlurmConf("NodeName=a Gres=gpu:H100:4\nNodeName=b Gres=gpu:t4:2(S:0)")).toMatchObject({
    nodes,
    warnings: [],
  });
});

test("names are shown with composed accents", () => {
  const table = "at,run,team,user\n0,600,Cafe\u0301,Zoe\u0308\n";
  const { displayNames = {} } = readLog(table, "submit=at,run=run,gpu=1,queue=team,user=user");
  expect(Object.values(displayNames)).toEqual(["root.Caf\u00e9", "Zo\u00eb"]);
});

test.each([
  [",job,created,seconds,gpus\n0,1,17,36,8\n", "submit=created,run=seconds,gpu=gpus; that leaves"],
  [
    "wallclock_req,processors_req,gpus_req,submit_time,run_time\n1,2,3,4,5\n",
    "submit=submit_time,run=run_time,limit=wallclock_req,gpu=gpus_req,vcore=processors_req",
  ],
  ["created,seconds,requested_gpus\n1,2,3\n", "submit=created,run=seconds,gpu=requested_gpus"],
  [",a,b\n0,1,2\n", 'submit=COLUMN,run=COLUMN,gpu=COLUMN; that leaves out "a", "b"'],
  ["Submitted;;Start;End;CPUs\n1;2;3;4;5\n", "submit=Submitted,start=Start,end=End,vcore=CPUs"],
])("a mapping is proposed for %j", (text, proposal) => {
  expect(() => readLog(text)).toThrow(`line 1: unknown header; map it with --columns ${proposal}`);
});

test("an SWF line with further fields gets a remedy", () => {
  const read = readSwf(`; MaxProcs: 4\n${"1 ".repeat(19)}\n`);
  expect(read).toMatchObject({ message: expect.stringContaining("drop the others with awk") });
});

test("a browser bundle reads a table without Node's globals", {
  ...slow,
  timeout: 60_000,
}, async () => {
  const script = await bundle(`
    import { parseColumns, parseNodes, readTable } from "./src/sim/index.ts";
    const columns = parseColumns("submit=at,run=run,gpu=1");
    report(readTable("at,run\\n0,600\\n", { columns, nodes: parseNodes("1xgpu=8") }).ok);
  `);
  const results: unknown[] = [];
  runInNewContext(script, { TextEncoder, TextDecoder, report: (ok: unknown) => results.push(ok) });
  expect(results).toEqual([true]);
});
