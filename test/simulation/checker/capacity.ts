import type { Check, Checker } from "./checker.js";
import { type Node, type Pod, sumOf } from "./cluster.js";
import {
  conflicts,
  deviceSize,
  findFullQuota,
  findFullSlots,
  freeOn,
  needsOneRack,
  selects,
} from "./fit.js";
import { rackMatesOf } from "./trees.js";

/** Promise 1: no start overfills a node, a device, a quota or a limit, or violates a constraint. */
export function capacity(checker: Checker): Check {
  const { cluster } = checker;
  /** For each node, every assignment of its pods to devices that the starts so far allow. */
  const layouts = new Map<Node, Pod[][][]>();
  let replaced: Pod[] = [];

  function takeDevice(pod: Pod, others: Pod[]): boolean {
    const { node, size } = pod;
    const next = new Map<string, Pod[][]>();
    for (const old of layouts.get(node) ?? [Array(node.size.share / deviceSize).fill([])]) {
      const devices = old.map((pods) => pods.filter((each) => others.includes(each)));
      for (const [i, pods] of devices.entries()) {
        if (sumOf(pods, "share") + size.share > deviceSize) continue;
        const layout = devices.with(i, [...pods, pod]);
        next.set(layout.map((on) => on.map(({ key }) => key)).join("|"), layout);
      }
    }
    layouts.set(node, [...next.values()]);
    return next.size > 0;
  }

  function checkStart(pod: Pod, others: Pod[]): void {
    const { key, job, node, size } = pod;
    if (size.share) checker.verify("1-device", !takeDevice(pod, others) && `no device fits ${key}`);
    const siblings = others.filter((other) => other.job === job);
    const isApart =
      needsOneRack(job) &&
      siblings.some(({ stopping }) => !stopping) &&
      siblings.every((other) => other.node.rack !== node.rack);
    const clashes = others.some((other) => other.node === node && conflicts(job, other.job));
    const leavesGroup = rackMatesOf(pod, others).some(
      (mates) =>
        mates.some(({ stopping }) => !stopping) &&
        mates.every((mate) => mate.node.rack !== node.rack),
    );
    // A member takes the node of its placeholder, even if that has been relabelled.
    const mayInherit = job.isRelabelled && replaced.some((old) => old.job === job);
    const isRefused =
      !selects(mayInherit ? { job, rack: pod.rack } : pod, node) ||
      leavesGroup ||
      isApart ||
      clashes;
    checker.verify("1-constraint", isRefused && `${key} may not run on ${node.id}`);
    const isFullBeside = (pods: Pod[]) =>
      Object.keys(size).some((type) => freeOn(node, pods, type) < size[type]);
    // A member inherits its placeholder's quota, even if that has shrunk. It must fit its node, unless
    // the cluster has changed in the second that the shim takes to confirm the replacement.
    if (replaced.some((old) => old.job === job && old.startedAt < cluster.changedAt)) {
      if (cluster.changedAt >= cluster.now - 1000) return checker.excuse("1-replacement");
      const rest = others.filter((other) => other.job !== job || !other.isPlaceholder);
      return checker.verify("1-replacement", isFullBeside(rest) && `${node.id} is full for ${key}`);
    }
    const isFull = isFullBeside(others);
    // Outside `batch`, an ask may use a node that it had reserved before the drain.
    const isClosed = node.isDraining && !job.requiredNode && checker.isBatch;
    checker.verify("1-node", (isFull || isClosed) && `${node.id} has no capacity for ${key}`);
    const occupants = [...new Set(cluster.running.map((other) => other.job))];
    // As in YuniKorn, an application outside `batch` needs a slot only for its first start.
    const needsSlot = checker.isBatch || !job.hasStarted;
    const scope =
      findFullQuota({ job, asks: [pod] }, others) ?? (needsSlot && findFullSlots(job, occupants));
    checker.verify("1-quota", scope && `${key} exceeds the limit of ${scope.name}`);
  }

  return {
    request({ terminationType, allocationKey }) {
      const placeholder = terminationType === "PLACEHOLDER_REPLACED" && cluster.find(allocationKey);
      if (placeholder) replaced.push(placeholder);
    },
    start(pods) {
      for (const [i, pod] of pods.entries())
        checkStart(pod, [...cluster.placed, ...pods.slice(0, i)]);
    },
    rest() {
      replaced = [];
    },
  };
}
