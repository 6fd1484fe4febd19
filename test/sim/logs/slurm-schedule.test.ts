import { assert, expect, test } from "vitest";
import { readSlurmConf, simulate, type Workload } from "../../../src/sim/index.js";
import { logSettings } from "../../../src/sim/logs/workload-of-log.js";
import { aSacct } from "./a-sacct.js";
import { readLog } from "./read-log.js";

function waitsOf(workload: Workload, settings = {}): number[] {
  const { jobs } = simulate(workload, { ...logSettings, ...settings });
  return jobs.map(({ submittedAt, startedAt }) => ((startedAt ?? NaN) - submittedAt) / 1000);
}

const conf = (setting = "") =>
  `NodeName=n CPUs=8\nPartitionName=a Nodes=n ${setting}\nPartitionName=b Nodes=n\n`;
const contest = aSacct([..."bbbaaa"].map((partition, submit) => ({ partition, submit, run: 31 })));

test.each([
  ["PriorityTier=10", ""],
  ["Priority=10", ""],
  ["PriorityTier=10", "queue=User"],
])("a partition with %s goes first (%s)", (setting, mapping) => {
  expect(waitsOf(readLog(contest, mapping, conf(setting)))).toEqual([0, 123, 153, 28, 58, 88]);
});

test.each([conf(), "1xvcore=8", "1xvcore=8,partition=a,partition=b"])(
  "partitions on the same nodes share one order: %j",
  (nodes) => {
    const workload = readLog(contest, "", nodes);
    expect(waitsOf(workload)).toEqual([0, 30, 60, 90, 120, 150]);
    expect(
      simulate(workload, logSettings)
        .jobs.map(({ queue }) => queue.slice(5))
        .join(""),
    ).toBe("bbbaaa");
  },
);

test("a quota that a program adds to a partition's queue applies", () => {
  const workload = readLog(contest, "", "6xvcore=8");
  const partitions = workload.config.partitions.map(({ root, ...rest }) => {
    const queues = (root.queues ?? []).map((queue) => ({ ...queue, max: { vcore: 8000 } }));
    return { ...rest, root: { ...root, queues } };
  });
  expect(waitsOf({ ...workload, config: { partitions } })).toEqual([0, 30, 60, 0, 30, 60]);
});

const twoNodes = aSacct([{ run: 91 }, { submit: 5, run: 30, tres: "cpu=4,node=2" }]);

test.each([{}, { profile: "classic" }, { startGate: "quota" }])(
  "a job on two nodes needs two different nodes, with %j",
  (settings) => {
    expect(waitsOf(readLog(twoNodes, "", "2xvcore=8"), settings)).toEqual([0, 86]);
    const table = readLog(
      "s,r,c,n\n0,91,8,1\n5,30,5,2\n",
      "submit=s,run=r,vcore=c,nodes=n",
      "2xvcore=8",
    );
    expect(waitsOf(table, settings)).toEqual([0, 86]);
  },
);

test("on a single larger node that job still runs, with a warning", () => {
  const workload = readLog(twoNodes, "", "1xvcore=16");
  expect(waitsOf(workload)).toEqual([0, 0]);
  expect(workload.warnings.join()).toContain("too few nodes for the recorded node count");
});

function warningsOf(text: string): readonly string[] | undefined {
  const cluster = readSlurmConf(`NodeName=n CPUs=8\nPartitionName=all Nodes=ALL\n${text}`);
  assert("nodes" in cluster);
  return cluster.warnings;
}

test.each([
  ["NodeName=m CPUs=8 Weight=100", "Weight"],
  ["NodeName=m CPUs=8 Features=ib", "Features"],
  ["NodeName=m CPUs=8 Gres=gpu:a100:2,gpu:v100:2", "GPU types"],
  ["PartitionName=p Nodes=n OverSubscribe=FORCE:4", "OverSubscribe"],
  ["PartitionName=DEFAULT qos=small\nPartitionName=p Nodes=n", "QOS"],
  ["PartitionName=p Nodes=n State=DOWN", "State"],
  ["PriorityWeightFairshare=1000", "PriorityWeightFairshare"],
  ["PreemptType=preempt/qos", "PreemptType"],
  ["SchedulerType=sched/builtin", "SchedulerType"],
  ["SchedulerParameters=bf_interval=2,bf_max_job_user=5", "SchedulerParameters"],
  ["AccountingStorageEnforce=associations,limits", "AccountingStorageEnforce"],
])("%j is named in a warning", (text, name) => {
  expect(warningsOf(text)).toEqual([expect.stringMatching(`^not simulated: .*${name}`)]);
});

test("settings that are off or modelled give no warning", () => {
  const lines = [
    "PreemptType=preempt/none",
    "SchedulerType=sched/backfill",
    "GresTypes=gpu",
    "SchedulerParameters=bf_interval=30",
    "SelectTypeParameters=CR_Core_Memory",
    "PartitionName=p Nodes=n OverSubscribe=EXCLUSIVE PriorityTier=2 LLN=NO",
  ];
  expect(warningsOf(lines.join("\n"))).toEqual([]);
});

test("GPUs that no job requests give a warning", () => {
  expect(readLog(twoNodes).warnings.join()).toMatch(/nodes have GPUs.*AccountingStorageTRES/);
  expect(readLog("s,r\n0,60\n", "submit=s,run=r,vcore=1").warnings.join()).toContain(
    "nodes have GPUs",
  );
});
