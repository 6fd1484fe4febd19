import type { Constraints, Taint } from "../../constraints/constraints.js";
import { refuseLabels } from "../../constraints/node-rules.js";
import { constraintTagIn, podTags, readPod } from "../../constraints/tags.js";
import { findTaint } from "../../constraints/taints.js";
import { labelsBy } from "../../constraints/topology-counts.js";
import { clusterCapacityOf, findFitError } from "../fit.js";
import { plural } from "../row-account.js";
import { show } from "../scenario/messages.js";
import type { Job, MemberPlan, NodePlan } from "../workload.js";
import { InputError } from "./input-error.js";
import { once } from "./job-log.js";

/** The simulator knows no taints, so each set of them becomes a value of this node label. */
export const taintsKey = "ganger/taints";

const controlPlane = /node-role\.kubernetes\.io\/(?:control-?plane|master|etcd)[^,]*:No/;
const onlyControlPlane = "all nodes have the control plane's taint; add worker nodes, or delete it";

/**
 * Keeps jobs off the nodes whose taints they do not tolerate, and leaves out the nodes that no job
 * may use. Admission can add tolerations, and a table shows none. So a job is taken to tolerate the
 * taint of a device that it requests and, if no other nodes could hold it, all but the control plane's.
 */
export function withTaints(
  all: readonly Job[],
  nodes: readonly NodePlan[],
): { jobs: readonly Job[]; nodes: readonly NodePlan[]; warnings: readonly string[] } {
  const sets = [...new Set(nodes.map(taintsOn))];
  if (all.length === 0 || !sets.some(Boolean)) return { jobs: all, nodes, warnings: [] };
  const refusals = new Map<string, readonly string[]>();
  const refusedBy = ({ tags = {}, size, members }: MemberPlan, job: Job): readonly string[] => {
    const constraints = readPod(constraintTagIn(tags)).constraints ?? {};
    const group = { name: "", size, members: job.gang ? members : 1 };
    return once(refusals, JSON.stringify([constraints, group]), () => {
      const devices = Object.keys(size).map((key) => ({ key, operator: "Exists" }));
      const tolerations = [...(constraints.tolerations ?? []), ...devices];
      const refused = sets.filter((text) => findTaint(parseTaints(text), tolerations));
      const isAllowed = ({ id, attributes = {} }: NodePlan): boolean =>
        !refused.includes(attributes[taintsKey] ?? "") &&
        !refuseLabels(constraints, { id, labels: labelsBy(id, attributes) });
      const fits = !findFitError("", [group], clusterCapacityOf(nodes.filter(isAllowed)));
      return refused.filter((text) => fits || controlPlane.test(text));
    });
  };
  const unused = sets.filter((text) =>
    all.every((job) => job.groups.every((group) => refusedBy(group, job).includes(text))),
  );
  const confine = (group: MemberPlan, job: Job): MemberPlan => {
    const refused = refusedBy(group, job).filter((text) => !unused.includes(text));
    if (refused.length === 0) return group;
    const pod = readPod(constraintTagIn(group.tags ?? {}));
    const tags = podTags({ ...pod, constraints: avoiding(pod.constraints ?? {}, refused) });
    return { ...group, tags: { ...group.tags, ...tags } };
  };
  const jobs = all.map((job) => ({ ...job, groups: job.groups.map((it) => confine(it, job)) }));
  const kept = nodes.filter((node) => !unused.includes(taintsOn(node)));
  const count = plural(nodes.length - kept.length, "node");
  const warning = `${count} left out: no job tolerates their taints (first: ${show(unused[0])})`;
  if (kept.length === 0) throw new InputError(onlyControlPlane);
  return { jobs, nodes: kept, warnings: unused.length > 0 ? [warning] : [] };
}

/** The nodes without the control plane's taint. Throws `InputError` if there are none. */
export function workersOf(nodes: readonly NodePlan[]): readonly NodePlan[] {
  const workers = nodes.filter((node) => !controlPlane.test(taintsOn(node)));
  if (workers.length > 0) return workers;
  throw new InputError(onlyControlPlane);
}

function taintsOn({ attributes }: NodePlan): string {
  return attributes?.[taintsKey] ?? "";
}

/** Reads taints as kubectl writes them: `gpu=true:NoSchedule,spot:NoExecute`. */
function parseTaints(text: string): Taint[] {
  const found = [...text.matchAll(/([^,=:]+)=?([^,:]*):(\w+)/g)];
  return found.map(([, key = "", value = "", effect = ""]) => ({ key, value, effect }));
}

/** Adds a node affinity against these values of `taintsKey`. */
export function avoiding(constraints: Constraints, values: readonly string[]): Constraints {
  if (values.length === 0) return constraints;
  const { affinity } = constraints;
  const required = affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution;
  const nodeSelectorTerms = (required?.nodeSelectorTerms ?? [{}]).map((term) => ({
    ...term,
    matchExpressions: [
      ...(term.matchExpressions ?? []),
      { key: taintsKey, operator: "NotIn", values },
    ],
  }));
  const nodeAffinity = {
    ...affinity?.nodeAffinity,
    requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms },
  };
  return { ...constraints, affinity: { ...affinity, nodeAffinity } };
}
