// Builds a workload from a recording of the Kubernetes shim. The jobs come from the whole
// recording, but the queues and nodes are those at its end.
//
// Tolerations become node affinity. Each node gets its taints, as JSON, in the label `taintsKey`,
// and each pod must avoid the values that it does not tolerate. For example, if the GPU nodes are
// tainted, a CPU pod without that toleration gets a `NotIn` for their value.

import type { Constraints, Taint } from "../../../constraints/constraints.js";
import { podTags } from "../../../constraints/index.js";
import { refuseTaints } from "../../../constraints/node-rules.js";
import type { Node } from "../../../core/model/node/node.js";
import { excessOf } from "../../../core/model/resources/resources.js";
import type { SchedulerState } from "../../../core/model/state.js";
import type { RecordedCluster } from "../../../kubernetes/recording/recorded-cluster.js";
import { configInForce } from "../../../query/config-in-force.js";
import { mainResource, typesOn } from "../../main-resource.js";
import { plural, RowTally } from "../../row-account.js";
import { listNames } from "../../scenario/messages.js";
import type { NodePlan } from "../../workload.js";
import type { WorkloadRead } from "../../workload-read.js";
import { catchInputError } from "../input-error.js";
import { avoiding, taintsKey } from "../taints.js";
import { withAccount } from "../workload-of-log.js";
import { keepFitting } from "./manifests.js";
import { jobsOf, type RecordedJobs } from "./recorded-jobs.js";
import type { RecordedPod } from "./recorded-pods.js";

/** What a replay of a Kubernetes recording has found. */
export interface Replayed {
  readonly pods: readonly RecordedPod[];
  readonly first: SchedulerState;
  readonly last: SchedulerState;
  /** The cluster at the end of the recording. */
  readonly cluster: RecordedCluster;
  /** Whether the queues were reloaded with another file. */
  readonly hasReloads: boolean;
}

/** Builds the workload, or an error if there is no usable node or no job that fits the nodes. */
export function workloadOfRecording(replayed: Replayed, counted?: string): WorkloadRead {
  const { pods, first, last, cluster } = replayed;
  const startAt = first.now;
  const used = new Set(pods.map(({ nodeID }) => nodeID));
  const all = [...(last.partitions[0]?.nodes.rows() ?? [])];
  // A cordoned node accepts no new pod, and the simulation places every pod anew.
  const rows = all.filter((node) => node.schedulable);
  const taintSets = new Map(
    rows.map(({ id }) => [JSON.stringify(cluster.taintsOf(id)), cluster.taintsOf(id)]),
  );
  const refusedBy = ({ pod }: RecordedPod): string[] =>
    [...taintSets].flatMap(([text, taints]) => (tolerates(pod?.constraints, taints) ? [] : text));
  // Nodes whose taints no pod tolerates, such as those of the control plane, are left out. They
  // would count as capacity that no job can use.
  const usable = new Set(
    [...taintSets].flatMap(([text, taints]) =>
      pods.some(({ pod }) => tolerates(pod?.constraints, taints)) ? text : [],
    ),
  );
  const nodes = rows
    .map((node) => planOf(node, JSON.stringify(cluster.taintsOf(node.id))))
    .filter(({ attributes }) => usable.has(attributes?.[taintsKey] ?? ""));
  if (pods.length === 0 || nodes.length === 0)
    return { ok: false, message: "has no pod, or no node that its pods could use" };
  // Pod affinity and spread select other pods by their labels and namespaces. So if one pod has
  // such a rule, every pod needs its tags. A node affinity sets this flag too.
  const hasConstraints = pods.some(
    ({ pod }) => pod?.constraints?.affinity ?? pod?.constraints?.topologySpreadConstraints,
  );
  const tagsOf = (recorded: RecordedPod) => {
    const { namespace, labels, hostPorts, constraints } = recorded.pod ?? {};
    const refused = refusedBy(recorded).filter((text) => usable.has(text));
    // If no pod gets tags, the simulation needs no node filter.
    if (!hasConstraints && !constraints?.nodeSelector && !hostPorts && refused.length === 0)
      return undefined;
    return podTags({
      namespace,
      labels,
      hostPorts,
      constraints: avoiding(constraints ?? {}, refused),
    });
  };
  const recorded = jobsOf(pods, { startAt, endAt: last.now, tagsOf });
  const resource = counted ?? mainResource(typesOn(nodes), recorded.jobs);
  const tally = new RowTally();
  const jobs = keepFitting(recorded.jobs, nodes, resource, tally);
  const kept = new Set(nodes.map(({ id }) => id));
  // A node that is left out matters only if it ran pods: their load stays, but its capacity is
  // gone.
  const lost = all.filter(({ id }) => used.has(id) && !kept.has(id)).length;
  const name = `${plural(jobs.length, "job")} of a recording on ${plural(nodes.length, "node")}`;
  const workload = {
    name,
    config: configInForce(last),
    nodes,
    jobs,
    resource,
    calendarStartAt: startAt,
  };
  const read = catchInputError(() =>
    withAccount(workload, tally, warningsOf(replayed, recorded, lost)),
  );
  // The recorded delays win over `logSettings`, so that a preempted job takes as long to stop and
  // to return as on the cluster.
  return read.ok ? { ...read, settings: { ...read.settings, ...recorded.settings } } : read;
}

function warningsOf(
  replayed: Replayed,
  { unfinished, unstarted, rigid }: RecordedJobs,
  lost: number,
): string[] {
  const { first, last } = replayed;
  const before = first.partitions[0]?.nodes.size ?? 0;
  const after = last.partitions[0]?.nodes.size ?? 0;
  return [
    unfinished > 0 && `${plural(unfinished, "job")} still ran at the end, and will end there`,
    unstarted > 0 &&
      `${plural(unstarted, "job")} still waited at the end, and will run for the median time`,
    rigid.length > 0 &&
      `gangs with subgroups or minResources will wait for all their pods: ${listNames(rigid)}`,
    before !== after &&
      `it begins with ${plural(before, "node")}; the ${after} at its end are simulated`,
    lost > 0 && `it leaves out ${plural(lost, "node")} that ran jobs but ended cordoned or tainted`,
    replayed.hasReloads && "its queues were changed; the last ones are simulated",
  ].filter((warning) => warning !== false);
}

function tolerates(constraints: Constraints | null | undefined, taints: readonly Taint[]): boolean {
  return refuseTaints(constraints ?? {}, { id: "", labels: {}, taints }) === undefined;
}

/**
 * Converts a node, less the capacity that the pods of other schedulers use. Those are taken to
 * stay.
 */
function planOf({ id, total, occupied, attributes }: Node, taints: string): NodePlan {
  const capacity = excessOf(total, occupied);
  return { id, capacity, attributes: { ...attributes, [taintsKey]: taints } };
}
