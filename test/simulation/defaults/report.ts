import type { Request } from "../../../src/index.js";
import type { Cluster, Pod } from "../checker/cluster.js";
import { addNode } from "../requests.js";

/**
 * The two calls with which a shim reports its cluster to a new state, as the manual describes for a
 * recovery without a store.
 *
 * @param sent  all earlier requests
 */
export function reportCluster({ nodes, jobs, placed, pending }: Cluster, sent): Request[][] {
  const askOf = ({ key }: Pod) =>
    sent.find(({ kind, allocationKey }) => kind === "ask" && allocationKey === key);
  const applications = sent
    .filter(({ kind, applicationID }) => kind === "addApplication" && jobs.has(applicationID))
    .map((request) => {
      const { hasStarted } = jobs.get(request.applicationID);
      const tag = hasStarted ? "application.create.force" : "ganger/recovered";
      return { ...request, tags: { [tag]: "true" } };
    });
  const allocations = placed.map((pod) => {
    const { resourceAsk, tags, ...member } = askOf(pod);
    return {
      ...member,
      kind: "allocation",
      nodeID: pod.node.id,
      resourcePerAlloc: resourceAsk,
      allocationTags: tags,
      placedAt: pod.startedAt,
      ...(pod.stopping && pod.stopping !== "PLACEHOLDER_REPLACED" && { stopsAt: pod.overdueAt }),
    };
  });
  const first = [
    ...sent.filter(({ kind }) => kind === "configure").slice(-1),
    ...nodes.map((node) => ({
      ...addNode(node),
      ...(node.isDraining && { action: "CREATE_DRAIN" }),
    })),
    ...applications,
    ...allocations,
    ...pending.filter(({ job }) => job.hasStarted).map(askOf),
  ];
  return [first, pending.filter(({ job }) => !job.hasStarted).map(askOf)];
}
