import { describe, expect, test } from "vitest";
import { parseNodes, readTable } from "../../../src/sim/index.js";
import { readSlurmConf } from "../../../src/sim/logs/slurm/slurm-conf.js";
import { jobSize } from "../../../src/sim/workload.js";
import { readLog } from "./read-log.js";

const [hour, gib] = [3_600_000, 2 ** 30];
const at = (hours: number): string => `2026-03-02T0${hours}:00:00`;

/** A log of one-hour jobs with these further columns. */
function sacct(header: string, ...rows: readonly string[]): string {
  const lines = rows.map((row, index) => `${index + 1}|${at(1)}|01:00:00|${row}`);
  return `JobID|Submit|Elapsed|${header}\n${lines.join("\n")}\n`;
}

describe("sacct", () => {
  test.each([
    ["ReqCPUS|AllocCPUS|", "1|2|", { vcore: 2000 }],
    ["AllocTRES", "cpu=1,gres/gpu:a100=2,gres/gpu:t4=1,gres/gpumem=4G", { vcore: 1000, gpu: 3 }],
    ["AllocTRES|ReqTRES", "|cpu=1,mem=1.50G", { vcore: 1000, memory: 1.5 * gib }],
    ["NCPUS|NNodes|ReqMem|ReqGRES", "4|2|1Gn|gpu:v100:2", { vcore: 4000, memory: 2 * gib, gpu: 4 }],
    ["NCPUS|NNodes|ReqMem|AllocGRES", "4|2|0?|gpu:2", { vcore: 4000, gpu: 2 }],
    ["AllocCPUS|NNodes|ReqMem", "8E+00|1e0|1.024E+03", { vcore: 8000, memory: gib }],
    ["AllocCPUS|ReqMem", "８|1 024", { vcore: 8000, memory: gib }],
    ["NCPUS|ReqMem", "65|1024", { vcore: 65_000, memory: gib }],
    ["AllocTRES", "cpu=100,gres/gpu=5,node=3", { vcore: 100_000, gpu: 5 }],
  ])("%s of %s", (header, row, size) => {
    expect(readLog(sacct(header, row)).jobs.map(jobSize)).toEqual([size]);
  });

  test.each(["1.024", "1,024"])("a count of %s is ambiguous", (count) => {
    expect(() => readLog(sacct("AllocCPUS", count))).toThrow(/unambiguous number.*write 1024/);
  });

  test("a job is spread over smaller nodes, and absent resources are named", () => {
    const { jobs, warnings } = readLog(
      sacct("AllocTRES", "cpu=64,mem=1G,node=1"),
      "",
      "4xvcore=24",
    );
    expect(jobs[0]?.groups).toMatchObject([
      { members: 1, size: { vcore: 22_000 } },
      { members: 2, size: { vcore: 21_000 } },
    ]);
    expect(warnings.join()).toMatch(/more nodes than recorded.*memory are ignored/);
  });

  test("time limits come from the job or its partition", () => {
    const limits = ["30:00", "1-00:00:00", "UNLIMITED", "Partition_Limit"];
    const text = sacct("NCPUS|Partition|Timelimit", ...limits.map((limit) => `1|Long.q|${limit}`));
    const { jobs } = readLog(text, "", "NodeName=a\nPartitionName=Long.q Nodes=a MaxTime=2-0");
    expect(jobs.map((job) => job.runTimeLimitMs)).toEqual([
      hour / 2,
      24 * hour,
      undefined,
      48 * hour,
    ]);
    expect(readLog(sacct("NCPUS|TimelimitRaw", "1|60")).jobs[0]?.runTimeLimitMs).toBe(hour);
  });

  test("priorities beyond 32 bits keep their order", () => {
    const text = sacct("NCPUS|Priority", "1|4294900000", "1|4294900001", "1|5");
    expect(readLog(text, "priority=Priority").jobs.map((job) => job.priority)).toEqual([1, 2, 0]);
  });

  test("a log without GPU jobs counts cores", () => {
    const { resource, jobs } = readLog(`#${sacct("NCPUS|Cluster", "1|a", "1|a")}`);
    expect([resource, jobs[0]?.id]).toEqual(["vcore", "1"]);
  });

  test("two clusters are refused", () => {
    const text = sacct("NCPUS|Cluster", "8|a", "8|", "8|b");
    expect(() => readLog(text)).toThrow(/line 4: lists a second cluster.*--clusters NAME/);
  });

  describe("a partition whose name is cut", () => {
    const text = sacct("NCPUS|Partition|Timelimit", "1|interacti+|Partition_Limit");
    const confOf = (...names) =>
      names.map((it) => `NodeName=${it}\nPartitionName=${it} Nodes=${it} MaxTime=60\n`).join("");

    test.each([
      confOf("batch", "interactive"),
      confOf("interactiv", "interactive"),
      "1xvcore=1,partition=batch+1xvcore=1,partition=interactive",
    ])("is the one that begins with it: %#", (nodes) => {
      const [job] = readLog(text, "", nodes).jobs;
      expect(job.queue).toBe("root.interactive");
      expect(JSON.stringify(job.groups)).toContain("slurm-partition/interactive");
      expect(job.runTimeLimitMs).toBe(nodes.includes("MaxTime") ? hour : undefined);
    });

    test("is refused if several do, even one that is down", () => {
      const conf = `${confOf("interactive", "interactive2")}DownNodes=interactive2`;
      expect(() => readLog(text, "", conf)).toThrow(/line 2: .*"interactive2".*--parsable2/);
    });
  });

  test.each([
    "NodeName=a CPUTot=8 Partitions=p\nNodeName=b CPUTot=8 State=MIXED+DRAIN Partitions=big",
    "NodeName=a CPUs=8\nNodeName=b State=DOWN\nPartitionName=p Nodes=a\nPartitionName=big Nodes=b",
  ])("the jobs of a partition that is down are skipped and counted: %#", (conf) => {
    const { jobs, rows } = readLog(sacct("NCPUS|Partition", "1|p", "2|big", "1|big,p"), "", conf);
    expect(jobs.map(({ id }) => id)).toEqual(["1", "3"]);
    expect(rows.skipped).toMatchObject([{ reason: "partition-down", rows: 1, resourceHours: -2 }]);
  });

  test.each([
    { nodes: parseNodes("4xvcore=8"), partitionTiers: new Map([["urgent", 10]]) },
    readSlurmConf("NodeName=a CPUs=8\nPartitionName=urgent PriorityTier=10", () => undefined),
  ])("a partition is not down if the nodes name no partitions: %#", (cluster) => {
    const read = readTable(sacct("NCPUS|Partition", "1|p", "1|urgent"), cluster);
    expect(read.workload.jobs.map(({ id }) => id)).toEqual(["1", "2"]);
  });

  test("a partition that the cluster lacks is refused", () => {
    const [text, conf] = [sacct("NCPUS|Partition", "1|old"), "NodeName=a\nPartitionName=p Nodes=a"];
    expect(() => readLog(text, "", conf)).toThrow('line 2: the partition "old" has no nodes');
    expect(readLog(text, "", `${conf}\nPartitionName=old Nodes=ALL`).jobs).toHaveLength(1);
  });

  test.each([
    ["End|Elapsed", "Unknown|01:00:00", `${at(6)}|04:00:00`],
    ["End|Elapsed", `${at(6)}|04:00:00`, "Unknown|01:00:00"],
    ["End", "Unknown", at(6)],
    ["End", at(6), "Unknown"],
  ])("a job that is running in one of two exports runs to its end: %s, %s", (names, ...ends) => {
    const lines = ends.map((end) => `7|1|${at(1)}|${at(2)}|${end}`);
    const { jobs, rows } = readLog([`JobID|AllocCPUS|Submit|Start|${names}`, ...lines].join("\n"));
    expect(jobs).toMatchObject([{ groups: [{ runsForMs: 4 * hour }] }]);
    expect(rows).toMatchObject({ read: 2, adjusted: [] });
  });

  test("joined exports with requeued, held, running and cancelled jobs", () => {
    const header = "JobID|Submit|Eligible|Start|End|AllocCPUS|State";
    const first = `7|${at(1)}|${at(1)}|${at(2)}|${at(3)}|1|REQUEUED`;
    const { jobs, rows, calendarStartAt } = readLog(
      [
        "$ sacct -P -o JobID,Submit,Eligible,Start,End,AllocCPUS,State",
        ...[header, first, header, first],
        `7|${at(3)}|${at(3)}|${at(3)}|${at(9)}|1|COMPLETED`,
        `8|${at(1)}|${at(4)}|${at(5)}|Unknown|1|RUNNING`,
        `9|${at(1)}|Unknown|${at(2)}|${at(2)}|1|CANCELLED by 5`,
      ].join("\n"),
    );
    expect(calendarStartAt).toBe(Date.UTC(2026, 2, 2));
    expect(jobs).toMatchObject([
      { id: "7", submitAt: hour, recordedWaitMs: hour },
      { id: "7#2", recordedWaitMs: 0 },
      { id: "8", submitAt: 4 * hour, recordedWaitMs: hour, groups: [{ runsForMs: 4 * hour }] },
    ]);
    expect(rows?.skipped.map(({ reason }) => reason)).toEqual([
      "not-a-job",
      "duplicate",
      "never-started",
    ]);
  });

  test.each([
    ["Constraints|NCPUS|SubmitLine", "a|b|2|cat x | wc", "|3|"],
    ["SubmitLine|NCPUS", "sbatch --wrap 'a\nb | c\nd'|2", "x|3"],
    ["NCPUS|SubmitLine", "2|sbatch --wrap 'a\nb'", "3|x"],
  ])("bars and line breaks in %s", (header, ...rows) => {
    expect(readLog(sacct(header, ...rows)).jobs.map(jobSize)).toEqual([
      { vcore: 2000 },
      { vcore: 3000 },
    ]);
  });

  test.each(["cpu=2,gres/gpu=1,node=1", '"cpu=2,gres/gpu=1,node=1"'])(
    "commas around %s",
    (tres) => {
      const text = sacct("AllocTRES|State", `${tres}|FAILED`).replaceAll("|", ",");
      expect(readLog(text).jobs.map(jobSize)).toEqual([{ vcore: 2000, gpu: 1 }]);
    },
  );

  test("one column can be overridden, and the partition still restricts the nodes", () => {
    const text = sacct("NCPUS|Partition|Account", "4|small|lab", "8|small|lab", "8|small,big|lab");
    const nodes = "1xvcore=4,partition=small+1xvcore=8,partition=big";
    const { jobs } = readLog(text, "queue=Account", nodes);
    expect(jobs.map(({ id, queue }) => `${id} ${queue}`)).toEqual(["1 root.lab", "3 root.lab"]);
  });

  test("JSON with wrapped numbers and lists of states", () => {
    const limit = { set: true, infinite: false, number: 60 };
    const time = { submission: 1772438400, start: 1772438460, end: 0, elapsed: 5, limit };
    const job = { job_id: 1, time, tres: { allocated: [{ type: "mem", name: "", count: 1024 }] } };
    const pending = { ...job, job_id: 2, state: { current: ["PENDING"] } };
    expect(readLog(JSON.stringify({ jobs: [job, pending] })).jobs).toMatchObject([
      { runTimeLimitMs: hour, recordedWaitMs: 60_000, groups: [{ size: { memory: gib } }] },
    ]);
  });

  test.each([
    ["JobID|Partition|AllocCPUS|State\n1|a|1|FAILED", /no Submit column; run: sacct --allusers/],
    [sacct("AllocTRES", "billing=1+"), /line 2: .*AllocTRES.*--parsable2/],
    [sacct("JobName|Partition|Constraints|NCPUS", "a|b|c|d|1"), /without JobName, Constraints/],
    [`1|${at(1)}|01:00:00|4`, /without --noheader/],
  ])("unusable output gets advice: %#", (text, message) => {
    expect(() => readLog(text)).toThrow(message);
  });
});

