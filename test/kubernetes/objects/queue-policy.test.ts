import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import type { Texts } from "../../../src/kubernetes/objects/parsing/object-meta.js";
import { type PodFacts, readPod } from "../../../src/kubernetes/objects/pods/read-pod.js";
import { slow } from "../../support/tiers.js";

/** The keys that `readPod` reads for other purposes. Any further key belongs in the policy. */
const editable: readonly string[] = [
  "alpha.jobset.sigs.k8s.io/exclusive-topology",
  "alpha.jobset.sigs.k8s.io/node-selector",
  "apps.kubernetes.io/pod-index",
  "batch.kubernetes.io/job-completion-index",
  "batch.kubernetes.io/job-index-failure-count",
  "cluster-autoscaler.kubernetes.io/safe-to-evict",
  "ganger/checkpoint-time",
  "ganger/disruption",
  "ganger/flavors",
  "ganger/grace-period-seconds",
  "ganger/leader",
  "ganger/original-scheduler",
  "ganger/run-time-limit-seconds",
  "ganger/service",
  "ganger/unverified-user",
  "gpu-fraction",
  "gpu-fraction-num-devices",
  "gpu-memory",
  "jobset.sigs.k8s.io/job-index",
  "karpenter.sh/do-not-disrupt",
  "jobset.sigs.k8s.io/replicatedjob-name",
  "kai.scheduler/batch-min-member",
  "kai.scheduler/preemptibility",
  "kai.scheduler/segment-topology-preferred-placement",
  "kai.scheduler/segment-topology-required-placement",
  "kai.scheduler/subgroup-name",
  "kai.scheduler/topology",
  "kai.scheduler/topology-preferred-placement",
  "kai.scheduler/topology-required-placement",
  "kueue.x-k8s.io/job-min-parallelism",
  "kueue.x-k8s.io/pod-group-pod-index",
  "kueue.x-k8s.io/pod-group-total-count",
  "kueue.x-k8s.io/podset",
  "kueue.x-k8s.io/podset-group-name",
  "kueue.x-k8s.io/podset-preferred-topology",
  "kueue.x-k8s.io/podset-required-topology",
  "kueue.x-k8s.io/podset-slice-required-topology",
  "kueue.x-k8s.io/podset-slice-required-topology-constraints",
  "kueue.x-k8s.io/podset-slice-size",
  "kueue.x-k8s.io/priority-class",
  "leaderworkerset.sigs.k8s.io/size",
  "leaderworkerset.sigs.k8s.io/worker-index",
  "notebook-name",
  "pod-group.scheduling.sigs.k8s.io",
  "pod-group.scheduling.sigs.k8s.io/name",
  "ray.io/node-type",
  "scheduling.volcano.sh/group-min-member",
  "sla-waiting-time",
  "spark-role",
  "training.kubeflow.org/job-role",
  "training.kubeflow.org/replica-index",
  "training.kubeflow.org/replica-type",
  "volcano.sh/cooldown-time",
  "volcano.sh/jdb-max-unavailable",
  "volcano.sh/jdb-min-available",
  "volcano.sh/numa-topology-policy",
  "volcano.sh/preemptable",
  "volcano.sh/revocable-zone",
  "volcano.sh/task-index",
  "volcano.sh/task-spec",
  "volcano.sh/task-topology-affinity",
  "volcano.sh/task-topology-anti-affinity",
  "yunikorn.apache.org/allow-preemption",
  "yunikorn.apache.org/schedulingPolicyParameters",
];

const values: Texts = {
  "yunikorn.apache.org/task-groups": '[{"name":"true","minMember":1}]',
  "yunikorn.apache.org/user.info": '{"user":"ada"}',
  "kueue.x-k8s.io/pod-group-total-count": "2",
};

function frozenKeys(file: string): readonly string[] {
  const text = readFileSync(join(import.meta.dirname, "../../../docs/kubernetes", file), "utf8");
  const list = /\[([^\]]*)\]\.all\(key,/.exec(text)?.[1] ?? "";
  return [...list.matchAll(/'([^']+)'/g)].map(([, key = ""]) => key);
}

/** Reads a bound pod that has these keys as labels and annotations, and notes each lookup. */
function read(keys: readonly string[], lookups = new Set<string>()): PodFacts {
  const note = (key: string | symbol): string | symbol => {
    if (typeof key === "string" && key !== "toJSON") lookups.add(key);
    return key;
  };
  const texts = new Proxy(Object.fromEntries(keys.map((key) => [key, values[key] ?? "true"])), {
    get: (target, key) => Reflect.get(target, note(key)),
    has: (target, key) => Reflect.has(target, note(key)),
    getOwnPropertyDescriptor: (target, key) => Reflect.getOwnPropertyDescriptor(target, note(key)),
  });
  const ownerReferences = [{ apiVersion: "v1", kind: "Pod", name: "driver", uid: "d" }];
  return readPod({
    metadata: { name: "p", uid: "u", labels: texts, annotations: texts, ownerReferences },
    spec: { nodeName: "n" },
  });
}

/** Some keys are read only beside others, so this tries each pair of the keys found so far. */
function keysRead(): readonly string[] {
  const found = new Set<string>();
  read([], found);
  for (const first of found) for (const second of found) read([first, second], found);
  return [...found];
}

/** What decides the application, queue and user that a bound pod is charged to. */
function chargeOf(pod: PodFacts): string {
  const { applicationID, podGroup, podGroupFormat, isPlaceholder } = pod;
  const { queueName, flatQueueName, boundQueue, ugi } = pod;
  const application = [applicationID, podGroup, podGroupFormat, isPlaceholder];
  return JSON.stringify([application, queueName, flatQueueName, boundQueue, ugi]);
}

test.each(["queue-policy.yaml", "chart/templates/queue-policy.yaml"])(
  "%s freezes every label and annotation that is read and not known to be editable",
  slow,
  (file) => {
    const needed = keysRead().filter((key) => !editable.includes(key));
    expect([...frozenKeys(file)].sort()).toEqual(needed.sort());
  },
);

test("no editable key changes the application, queue or user of a bound pod", slow, () => {
  const all = keysRead();
  const pods = [[], ...all.map((key) => [key])];
  const moving = editable.filter((key) =>
    pods.some((keys) => chargeOf(read([...keys, key])) !== chargeOf(read(keys))),
  );
  expect(moving).toEqual([]);
  expect(editable.filter((key) => !all.includes(key))).toEqual([]);
});
