import { describe, expect, onTestFinished, test, vi } from "vitest";
import { findHeader, openTable } from "../../../src/sim/logs/csv.js";
import { hasMoreRows } from "../../../src/sim/logs/data-rows.js";
import { maxJobs } from "../../../src/sim/logs/job-log.js";
import { readSwf } from "../../../src/sim/logs/swf.js";
import { SwfJobs } from "../../../src/sim/logs/swf-jobs.js";
import { jobSize, runTimeOf } from "../../../src/sim/workload.js";
import { fewerInCI, slow } from "../../support/tiers.js";
import { readLog } from "./read-log.js";

const hour = 3_600_000;
const least = "submit=s,run=r,gpu=g";

function errorOf(...args: Parameters<typeof readLog>): string {
  try {
    readLog(...args);
  } catch (error) {
    return error.message;
  }
  return "no error";
}

describe("the proposed mapping", () => {
  test.each([
    ["queue,vc", "0,a", "vc"],
    ["queue,team", "3600,a", "team"],
    ["queue,state", "3600.0,a", undefined],
    ["queue,team", "2,a", "queue"],
    ["queue,team", "long,a", "queue"],
  ])("takes no wait for the queue: %s with %s", (names, cells, column) => {
    const error = errorOf(`submit,run,gpus,${names}\n0,60,1,${cells}\n`);
    expect(/--columns submit=.*?(?:,queue=(\w+))?;/.exec(error).slice(1)).toEqual([column]);
  });

  test.each([
    [
      "id,submit,run,members,gpu,queue,priority",
      "submit=submit,run=run,gpu=gpu,queue=queue,id=id,members=members,priority=priority",
    ],
    [
      "submit,run,num_cores,memory,nodes",
      "submit=submit,run=run,vcore=num_cores,memory=memory,nodes=nodes",
    ],
    ["submit,run,CPU Cores,mem_bytes", "'submit=submit,run=run,vcore=CPU Cores,memory=mem_bytes'"],
    [
      "submit,run,vcore,sortKey,partition",
      "submit=submit,run=run,vcore=vcore,sortKey=sortKey,partition=partition",
    ],
    [
      "Job ID,submitTime,Duration [h],GPUs,memGiB",
      "'submit=submitTime,run=Duration [h]:h,gpu=GPUs,memory=memGiB:Gi,id=Job ID'",
    ],
    [
      "submit,wait_s,run,gpu_hours,gpus,after",
      'submit=submit,run=run,wait=wait_s,gpu=gpus; that leaves out "gpu_hours", "after"',
    ],
  ])("for %s", (header, proposal) => {
    expect(errorOf(`${header}\n`)).toBe(
      `line 1: unknown header; map it with --columns ${proposal}`,
    );
  });

  test.each([
    ["runtime_minutes", "90"],
    ["Duration [h]", "1.5"],
    ["run_ms", "5400000"],
    ["runtime_seconds", "5400"],
    ["runtime_minutes", "1:30:00"],
  ])("for %s reads %s as 90 minutes", (name, value) => {
    const text = `submit,${name},gpus\n0,${value},1\n`;
    const [, mapping] = /--columns '?([^']+)/.exec(errorOf(text));
    expect(runTimeOf(readLog(text, mapping, "1xgpu=1").jobs[0])).toBe(5_400_000);
  });

  test("a name that is neither a field nor a resource is refused", () => {
    const [text, mapping] = ["s,r,g,a\n0,60,1,\n0,60,1,1", `${least},after=a`];
    expect(errorOf(text, mapping)).toContain("after is neither a field nor a resource");
    expect(readLog(text, mapping, "1xgpu=1,after=1").jobs).toHaveLength(2);
  });
});

