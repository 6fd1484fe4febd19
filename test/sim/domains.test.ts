import { expect, test } from "vitest";
import { parseNodes } from "../../src/sim/logs/nodes.js";
import { readScenario } from "../../src/sim/scenario/read-scenario.js";
import { readLog } from "./logs/read-log.js";

test("--nodes and table columns express topology, disruption and sort keys", () => {
  const columns = "submit=s,run=1h,gpu=16,required=r,preferred=p,disruption=d,sortKey=k";
  const nodes = "3xgpu=8,rack:2,block:4+1xgpu=4,rack:2,block:4";
  const read = readLog("s,r,p,d,k\n0,block,rack,Member,-1\n1,,,,", columns, nodes);
  expect(read.nodes.map(({ attributes = {} }) => Object.values(attributes).join())).toEqual([
    "rack-1,block-1",
    "rack-1,block-1",
    "rack-2,block-1",
    "rack-3,block-2",
  ]);
  expect(read.jobs.map((job) => [job.topology, job.disruption, job.sortKey])).toEqual([
    [{ required: "block", preferred: "rack" }, "member", -1],
    [undefined, undefined, undefined],
  ]);
  expect(() => readLog("s,r,p,d,k\n0,,,all,", columns, nodes)).toThrow("must be gang or member");
});

test("a domain may not straddle two wider ones", () => {
  expect(parseNodes("8xgpu=8,rack:3,block:4")).toEqual({
    message: "the 4 nodes of a block must be a multiple of the 3 of a rack",
  });
});

const scenario = `
settings: { profile: batch }
nodes: [{ name: n, count: 4, capacity: { gpu: 8 }, domains: { rack: 2, block: 4 } }]
defaults: { runTime: 1h, runTimeLimit: 2h, size: { gpu: 8 }, disruption: member, sortKey: 1.5 }
applications:
  - name: train
    topology: { required: block }
    groups: [{ name: a, members: 2, topology: { required: rack } }, { name: b, members: 1 }]
`;

test("a scenario expresses them too, and a task group does not inherit the gang's topology", () => {
  const read = readScenario(scenario);
  if (!read.ok) throw new Error(read.message);
  const { config, nodes, jobs } = read.workload;
  expect(config.partitions[0]?.topologyLevels).toEqual(["block", "rack"]);
  expect(nodes[2]?.attributes).toEqual({ rack: "rack-2", block: "block-1" });
  expect(jobs).toMatchObject([
    {
      topology: { required: "block" },
      runTimeLimitMs: 7_200_000,
      disruption: "member",
      sortKey: 1.5,
    },
  ]);
  expect(jobs[0]?.groups.map((group) => group.topology)).toEqual([{ required: "rack" }, undefined]);
});

test("independent tasks cannot have a topology", () => {
  expect(readScenario(`${scenario}    gang: false`)).toMatchObject({
    message: expect.stringContaining("must be a gang"),
  });
});
