import { describe, expect, test } from "vitest";
import { parseColumns } from "../../../src/sim/logs/columns.js";
import { parseNodes } from "../../../src/sim/logs/nodes.js";
import { readTable } from "../../../src/sim/logs/read-table.js";

const nodes = parseNodes("2xvcore=8,memory=16Gi,gpu=4");

function read(text: string, written: string) {
  const columns = parseColumns(written);
  if ("message" in columns) throw new Error(columns.message);
  if ("message" in nodes) throw new Error(nodes.message);
  return readTable(text, { columns, nodes });
}

/** The jobs of a table, or the first thing that is wrong. */
function jobsOf(text: string, columns: string) {
  const found = read(text, columns);
  return found.ok ? found.workload.jobs : found.message;
}

const least = "submit=s,run=r,vcore=c";

describe("columns", () => {
  test("sacct with a mapping: dates, days with hours, users, queues", () => {
    const text = `JobID|Submit|Elapsed|ReqCPUS|ReqMem|User|Account|Partition
7|2026-01-31T08:30:00|1-02:03:04|4|8Gi|ada|vision|GPU
8|2026-01-31T08:31:00|00:00:00|12|1G|5eve|Unknown|
9|2026-01-31T08:31:00|Unknown|1|1G|5eve||
`;
    const who = "id=JobID,user=User,group=Account,queue=Partition";
    const jobs = jobsOf(text, `submit=Submit,run=Elapsed,vcore=ReqCPUS,memory=ReqMem,${who}`);
    const common = { name: "worker", priority: 0, placeholderTimeoutMs: null, style: "Hard" };
    const { name, ...same } = common;
    const [gib, minute] = [2 ** 30, 60_000];
    const small = { vcore: 4000, memory: 8 * gib };
    const half = { vcore: 6000, memory: gib / 2 };
    expect(jobs).toEqual([
      {
        ...same,
        id: "7",
        queue: "root.gpu",
        user: "ada",
        userGroups: ["vision"],
        submitAt: 510 * minute,
        gang: false,
        groups: [{ name, members: 1, size: small, runsForMs: 93_784_000 }],
      },
      {
        ...same,
        id: "8",
        queue: "root.batch",
        user: "user-5eve",
        userGroups: [],
        submitAt: 511 * minute,
        gang: true,
        groups: [{ name, members: 2, size: half, runsForMs: 500 }],
      },
    ]);
    expect(read(text, "submit=Submit,run=Elapsed,vcore=1")).toMatchObject({
      workload: { name: expect.stringMatching(/^2 jobs of .*, 1 row skipped$/) },
    });
  });

  test.each([
    ["units behind a colon", "s,r,c\n60000,2,500", "submit=s:ms,run=r:m,vcore=c:m", 60, 120, 500],
    ["start and end", "s,a,b,c\n1,5,9.5,1", "submit=s,start=a,end=b,vcore=c", 1, 4.5, 1000],
    ["values instead of columns", "s\n3", "submit=s,run=1h,vcore=500m", 3, 3600, 500],
    ["a name with a colon", "s:s,r,c\n3,1,1", "submit=s:s,run=r,vcore=c", 3, 1, 1000],
    ["zones", "s,r,c\n2026-01-31 02:00 +01:00,1,1", least, 3600, 1, 1000],
    ["a leap day", "s,r,c\n2024-02-29 01:00,1,1", least, 3600, 1, 1000],
  ])("%s", (_, text, columns, submitS, runS, vcore) => {
    const jobs = jobsOf(text, columns);
    expect(jobs).toMatchObject([
      { submitAt: submitS * 1000, groups: [{ runsForMs: runS * 1000, size: { vcore } }] },
    ]);
  });

  test("jobs without requests are skipped", () => {
    const text = "s,r,g\n1,1,0\n2,1,unknown\n3,1,1";
    expect(jobsOf(text, "submit=s,run=r,gpu=g")).toHaveLength(1);
    expect(jobsOf("s,r,g\n1,1,0", "submit=s,run=r,gpu=g")).toContain(
      "there are no jobs; 1 row skipped",
    );
  });

  test("with members an amount is that of each", () => {
    const jobs = jobsOf("s,r,m,p\n1,1,5,-2", "submit=s,run=r,members=m,gpu=1,priority=p");
    expect(jobs).toMatchObject([{ gang: true, priority: -2, groups: [{ members: 5 }] }]);
  });

  test("user and group names are made valid", () => {
    const text = "s,r,c,who\n1,1,1,Zoë B.\n1,1,1,7a\n1,1,1,Я\n1,1,1,a@b/c\n";
    const jobs = jobsOf(text, `${least},user=WHO,group=who`);
    const named = (user: string, group: string) => ({ user, userGroups: [group] });
    expect(jobs).toMatchObject([
      named("Zo_eb_20B.", "Zo_eb_20B."),
      named("user-7a", "group-7a"),
      named("_42f", "_42f"),
      named("a@b/c", "a_40b_2fc"),
    ]);
  });

  test("jobs are numbered as they came, whatever the order of the rows, from midnight on", () => {
    const day = 86_400;
    const jobs = jobsOf(`s,r,c\n${5 * day + 9},1,2\n${5 * day + 7},1,1\n`, least);
    expect(jobs).toMatchObject([
      { id: "job-1", submitAt: 7000, groups: [{ size: { vcore: 1000 } }] },
      { id: "job-2", submitAt: 9000, groups: [{ size: { vcore: 2000 } }] },
    ]);
  });

  test("a queue may be a path, and the tree has all of them", () => {
    const found = read("s,r,c,q\n1,1,1,root.lab.Vision\n1,1,1,lab.text\n", `${least},queue=q`);
    if (!found.ok) throw new Error(found.message);
    const leaf = (name: string) => ({ name, applicationSortPolicy: "fifo" });
    expect(found.workload.config.partitions[0]?.root.queues).toEqual([
      { name: "lab", parent: true, queues: [leaf("text"), leaf("vision")] },
    ]);
  });
});

