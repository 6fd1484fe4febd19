import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { createState } from "../../src/index.js";
import { aSacct, cpuBacklog, mixedNodes, oneAtATime } from "../sim/logs/a-sacct.js";
import { ganger, gangerLater } from "../support/cli.js";
import { Folder } from "../support/folder.js";
import { slow } from "../support/tiers.js";

const folder = new Folder();
const day = 86_400;

function log(text: string, nodes: string): string[] {
  return [folder.file("log.txt", text), `--nodes=${nodes}`];
}

async function compare(setting: string, ...workload: string[]): Promise<string> {
  const args = ["as-is", setting, "--threads=1", "--seeds=2", "--workload", ...workload];
  return (await gangerLater("compare", ...args)).stdout;
}

const month = [
  { submit: -28 * day, run: 29 * day, cores: 1 },
  ...Array.from({ length: 30 }, (_, i) => ({ submit: i * day, run: day, cores: i ? 64 : 63 })),
];

test("utilisation covers the export window", slow, () => {
  const args = log(
    aSacct(month.map((job) => ({ ...job, tres: `cpu=${job.cores}` }))),
    "1xvcore=64",
  );
  expect(ganger("simulate", ...args).stdout).toContain(
    "100.0 % from 2026-03-02 00:00 to 2026-03-30 00:00",
  );
  const { utilisation } = JSON.parse(ganger("simulate", ...args, "--json").stdout);
  expect(utilisation.busyWhileSubmitting).toBeCloseTo(0.516, 2);
});

test("so it does if many jobs were pending when the window began", () => {
  const hourly = Array.from({ length: 36 }, (_, i) => ({
    submit: 3600 * (i - 12),
    wait: day / 2,
    run: 3600,
  }));
  expect(ganger("simulate", ...log(aSacct(hourly), "1xvcore=8")).stdout).toContain(
    "from 2026-03-01 01:00 to",
  );
});

test("so it does in a log of another format", slow, async () => {
  const rows = month.map(
    ({ submit, run, cores }, i) =>
      `${i + 1} ${submit + 28 * day} 0 ${run} ${cores}${" -1".repeat(13)}\n`,
  );
  expect(
    await compare("add-nodes=1", ...log(`; Version: 2\n${rows.join("")}`, "1xvcore=64"), "--exact"),
  ).toMatch(/from 29 d to 57 d\)\n.*\nas-is .* 100.0 %.*\nadd-nodes=1 .* 50.0 %/);
});

test("a failed calibration comes first and prevents a winner", slow, async () => {
  const args = log(oneAtATime, "4xvcore=8");
  expect(ganger("simulate", ...args).stdout).toMatch(/^The simulation is far from the recorded/);
  expect(await compare("add-nodes=4", ...args)).toMatch(/^The baseline is far/);
  expect(JSON.parse(await compare("add-nodes=4", ...args, "--json"))).toMatchObject({
    winner: null,
    verdict: expect.stringMatching(/^The baseline .* 11 h recorded.*ann ran at most 1 job/),
  });
});

test("a gap that a setting causes is not blamed on the log", () => {
  const { stdout } = ganger("simulate", ...log(oneAtATime, "1xvcore=8"), "--set=add-nodes=3");
  expect(stdout).toContain("Likely cause: the setting add-nodes=3");
  expect(stdout).toContain("add-nodes=3 adds 3 nodes of 8 vcore");
});

test("a comparison names the changed nodes, and shows partitions and CPU jobs", slow, async () => {
  const args = log(cpuBacklog, mixedNodes);
  const text = await compare("add-nodes=4", ...args);
  expect(text).toContain("adds 4 nodes of 4 gpu, 16 vcore in partition gpu.");
  expect(text).toMatch(/cpu \(vcore\) +gpu \(gpu\)\nas-is +100.0 % +0.0 %/);
  expect(text).toMatch(/^jobs without gpu +1.5 h/m);
  const inCores = await compare("remove-nodes=1", ...args, "--resource=vcore");
  expect(inCores).toContain("removes 1 node of 4 gpu, 16 vcore in partition gpu.");
  expect(inCores).toMatch(/^up to 1 vcore .*^up to 8 vcore /ms);
});