describe("a doubtful unit is refused, and the advice gives the right figure", () => {
  /** Follows the advice until the table is read. */
  function advised(text: string, mapping: string): ReturnType<typeof readLog> {
    const [, pair = "", unit] = /as in (.+)(:\w+), or/.exec(errorOf(text, mapping)) ?? [];
    return unit ? advised(text, mapping.replace(pair, pair + unit)) : readLog(text, mapping);
  }

  test.each([
    ["runtime_minutes", "60"],
    ["Duration [h]", "1"],
    ["Duration (min)", "60"],
    ["durationMs", "3600000"],
    ["duration_us", "3600000000"],
    ["hours_run", "1"],
    ["Run time [h] total", "1"],
    ["Time (minutes.seconds)", "60"],
  ])("%s", (name, cell) => {
    // The first row does not show the unit's absence.
    const [text, mapping] = [`s,${name}\n0,1h\n0,${cell}`, `submit=s,run=${name},gpu=1`];
    expect(errorOf(text, mapping)).toContain("its name states one");
    expect(advised(text, mapping).jobs[1]?.groups[0]?.runsForMs).toBe(hour);
  });

  test.each([
    ["memory", "mem_gb", "16", 2 ** 34],
    ["memory", "Memory [MiB]", "16384", 2 ** 34],
    ["memory", "mem", "16384", 2 ** 34],
    ["vcore", "cpu_milli", "16", 16],
  ])("%s in %s", (type, name, cell, amount) => {
    const { jobs } = advised(`s,${name}\n0,${cell}`, `submit=s,run=1h,${type}=${name}`);
    expect(jobs.map(jobSize)).toEqual([{ [type]: amount }]);
  });

  test.each([
    ["s,r\n46023.25,0.25", "submit=s,run=r,gpu=1"],
    ["s,a,b\n46023.25,46023.5,46023.75", "submit=s,start=a,end=b,gpu=1"],
  ])("a spreadsheet's dates in %j", (text, mapping) => {
    expect(advised(text, mapping)).toMatchObject({
      calendarStartAt: Date.UTC(2026, 0, 1),
      jobs: [{ submitAt: 6 * hour, groups: [{ runsForMs: 6 * hour }] }],
    });
  });

  test.each(["mem_bytes", "memBytes", "rambytes", "Mem [B]", "mem_limit_bytes"])(
    "%s is in bytes",
    (name) => {
      const { jobs } = readLog(`${name}\n${2 ** 34}`, `submit=0,run=1h,memory=${name}`);
      expect(jobs.map(jobSize)).toEqual([{ memory: 2 ** 34 }]);
    },
  );

  test("a time zone is no unit", () => {
    const read = readLog("Time (US Eastern)\n1767225600", "submit=Time (US Eastern),run=1,gpu=1");
    expect(read.calendarStartAt).toBe(Date.UTC(2026, 0, 1));
  });

  test("the default unit can be confirmed", () => {
    const mapping = "submit=s:s,run=minutes:s,memory=mem_gb:B";
    expect(readLog("s,minutes,mem_gb\n46023,60,5", mapping).jobs).toMatchObject([
      { submitAt: 46_023_000, groups: [{ runsForMs: 60_000, size: { memory: 5 } }] },
    ]);
  });

  test.each([";", "\t", "|"])("3.600 between %j", (separator) => {
    const table = (cell: string) => `s,r,g\n0,${cell},8`.replaceAll(",", separator);
    expect(errorOf(table("3.600"), least)).toContain("write 3600, or 3.6000 for a fraction");
    expect(readLog(table("3.6000"), least).jobs[0]?.groups[0]?.runsForMs).toBe(3600);
  });

  test("a large timestamp that is no calendar time", () => {
    expect(errorOf("s,r,g\n2.02601E+13,60,1", least)).toContain("add a unit, such as submit=s:ms");
  });
});

describe("dates without separators", () => {
  test.each([
    ["20260131", 0],
    ["20260131.0", 0],
    ["2026013108", 8],
    ["202601310830", 8.5],
    ["20260131083000", 8.5],
  ])("%s", (cell, hours) => {
    expect(readLog(`s,r,g\n${cell},60,1`, least)).toMatchObject({
      calendarStartAt: Date.UTC(2026, 0, 31),
      jobs: [{ submitAt: hours * hour }],
      warnings: [],
    });
  });

  test("are seconds among other numbers, and a day that does not exist is refused", () => {
    expect(readLog("s,r,g\n5,60,1\n20260131,60,1", least).jobs[1]?.submitAt).toBe(20_260_131_000);
    expect(errorOf("s,r,g\n20260231,60,1", least)).toContain("line 2: submit must be");
  });

  test.each(["20261301", "2026021"])(
    "do not become seconds through the typing error %s",
    (cell) => {
      expect(errorOf(`s,r,g\n20260131,60,1\n${cell},60,1`, least)).toContain("line 3");
    },
  );
});

