import type { Check, Checker } from "./checker.js";
import { keysOf, type Pod, without } from "./cluster.js";
import { unitOf } from "./entitlement.js";
import { mayFit } from "./fit.js";
import { nodesOpenTo, windowsAgainst } from "./open-times.js";

/** K-11 and K-14: nothing starts or preempts into a window, and `evict` clears what it excludes. */
export function windows(checker: Checker): Check {
  const { cluster, held } = checker;
  const replacing = new Set<string>();
  /** Timers fire before requests, so a window may evict in the call that cancels it. */
  const due = new Set<Pod>();

  const isExcluded = ({ job, node }: Pod) =>
    !job.policy.neverPreempt && windowsAgainst(job, node, cluster.now).some(({ evict }) => evict);

  function noteExcluded(): void {
    let left = cluster.placed.filter((pod) => !pod.stopping || pod.isPlaceholder);
    for (const pod of left.filter(isExcluded)) {
      const unit = left.includes(pod) ? unitOf(pod, left) : [];
      for (const each of unit) due.add(each);
      left = without(left, unit);
    }
  }

  return {
    request({ terminationType, applicationID }) {
      if (terminationType === "PLACEHOLDER_REPLACED") replacing.add(applicationID);
      noteExcluded();
    },
    start(pods) {
      for (const pod of pods) {
        const { key, job, node } = pod;
        if (node.windows.length === 0) continue;
        const isClosed =
          held.mayHold(job, node) || held.mayHaveExchangedPlace(pod)
            ? windowsAgainst(job, node, cluster.now).length > 0
            : !nodesOpenTo(cluster, job).includes(node);
        if (replacing.has(job.id)) checker.excuse("1-window");
        else checker.verify("1-window", isClosed && `${key} runs into a window of ${node.id}`);
      }
    },
    assess({ preemptor, victims }) {
      if (!preemptor) return;
      const nodes = nodesOpenTo(cluster, preemptor.job);
      if (nodes.length === cluster.nodes.length) return;
      if (held.expects(preemptor.job)) return checker.excuse("5-window");
      const isUseless = !mayFit(preemptor, nodes, without(cluster.running, victims));
      checker.verify("5-window", isUseless && `${keysOf(victims)} is evicted for closed nodes`);
    },
    evict({ rules }) {
      noteExcluded();
      for (const [pod, rule] of rules)
        if (rule === "window")
          checker.verify("3-window", !due.has(pod) && `no window excludes the unit of ${pod.key}`);
    },
    rest() {
      replacing.clear();
      due.clear();
      for (const pod of cluster.placed.filter(isExcluded))
        checker.verify("1-evict", !pod.stopping && `${pod.key} stays on ${pod.node.id}`);
    },
  };
}