test("jobs that are older than the log run from its start", () => {
  const rows = ["a,4,,,", "b,2,,,18000", "c,1,0,0,3600", "d,1,32400,32400,36000"];
  const table = log(`id,g,c,s,e\n${rows.join("\n")}\nnever,8,5,,9\n`, "1xgpu=8");
  const first = ganger("simulate", ...table, "--columns=submit=c,start=s,end=e,gpu=g", "--json");
  const header =
    "name,num_gpu,creation_time,scheduled_time,deletion_time,cpu_milli,memory_mib,gpu_milli";
  const pods = log([header, ...rows.map((row) => `${row},0,0,1000`)].join("\n"), "1xgpu=8k");
  for (const { stdout, stderr } of [first, ganger("simulate", ...pods, "--json")]) {
    expect(stderr).toContain("simulated from the start of the log; this adds 50 gpu hours");
    expect(JSON.parse(stdout).total.hours).toBe(52);
  }
});

const [midnight, one] = ["2026-03-01T00:00:00", "2026-03-01T01:00:00"];

test.each([
  [
    "sacct without Submit",
    `JobID|Start|End|ReqTRES\n1|None|${one}|cpu=8\n2|${midnight}|${one}|cpu=2\n`,
    ["--columns=submit=Start"],
  ],
  [
    "sacct with only Eligible",
    `JobID|Eligible|Start|End|ReqTRES\n1|Unknown|None|${one}|cpu=8\n` +
      `2|${midnight}|${midnight}|${one}|cpu=2\n`,
    [],
  ],
  [
    "a table whose jobs arrive at their start",
    "s,e,c\n,3600,8\n0,3600,2\n",
    ["--columns=submit=s,start=s,end=e,vcore=c"],
  ],
])("a cancelled job is not taken for an older one in %s", (_, text, columns) => {
  const { stdout, stderr } = ganger("simulate", ...log(text, "1xvcore=8"), ...columns, "--json");
  expect(stderr).toContain("1 of 2 rows skipped: never started");
  expect(JSON.parse(stdout).total.hours).toBe(2);
});

test.each(["NA", "NaT", "NULL"])("an older job may have %s for its times", (none) => {
  const table = log(`c,s,e,g\n${none},${none},18000,2\n0,0,3600,1\n`, "1xgpu=8");
  const { stdout } = ganger(
    "simulate",
    ...table,
    "--columns=submit=c,start=s,end=e,gpu=g",
    "--json",
  );
  expect(JSON.parse(stdout).total.hours).toBe(11);
});

test("a log and its trace answer for a date as for an offset", slow, () => {
  const args = log(
    aSacct([{ run: 7200 }, { submit: 5, run: 60, tres: "cpu=2,node=2" }]),
    "2xvcore=8",
  );
  const trace = join(folder.path, "dated.jsonl");
  // The second run has to recognise the first one's trace in order to replace it.
  expect([1, 2].map(() => ganger("simulate", ...args, "--trace", trace).code)).toEqual([0, 0]);
  const explain = (at: string, ...state: string[]) =>
    ganger("explain", "101", "--at", at, "--state", ...state);
  const { stdout } = explain("1h", trace);
  expect(stdout).toContain("is pending");
  expect(explain("2026-03-01T01:00:00Z", trace).stdout).toBe(stdout);
  expect(explain("2026-03-01T01:00:00Z", ...args).stdout).toBe(stdout);
  expect(explain("2026-02-01T01:00:00Z", trace).stderr).toContain("starts later, at 2026-03-01");
  expect(ganger("replay", trace)).toMatchObject({
    code: 0,
    stderr: "",
    stdout: expect.stringMatching(/^2026-03-01T/),
  });
});

test("a table points to a trace, which says if it has no dates", () => {
  const [args, trace] = [log("s,r\n0,60\n", "1xgpu=8"), join(folder.path, "undated.jsonl")];
  expect(ganger("explain", "--state", ...args).stderr).toContain("ganger simulate --trace");
  ganger("simulate", ...args, "--columns=submit=s,run=r,gpu=1", "--trace", trace);
  expect(ganger("explain", "--state", trace, "--at=2026-03-01T01:00:00Z").stderr).toContain(
    "has no dates",
  );
});

test("a PBS log is refused with a remedy that works", () => {
  const { code, stderr } = ganger(
    "simulate",
    ...log("03/02/2026 10:00:00;E;1.host;user=ann\n", "2xvcore=8"),
  );
  expect([code, stderr]).toEqual([2, expect.stringContaining("is a PBS accounting log")]);
  const table = log(
    "etime,start,end,Resource_List.ncpus\n0,0,7200,16\n3600,7200,10800,4\n",
    "2xvcore=8",
  );
  const { stdout } = ganger("simulate", ...table, ...stderr.trim().split(" ").slice(-2), "--json");
  expect(JSON.parse(stdout).total).toMatchObject({ hours: 36, wait: { max: 3_600_000 } });
});

