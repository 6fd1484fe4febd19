// What an ordinary cluster has and a uniform one lacks.

const gib = 2 ** 30;
const range = (length) => Array.from({ length: Math.ceil(length) }, (_, i) => i);
const controlPlane = ["cp0", "cp1", "cp2"];
const cpuNodes = (nodeCount) => range(nodeCount / 10).map((i) => `cpu${i}`);

/** By name, the requests that add it to the nodes `n0`, `n1`, ... before any job arrives. */
export const irregularities = {
  "control-plane": () => controlPlane.map((id) => aNode(id, { vcore: 8000, memory: 32 * gib })),
  "cpu-pool": (nodeCount) =>
    cpuNodes(nodeCount).flatMap((id) => [
      aNode(id, { vcore: 64_000, memory: 256 * gib }),
      ...aService(id, { vcore: 60_000, memory: 200 * gib }),
    ]),
  cordoned: () => [{ kind: "node", action: "DRAIN_NODE", nodeID: "n1" }],
  "seven-gpus": () => [
    { ...aNode("n2", { gpu: 7, vcore: 96_000, memory: 1024 * gib }), action: "UPDATE" },
  ],
  // They ask for no cores, because the largest workers need all 96.
  daemons: (nodeCount) =>
    range(nodeCount).map((i) => ({
      ...anAllocation("", `n${i}`, { memory: gib }),
      allocationTags: { foreign: "default" },
    })),
  services: (nodeCount) =>
    range(nodeCount / 20).flatMap((i) =>
      aService(`n${20 * i}`, { gpu: 1, vcore: 4000, memory: 64 * gib }),
    ),
  "infeasible-job": () => [
    anApplication("infeasible"),
    { kind: "ask", applicationID: "infeasible", allocationKey: "k", resourceAsk: { gpu: 16 } },
  ],
};

/** The labels and taints of a node that is added here. */
export function extraNodeOf(id) {
  const taints = controlPlane.includes(id) ? [{ key: "control-plane", effect: "NoSchedule" }] : [];
  return { labels: { "kubernetes.io/hostname": id }, taints };
}

function aNode(nodeID, schedulableResource) {
  return { kind: "node", action: "CREATE", nodeID, schedulableResource };
}

function anApplication(applicationID) {
  return { kind: "addApplication", applicationID, queueName: "root.q0", ugi: { user: "ops" } };
}

function anAllocation(applicationID, nodeID, resourcePerAlloc) {
  const allocationKey = `${applicationID || "daemon"}-on-${nodeID}`;
  return { kind: "allocation", applicationID, allocationKey, nodeID, resourcePerAlloc };
}

/** It never ends, and cannot be preempted. */
function aService(nodeID, size) {
  const id = `service-${nodeID}`;
  const preemptionPolicy = { allowPreemptSelf: false, allowPreemptOther: false };
  return [anApplication(id), { ...anAllocation(id, nodeID, size), preemptionPolicy }];
}
