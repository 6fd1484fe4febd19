// The manual's answers for a service that shares a cluster with training.
import { expect, test } from "vitest";
import { constraintsHost, podTags } from "../../src/constraints/index.js";
import { jobRequests, machineRequest } from "../../src/host/index.js";
import { advance, createState } from "../../src/index.js";
import { decodeConfig } from "../../src/protocol/config/index.js";
import { aConfig } from "../../src/testing/index.js";
import { Cluster, hour, minute, nodesOf } from "../batch/support/cluster.js";
import { blockIn, readPage, sectionNamed } from "../support/markdown.js";

const yamlOf = (page: string, title: string) =>
  blockIn(sectionNamed(readPage(page), title), "yaml");
const clusterOf = (nodes, queues: string) =>
  new Cluster(nodes, {}, { config: decodeConfig(queues).config });

test.each([{ gpu: 8 }, { vcore: 8000 }])(
  "serving evicts training of any priority for %j",
  (size) => {
    const queues = yamlOf("guides/queue-recipes.md", "Serving before all other work");
    const cluster = clusterOf(nodesOf(2, size), queues);
    cluster.gang("train", "training", [[2, size]], { priority: 1_000_000 });
    cluster.tasks("backlog", "training", 2, size, { priority: 1_000_000 });
    cluster.wait(hour);
    cluster.tasks("model", "serving", 2, size);
    cluster.wait(minute);
    expect(["model", "train", "backlog"].map((id) => cluster.running(id))).toEqual([2, 0, 0]);
  },
);

test("a service loses its three tiers in order, and keeps the first", () => {
  const cluster = clusterOf(
    nodesOf(3, 8),
    `partitions:
      - queues:
          - { name: serving, submitacl: "*", properties: { priority.policy: fence } }
          - { name: owner, submitacl: "*", resources: { guaranteed: { gpu: 24 } } }`,
  );
  // The oldest would otherwise be the last victim.
  const tiers = { rest: {}, next: { priority: 1 }, essential: { policy: { neverPreempt: true } } };
  for (const [id, options] of Object.entries(tiers)) {
    cluster.tasks(id, "serving", 1, 8, options);
    cluster.wait(hour);
  }
  const left = [1, 2, 3].map((i) => {
    cluster.tasks(`reclaim${i}`, "owner", 1, 8);
    cluster.wait(hour);
    return Object.keys(tiers).filter((id) => cluster.running(id) > 0);
  });
  expect(left).toEqual([["next", "essential"], ["essential"], ["essential"]]);
});

test("replicas spread over the selected nodes, also beside a full one, and training is packed", () => {
  const labels = { app: "model" };
  const spread = {
    topologyKey: "kubernetes.io/hostname",
    maxSkew: 1,
    whenUnsatisfiable: "ScheduleAnyway",
    labelSelector: { matchLabels: labels },
  };
  const nodeSelector = { pool: "serving" };
  const constraints = { nodeSelector, topologySpreadConstraints: [spread] };
  const job = (id: string) => jobRequests({ id, members: 6, each: { gpu: 1 }, gang: false });
  const [model, ...replicas] = job("model");
  const requests = [
    ...[..."abc"].map((name) =>
      machineRequest({ name, capacity: { gpu: 8 }, labels: nodeSelector }),
    ),
    machineRequest({ name: "full", capacity: { vcore: 8 }, labels: nodeSelector }),
    ...[..."defgh"].map((name) => machineRequest({ name, capacity: { gpu: 8 } })),
    model,
    ...replicas.map((ask) => ({ ...ask, tags: podTags({ labels, constraints }) })),
    ...job("train"),
  ];
  const state = createState({ config: aConfig("root.default") });
  const { newAllocations } = advance(state, { requests }, 0, constraintsHost()).response;
  const nodesUsedBy = (id: string) =>
    newAllocations.filter((one) => one.applicationID === id).map((one) => one.nodeID);
  expect(nodesUsedBy("model").sort().join("")).toBe("aabbcc");
  expect(new Set(nodesUsedBy("train")).size).toBe(1);
});

test("weights divide the nodes that join, too", () => {
  const cluster = clusterOf(
    nodesOf(4, 8),
    `partitions:
      - queues:
          - { name: a, submitacl: "*", properties: { fairshare.weight: 3 } }
          - { name: b, submitacl: "*" }`,
  );
  cluster.together(() => {
    for (const name of ["a", "b"]) cluster.tasks(name, name, 100, 1);
  });
  expect([cluster.running("a"), cluster.running("b")]).toEqual([24, 8]);
  cluster.addNodes(nodesOf(4, 8));
  expect([cluster.running("a"), cluster.running("b")]).toEqual([48, 16]);
});

test("with fairshare.reclaim, weights also divide a full cluster", () => {
  const cluster = clusterOf(
    nodesOf(4, 8),
    `partitions:
      - queues:
          - name: root
            submitacl: "*"
            properties: { fairshare.reclaim: enabled }
            queues: [{ name: a, properties: { fairshare.weight: 3 } }, { name: b }]`,
  );
  for (const name of ["b", "a"]) cluster.tasks(name, name, 100, 1);
  cluster.wait(24 * hour);
  expect([cluster.running("a"), cluster.running("b")]).toEqual([24, 8]);
});