test.each(["name,gpus\nn1,4\n", '{"meta":{},"sinfo":[]}'])(
  "--nodes lists its forms for %j",
  (text) => {
    expect(ganger("simulate", ...log(oneAtATime, folder.file("nodes", text))).stderr).toContain(
      "--nodes accepts a slurm.conf, the output of scontrol",
    );
  },
);

test("names are shown as the log spells them", async () => {
  const args = [
    ...log("q,u,s\n研究,Müller,0\nФизика,=Zoë,9\n", "1xgpu=8"),
    "--columns=submit=s,run=60,gpu=1,queue=q,user=u",
  ];
  const csv = join(folder.path, "names.csv");
  expect(ganger("simulate", ...args).stdout).toContain("root.Физика");
  expect(await compare("add-nodes=1", ...args, "--csv", csv)).toContain("queue root.研究");
  expect(readFileSync(csv, "utf8")).toMatch(/root.研究,Müller,.*\n.*root.Физика,'=Zoë,/);
  const { queues } = JSON.parse(ganger("simulate", ...args, "--json").stdout);
  expect(queues[1]).toMatchObject({ queue: "root._7814_7a76", displayName: "root.研究" });
});

test("so are names with spaces and punctuation", () => {
  const args = [...log("q,s\nR&D Team,0\n", "1xgpu=8"), "--columns=submit=s,run=60,gpu=1,queue=q"];
  expect(ganger("simulate", ...args).stdout).toContain("root.R&D Team");
});

test(
  "perturbed runs do not fail the calibration of a log that is reproduced exactly",
  slow,
  async () => {
    const args = log(
      aSacct(month.map((job) => ({ ...job, tres: `cpu=${job.cores}` }))),
      "1xvcore=64",
    );
    const text = await compare("add-nodes=1", ...args);
    expect(text).not.toContain("far from");
    expect(text).toMatch(/in the export window +\d+( +0 s){6}/);
  },
);

test("a pod list is calibrated too", () => {
  const header =
    "name,num_gpu,creation_time,scheduled_time,deletion_time,cpu_milli,memory_mib,gpu_milli";
  expect(
    ganger("simulate", ...log(`${header}\na,1,0,600,900,0,0,1000\n`, "1xgpu=8k")).stdout,
  ).toMatch(/0 s simulated, 10 min recorded.*cause: quotas, limits or nodes/s);
});

test("the ignored settings of a replacement cluster are named", () => {
  const conf = folder.file(
    "new.conf",
    "NodeName=n CPUs=8\nPartitionName=cpu Nodes=n OverSubscribe=FORCE\n",
  );
  expect(
    ganger("simulate", ...log(oneAtATime, "1xvcore=8"), `--set=nodes=${conf}`).stderr,
  ).toContain("not simulated: OverSubscribe");
});

test("a node list lacks tiers, an array's limit is named, and a short period has seconds", () => {
  const nodes = folder.file("nodes.txt", "NodeName=n CPUTot=8 Partitions=cpu,urgent\n");
  const pending = "7_[5-11%2]|ann|cpu|2026-03-01T00:00:00|None|None|\n";
  const jobs = aSacct([{ run: 60 }, { submit: 9, run: 60 }]) + pending;
  const { stdout, stderr } = ganger("simulate", ...log(jobs, nodes));
  expect(stderr).toContain("not simulated: PriorityTier");
  expect(stderr).toContain("not simulated: ArrayTaskThrottle (%2)");
  expect(stdout).toContain("from 2026-03-01 00:00:00 to 2026-03-01 00:00:09");
});

test("the header of a trace with dates creates a state without warnings", () => {
  const trace = join(folder.path, "header.jsonl");
  ganger("simulate", ...log(oneAtATime, "1xvcore=8"), "--trace", trace);
  const header = JSON.parse(readFileSync(trace, "utf8").split("\n")[0] ?? "");
  const warnings: unknown[] = [];
  createState({ ...header, warn: (warning) => warnings.push(warning) });
  expect([header.calendarStartAt, warnings]).toEqual([Date.UTC(2026, 2), []]);
});