describe("rows", () => {
  const run = "2026-01-01T00:00:00|01:00:00|8";
  const steps = `\n1|${run}\n1.batch|${run}\n1.0|${run}\n2.0|${run}`;

  test.each([
    ["Job ID|Submit|Elapsed|AllocCPUS", ""],
    ["Nr|Submit|Elapsed|AllocCPUS", "id=Nr"],
    ["job_id|s|r|c", "submit=s,run=r,vcore=c"],
  ])("steps below %s are no jobs", (header, mapping) => {
    const text = header + (header.endsWith("|c") ? steps : steps.replace("2.0", "2"));
    expect(readLog(text, mapping).rows).toMatchObject({
      simulated: 2,
      skipped: [{ reason: "step" }],
    });
  });

  test("a partition that ends in a dot is renamed with a warning, unlike one with an inner dot", () => {
    const { warnings } = readLog(
      `JobID|Submit|Elapsed|AllocCPUS|Partition\n1|${run}|a.b\n2|${run}|cpu.`,
    );
    expect(warnings).toContain('queues renamed: "cpu." is root.cpu');
  });

  test("sacct output that cannot show steps is refused", () => {
    expect(errorOf(`Nr|Submit|Elapsed|AllocCPUS${steps}`)).toMatch(/no JobID.*--columns id=/);
  });

  test("a complete mapping reads a table without ids that has a name of Slurm's", () => {
    const text = "submit,elapsed,alloccpus\n0,3600,8\n0,3600,8\n";
    const { jobs } = readLog(text, "submit=submit,run=elapsed,vcore=alloccpus");
    expect(jobs.map(({ groups }) => groups[0].runsForMs)).toEqual([hour, hour]);
  });

  test.each([
    ["AllocCPUS", "8"],
    ["AllocTRES", "cpu=8,gres/gpu=2,mem=4G,node=2"],
    ["ReqMem|NCPUS|NNodes|AllocGRES", "2Gc|8|2|gpu:2"],
  ])("the mapping that is advised for %s without steps gives the same jobs", (names, cells) => {
    const [header, row] = [`Submit|Elapsed|${names}`, `2026-01-01T00:00:00|01:00:00|${cells}`];
    for (const nodes of ["4xvcore=64,gpu=8,memory=512Gi", "4xvcore=64"]) {
      const [, mapping] = /use --columns '?([^']+)/.exec(errorOf(`${header}\n${row}`, "", nodes));
      expect(readLog(`${header}\n${row}`, mapping, nodes).jobs[0].groups).toEqual(
        readLog(`JobID|${header}\n1|${row}`, "", nodes).jobs[0].groups,
      );
    }
  });

  test("Start stands in for Submit only on request", () => {
    const text = `JobID|Start|Elapsed|AllocCPUS\n1|${run}`;
    expect(errorOf(text)).toMatch(/no Submit column; add --columns submit=Start/);
    expect(readLog(text, "submit=Start").jobs[0]).not.toHaveProperty("recordedWaitMs");
  });

  test.each([
    [`1|${run}\nJobID|Submit|Elapsed|AllocCPUS\n2|${run}`, "", 1],
    [
      `JobID|Submit|Elapsed|AllocCPUS\n1|${run}\nJobID|Submit|Elapsed|AllocCPUS|State\n2|${run}|FAILED`,
      "",
      2,
    ],
    ["ada,0,60\nname,s,r\nzoe,0,60", "submit=s,run=r,gpu=1", 1],
    [`1|${run}\nJobID|User|Submit|Elapsed|AllocCPUS\n2|ada|${run}`, "", 1],
    ["name,g,s,r\nada,1,0,60\ns,r,g,x\n0,60,1,1", "submit=s,run=r,gpu=g,priority=x", 2],
    ["0,60,1,None\ns,r,g,x\n0,60,1,5", least, 1],
    ["0,60,1\ns,r,g", least, 1],
    [
      "j-a;1001;2026-03-02 08:00:00;3600;8\nid;user;s;r;g\nj-b;u1;2026-03-02 09:00:00;60;1",
      least,
      1,
    ],
    ["j-a;2026-03-02;1h;8\nid;s;r;g\n2;2026-03-02;60;1", least, 1],
    ['"a, b",0,60,1\nname,s,r,g\nc,0,60,1', least, 1],
    ["a,Ren\uFFFD,0,60,1\nid,u,s,r,g\nb,ada,0,60,1", `${least},user=u`, 1],
    [",zoe,0,60,1\nid,u,s,r,g\nb,ada,0,60,1", `${least},user=u`, 1],
  ])("jobs above the header are refused: %#", (text, mapping, line) => {
    expect(errorOf(text, mapping)).toContain(`line ${line}: has data above the header`);
  });

  test.each([
    "From,2026-01-01,To,2026-01-31,UTC",
    "Exported on January 31, 2026, 08:30, 2 jobs",
    "2026-01-01,2026-01-31,08:30,30 days",
    "Jobs,1,GPUs,8,Hours,8",
    "Total,0,60,8",
    "Summe,,60,8,4",
    "Summe,12345,60,8,4",
    ",,60,8,4",
    ",12345,60,8,4",
  ])("the line %s above it is skipped", (title) => {
    for (const row of ["1,0,60,8,4", "a,0,60,8,4", "1,2026-01-02,60,8,4", "a,2026-01-02,60,8,4"]) {
      const table = `id,s,r,g,x\n${row}\n`;
      expect(readLog(`${title}\n\n${table}`, least).jobs).toEqual(readLog(table, least).jobs);
    }
  });

  test.each(["All jobs,,600,7200,12", "Jobs,2,2,7200,12"])(
    "the sums %s above a log with dates are skipped",
    (sums) => {
      const table = "id,u,s,r,g\na,ada,2026-01-02 08:00:00,60,8\n";
      expect(readLog(`${sums}\n${table}`, `${least},user=u`).jobs).toHaveLength(1);
    },
  );

  test.each(["2026-03-31 08:30 last 30 days", "30 days to 2026-03-31 08:30"])(
    "the line %s above fixed-width columns is skipped, and a job is not",
    (title) => {
      const row = `1     ${run.replaceAll("|", " ")}`;
      const table = `JobID Submit              Elapsed  AllocCPUS
----- ------------------- -------- ---------\n${row}\n`;
      expect(readLog(`${title}\n${table}`).jobs).toHaveLength(1);
      expect(errorOf(`${title}\n${row}\n${table}`)).toContain("line 2: has data above");
    },
  );

  test("titles above it are not", () => {
    const titles = "Jobs of 2026\nExported,2026-01-31,,\n# 1,2,3,4\n";
    expect(readLog(`${titles}s,r,g,x\n0,60,1,`, least).jobs).toHaveLength(1);
  });

  test.each([least, ""])("a header in line 56 gets the limit, with the mapping %j", (mapping) => {
    expect(errorOf(`${"# a note\n".repeat(55)}s,r,g\n0,60,1`, mapping)).toContain("first 50 lines");
  });

  test("two columns of one name must agree", () => {
    expect(readLog("s,r,g,g,id,id\n0,60,1,1,7,8", least).warnings).toEqual([]);
    expect(errorOf("s,r,g,g\n0,60,1,1\n0,60,1,8", least)).toMatch(
      /^line 3: two columns called "g"/,
    );
    expect(errorOf(`JobID|Submit|Elapsed|AllocCPUS|AllocCPUS\n1|${run}|4`)).toContain("rename one");
  });
});