describe("L-25 an invalid table gives a one-line error", () => {
  test.each([
    ["nothing", "", least, "is empty"],
    ["no rows", "s,r,c\n", least, "there are no jobs"],
    ["binary data", "s,r,c\n1,1,\0", least, "line 2: has binary data"],
    ["no such column", "s,r\n1,1", least, "line 1: there is no column c, only s, r"],
    ["a field too few", "s,r,c\n\n1,1", least, "line 3: has 2 fields, the header 3"],
    ["no time", "s,r,c\ntomorrow,1,1", least, "line 2: submit must be seconds, or a date such as"],
    ["no span", "s,r,c\n1,long,1", least, "line 2: run must be a time such as 90 (seconds), 1h30m"],
    ["no month", "s,r,c\n2026-13-31 08:00,1,1", least, "line 2: submit must be"],
    ["no day", "s,r,c\n2023-02-29 08:00,1,1", least, "line 2: submit must be"],
    ["no amount", "s,r,c\n1,1,many", least, 'not "many"'],
    [
      "too wide",
      "s,r,c\n1,1,17",
      least,
      "line 2: job-1 requests vcore=17000, which the nodes cannot",
    ],
    ["no member", "s,r,c\n1,1,0", "submit=s,run=r,members=c,gpu=1", "line 2: members must be 1 or"],
    [
      "time backwards",
      "s,a,b\n1,5,4",
      "submit=s,start=a,end=b,gpu=1",
      "line 2: the job ends before",
    ],
    [
      "a queue in a leaf",
      "s,r,c,q\n1,1,1,a\n2,1,1,a.b",
      `${least},queue=q`,
      "line 3: the queue above a.b has",
    ],
    [
      "a queue around one",
      "s,r,c,q\n1,1,1,a.b\n2,1,1,a",
      `${least},queue=q`,
      "and queues below it",
    ],
  ])("%s", (_, text, columns, message) => {
    expect(jobsOf(text, columns)).toContain(message);
    expect(jobsOf(text, columns)).not.toContain("\n");
  });

  test.each([
    ["submit", "columns are written like submit=COLUMN,run=COLUMN, not 'submit'"],
    ["submit=a,submit=b", "submit has two columns"],
    ["submit=a,vcore=b", "the columns of submit, and of run or of start and end,"],
    ["submit=a,run=b", "is required, such as vcore=cpus"],
  ])("columns %s", (text, message) => {
    expect(parseColumns(text)).toEqual({ message: expect.stringContaining(message) });
  });

  test.each(["x", "0xgpu=1", "2xgpu", "2xgpu=-1", "2x", "2xgpu=1+", "999999999xgpu=1"])(
    "nodes %s",
    (text) => {
      expect(parseNodes(text)).toEqual({ message: expect.stringMatching(/^(nodes|999)/) });
    },
  );
});

test("nodes of several kinds are numbered through", () => {
  expect(parseNodes("1 x gpu=8, memory=1Gi + 2xvcore=500m")).toEqual([
    { id: "node-1", capacity: { gpu: 8, memory: 2 ** 30 } },
    { id: "node-2", capacity: { vcore: 500 } },
    { id: "node-3", capacity: { vcore: 500 } },
  ]);
});

test("recorded waits and limits are proposed, and named if a mapping leaves them out", () => {
  const text = "submit_time,wait_time,run_time,wall_time,gpu_num\n0,60,600,900,1\n";
  const nodes = [{ id: "n", capacity: { gpu: 8 } }];
  expect(readTable(text, { nodes })).toMatchObject({
    message: expect.stringContaining("run=run_time,wait=wait_time,limit=wall_time,gpu=gpu_num"),
  });
  const warningsWith = (more: Record<string, string>): unknown => {
    const columns = new Map(Object.entries({ submit: "submit_time", gpu: "gpu_num", ...more }));
    const read = readTable(text, { nodes, columns });
    return read.ok && read.warnings?.map((warning) => /add (\S+)/.exec(warning)?.[1]);
  };
  expect(warningsWith({ run: "run_time" })).toEqual(["wait=wait_time", "limit=wall_time"]);
  expect(warningsWith({ run: "wall_time", wait: "wait_time" })).toEqual([]);
});
