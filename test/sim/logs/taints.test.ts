import { expect, test } from "vitest";
import {
  parseColumns,
  readManifests,
  readNodes,
  readTable,
  simulate,
} from "../../../src/sim/index.js";

const gpu = "nvidia.com/gpu";
const controlPlane = "node-role.kubernetes.io/control-plane";
const list = (items: readonly object[]) => JSON.stringify({ kind: "List", items });

/** Nodes of 8 cores, each with a taint or none. The taint of a GPU, or `sku`, brings 8 GPUs. */
function nodesWith(keys: readonly string[], effect = "NoSchedule") {
  const items = keys.map((key, i) => ({
    kind: "Node",
    metadata: { name: `n${i}` },
    spec: { taints: key ? [{ key, effect }] : [] },
    status: { allocatable: { cpu: "8", ...([gpu, "sku"].includes(key) && { [gpu]: "8" }) } },
  }));
  return readNodes(list(items));
}

/** Each job runs for an hour, and requests 8 cores and some GPUs. */
const readers = {
  manifests: (nodes, gpus: readonly number[], tolerations: readonly object[] = []) => {
    const pods = gpus.map((count, i) => ({
      kind: "Pod",
      metadata: { name: `p${i}` },
      spec: {
        tolerations,
        containers: [{ resources: { limits: { cpu: "8", [gpu]: `${count}` } } }],
      },
    }));
    return readManifests(list(pods), { nodes, runTime: 3_600_000 });
  },
  table: (nodes, gpus: readonly number[]) =>
    readTable(`g\n${gpus.join("\n")}`, {
      nodes,
      columns: parseColumns("submit=0,run=1h,vcore=8,gpu=g"),
    }),
};

function waitsOf({ workload, settings }): number[] {
  return simulate(workload, settings)
    .jobs.map((job) => Number(job.startedAt) / 3_600_000)
    .sort();
}

test.each([
  ["manifests", "the control plane", [controlPlane, ""], [0, 0], [0, 1], 1],
  ["manifests", "a dedicated node", ["team", ""], [0, 0], [0, 1], 1],
  ["manifests", "a GPU node, without GPUs", [gpu, gpu, ""], [0, 0, 1], [0, 0, 1], 3],
  ["table", "the control plane", [controlPlane, ""], [0, 0], [0, 1], 1],
  ["table", "a system node", ["CriticalAddonsOnly", ""], [0, 0], [0, 1], 1],
  ["table", "a lost node", ["node.kubernetes.io/unreachable", "sku"], [0, 0], [0, 1], 1],
])("%s: jobs keep off %s", (format, _, taints, gpus, waits, count) => {
  const read = readers[format](nodesWith(taints), gpus);
  expect([waitsOf(read), read.workload.nodes.length]).toEqual([waits, count]);
  expect(read.warnings.join().includes("1 node left out")).toBe(count === 1);
});

test("a table's jobs use nodes with other taints, which are named as ignored", () => {
  const read = readers.table(nodesWith([gpu, "sku", "sku"]), [8, 8, 8]);
  expect(waitsOf(read)).toEqual([0, 0, 0]);
  expect(read.warnings).toEqual([expect.stringContaining("not simulated: taints")]);
});

test("a pod that only tainted nodes can hold needs a toleration", () => {
  const nodes = nodesWith(["sku", ""]);
  expect(readers.manifests(nodes, [1]).message).toMatch(/"sku:NoSchedule".*add tolerations/);
  expect(readers.manifests(nodes, [1, 0]).workload.rows).toMatchObject({ simulated: 1 });
  expect(waitsOf(readers.manifests(nodes, [1], [{ key: "sku" }]))).toEqual([0]);
});

test.each(Object.keys(readers))(
  "%s: a soft taint is no obstacle, and a control plane no cluster",
  (format) => {
    const soft = nodesWith([controlPlane, ""], "PreferNoSchedule");
    expect(waitsOf(readers[format](soft, [0, 0]))).toEqual([0, 0]);
    expect(readers[format](nodesWith([controlPlane]), [0]).message).toContain("delete the taints");
  },
);

test("a toleration opens the control plane", () => {
  const tolerations = [{ key: controlPlane, operator: "Exists" }];
  expect(waitsOf(readers.manifests(nodesWith([controlPlane, ""]), [0, 0], tolerations))).toEqual([
    0, 0,
  ]);
});

test("a table's job is not spread over the control plane", () => {
  const columns = parseColumns("submit=0,run=1h,vcore=c");
  const { workload } = readTable("c\n8\n16", { nodes: nodesWith([controlPlane, ""]), columns });
  expect(workload.rows).toMatchObject({ simulated: 1, skipped: [{ reason: "too-large" }] });
});