describe("the limit on jobs", () => {
  test("the quick count leaves out totals and rows of another width", () => {
    const text = 's,r\n1,"2"\n\n3,4\n5\nTotal,6\n';
    const table = openTable(text, findHeader(text, []));
    expect([1, 2].map((limit) => hasMoreRows(table, limit, () => true))).toEqual([true, false]);
  });

  test("applies before any cell is parsed", { ...slow, timeout: 60_000 }, () => {
    const text = `s,r,g\ntomorrow,1,1\n${"0,0,1\n".repeat(maxJobs)}`;
    expect(errorOf(text, least)).toContain("has more than 2000000 jobs");
  });

  test("applies to an SWF log before any job is built", { ...slow, timeout: 60_000 }, () => {
    const add = vi.spyOn(SwfJobs.prototype, "add");
    onTestFinished(() => add.mockRestore());
    const text = `; MaxProcs: 8\n${`${"1 ".repeat(17)}1\n`.repeat(maxJobs + 1)}`;
    expect(readSwf(text).message).toContain("has more than 2000000 jobs");
    expect(add).not.toHaveBeenCalled();
  });

  test("the quick count also reads fixed-width columns", () => {
    const text = "s   r\n--- ---\n1   2\n3   4\n";
    const table = openTable(text, findHeader(text, []));
    const isJob = ({ fields }) => /\d/.test(fields[1]);
    expect([1, 2].map((limit) => hasMoreRows(table, limit, isJob))).toEqual([true, false]);
  });

  test.each(
    fewerInCI([
      ["s,r,g\ntomorrow,1,1\n", "0,1,0\n", least],
      ["s,r,g\ntomorrow,1,1\n", "0,-1,1\n", least],
      ["JobID|Submit|Elapsed|AllocCPUS\n1|tomorrow|1|1\n", "1.0|0|1|1\n", ""],
      ["JobID|Submit|Elapsed|AllocCPUS\n1|tomorrow|1|1\n", "2|0|1|1\n", ""],
    ]),
  )(
    "does not count rows that are skipped: %#",
    { ...slow, timeout: 60_000 },
    (head, row, mapping) => {
      expect(errorOf(head + row.repeat(maxJobs + 1), mapping)).toContain("line 2: submit must be");
    },
  );
});