describe("slurm.conf", () => {
  function read(text: string, files: Readonly<Record<string, string>> = {}) {
    const cluster = readSlurmConf(text, (path) => files[path]);
    if ("message" in cluster) throw new Error(cluster.message);
    return cluster;
  }

  test.each([
    ["nodename=a Sockets=2 CoresPerSocket=4 \\\r\n  ThreadsPerCore=2 # CPUs=1", { vcore: 16_000 }],
    ['NodeName=a Gres="gpu:a:2(S:0,1),gpu:b,gpumem:9G" Procs = 2', { vcore: 2000, gpu: 3 }],
    ["NodeName=a Feature= RealMemory=2048 MemSpecLimit=1024", { vcore: 1000, memory: gib }],
    ["NodeName=a Boards=2 Sockets=4 CoresPerSocket=8", { vcore: 32_000 }],
    ["NodeName=a Boards=2 SocketsPerBoard=4 CoresPerSocket=8", { vcore: 64_000 }],
    ["NodeName=a Boards=2 CoresPerSocket=8", { vcore: 16_000 }],
    ["SelectTypeParameters=CR_Core\nNodeName=a RealMemory=2048", { vcore: 1000 }],
    ["NodeName=a Arch=x86_64\n   CPUAlloc=0 CPUTot=8\n   Gres=(null)\n", { vcore: 8000 }],
  ])("%j", (text, capacity) => {
    expect(read(text).nodes.map((node) => node.capacity)).toEqual([capacity]);
  });

  test("host lists, node sets and includes", () => {
    const text = "include n.conf\nNodeSet=s Feature=ib\nPartitionName=p Nodes=s,x";
    const included =
      "NodeName=r[1-2]n[09-10] Features=a,ib\nNodeName=login\nNodeName=x State=FUTURE";
    const { nodes, warnings } = read(text, { "n.conf": `${included}\nInclude n.conf` });
    expect(nodes.map(({ id }) => id)).toEqual(["r1n09", "r1n10", "r2n09", "r2n10"]);
    expect(warnings?.join()).toMatch(/2 nodes left out.*login/);
  });

  test("switches become topology levels", () => {
    const leaves = "SwitchName=s1 Nodes=n[1-2]\nSwitchName=s2 Nodes=n3\n";
    const cluster = read("NodeName=n[1-3]", {
      "topology.conf": `${leaves}SwitchName=t Switches=s[1-2]`,
    });
    expect(cluster.topologyLevels).toEqual(["switch-2", "switch"]);
    expect(cluster.nodes[2]?.attributes).toEqual({ switch: "s2", "switch-2": "t" });
  });

  test("a partition may be empty, as scontrol prints it", () => {
    expect(() =>
      read("NodeName=a\nPartitionName=p Nodes=a\nPartitionName=q Nodes=(null)"),
    ).not.toThrow();
  });

  test.each([
    ["NodeName=n[1-999999999]", "more than 100000 nodes"],
    ["NodeName=n[1-999][1-999]", "more than 100000 nodes"],
    ["NodeName=n[2-1]", 'line 1: "n[2-1]" is not a host list'],
    ["\nNodeName=a CPUs=many", "line 2: CPUs must be an integer"],
    ["NodeName={{ hosts }}", "is not a host list"],
    ["NodeName=a\nNodeName=a", "defined twice"],
    ["NodeName=a\nPartitionName=p Nodes=a,b", 'line 2: node "b" is not defined'],
    ["NodeName=a\nInclude nodes.conf", 'cannot read the included file "nodes.conf"'],
    ["NodeName=a\nSwitchName=s Nodes=a Switches=s", "cycle"],
  ])("%j is rejected", (text, message) => {
    expect(() => read(text)).toThrow(message);
  });
});

test("DownNodes and CpuSpecList reduce the capacity", () => {
  const conf = 'NodeName=a[1-3] CPUs=8 CpuSpecList=0-1,4\nDownNodes=a[1-2] State=DOWN Reason="fan"';
  expect(readSlurmConf(conf)).toMatchObject({
    nodes: [{ id: "a3", capacity: { vcore: 5000 } }],
    warnings: [expect.stringContaining("2 nodes left out")],
  });
});
