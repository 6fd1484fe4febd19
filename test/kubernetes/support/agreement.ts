import type { Resources } from "../../../src/core/model/resources/resources.js";
import { canonicalJson } from "../../../src/query/canonical.js";
import type { FakeKubernetes } from "./fake-kubernetes.js";

/**
 * The differences between the API server and the core in nodes and bound pods. Only valid while no
 * action is in progress.
 */
export function disagreements(cluster: FakeKubernetes): readonly string[] {
  const real = linesOfCluster(cluster);
  const known = linesOfCore(cluster);
  return [
    ...real.filter((line) => !known.includes(line)).map((line) => `the core does not have ${line}`),
    ...known.filter((line) => !real.includes(line)).map((line) => `only the core has ${line}`),
  ];
}

function linesOfCluster({ nodes, pods, book }: FakeKubernetes): readonly string[] {
  // A cordoned node stays open in the core while a pending pod that tolerates it could use it.
  const isTolerated = [...pods.values()].some(
    ({ nodeName, constraints }) => nodeName === null && constraints?.tolerations?.length,
  );
  const isOpen = (node) => node.isSchedulable || (isTolerated && book.cordons.mayUse(node));
  const boundPods = [...pods.values()].filter(
    ({ hasEnded, nodeName }) => !hasEnded && nodes.has(nodeName ?? ""),
  );
  return [
    ...[...nodes.values()].map((node) =>
      lineOf(node.name, isOpen(node) ? "open" : "cordoned", node.allocatable),
    ),
    ...boundPods.map(({ uid, nodeName, resources }) => lineOf(nodeName, uid, resources)),
  ];
}

/** Leaves out placeholders whose pods do not exist. */
function linesOfCore({ shim, pods }: FakeKubernetes): readonly string[] {
  return shim.state.partitions.flatMap(({ nodes, applications }) => [
    ...[...nodes.rows()].flatMap(({ id, total, schedulable, foreign }) => [
      lineOf(id, schedulable ? "open" : "cordoned", total),
      ...[...foreign.keys()].map((key) => lineOf(id, key, foreign.get(key) ?? {})),
    ]),
    ...[...applications.rows()].flatMap(({ allocations }) =>
      [...allocations.rows()].flatMap(({ key, shape, nodeID, resources }) => {
        // The core calls a placeholder pod by its name.
        const uid = shape.placeholder ? `uid-${key}` : key;
        return shape.placeholder && !pods.has(uid) ? [] : [lineOf(nodeID, uid, resources)];
      }),
    ),
  ]);
}

function lineOf(node: string | null, what: string, amounts: Resources): string {
  return `${what} on ${node} with ${canonicalJson(amounts)}`;
}
