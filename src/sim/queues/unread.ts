import type { KubernetesObject } from "../../kubernetes/offline/read-objects.js";
import { isWork } from "../../kubernetes/offline/workloads/controllers.js";
import { isPlainObject } from "../../protocol/plain-object.js";
import type { QueueSource } from "./source.js";

/** An API version, or the key of a label or annotation, of Kueue, Volcano or KAI. */
const ofSchedulers = /^(?:[\w.-]+\.)?(?:kueue\.x-k8s\.io|volcano\.sh|run\.ai|kai\.scheduler)\//;

/** The keys that the readers of jobs apply. A test compares this list with their source. */
const jobKeys = new RegExp(
  `^(?:${[
    "kueue.x-k8s.io/(?:(?:local-)?queue-name|priority-class|job-min-parallelism|podset(?:-group-name|-slice-size)?)",
    "kueue.x-k8s.io/pod-group-(?:name|total-count|fast-admission|pod-index)",
    "kueue.x-k8s.io/podset-(?:required|preferred|slice-required)-topology",
    "scheduling.volcano.sh/(?:queue-name|group-name|group-min-member)",
    "volcano.sh/(?:queue-name|job-name|task-spec|task-index|partition-id)",
    "volcano.sh/network-topology-(?:mode|highest-tier-allowed)",
    "kai.scheduler/(?:queue|subgroup-name|batch-min-member)",
    "kai.scheduler/topology(?:-(?:required|preferred)-placement)?",
  ].join("|")})$`,
);

/** The keys with which controllers keep track of their pods. They are state, not settings. */
const stateKeys = new RegExp(
  `^(?:${[
    "kueue.x-k8s.io/(?:managed|workload|role-hash|cluster-queue-name|pod-suspending-parent)",
    "kueue.x-k8s.io/(?:pod-index-offset|pod-group-pod-index-label)",
    "volcano.sh/(?:job-version|job-namespace|job-retry-count|template-uid)",
    "kai.scheduler/(?:top-owner-metadata|last-start-timestamp|stale-podgroup-timestamp)",
  ].join("|")})$`,
);

/**
 * Warns of every kind, label and annotation of these schedulers that no reader applies. Unread
 * fields of a `spec` are left to `QueueSource.readSpec`.
 *
 * @param read  the objects that the readers of queues were given
 * @param kinds  the kinds of those objects, which get a warning in any other API group too
 */
export function omitUnread(
  objects: readonly KubernetesObject[],
  read: ReadonlySet<KubernetesObject>,
  kinds: readonly string[],
  source: QueueSource,
): void {
  for (const object of objects) {
    const { kind, apiVersion, metadata: { name, generateName, ownerReferences } = {} } = object;
    // Kueue and KAI derive these from the jobs, which are read.
    if (/^(?:Workload|BindRequest)$/.test(kind) && ownerReferences?.length) continue;
    const subject = name ?? generateName ?? kind;
    const isOfJobs =
      isWork(object) || kind === "PodGroup" || /^kai\.\S+ Topology$/.test(`${apiVersion} ${kind}`);
    const isForQueues = ofSchedulers.test(`${apiVersion}`) || kinds.includes(kind);
    if (isForQueues && !isOfJobs && !read.has(object)) {
      source.omit(`the kind ${kind} of ${apiVersion ?? "no apiVersion"}`, subject);
      continue;
    }
    // Node labels can be selected by anyone's pods and flavors.
    for (const [field, key] of kind === "Node" ? [] : metadataKeysIn(object)) {
      if (ofSchedulers.test(key) && !stateKeys.test(key) && !(isOfJobs && jobKeys.test(key)))
        source.omit(`the ${field} ${key}`, subject);
    }
  }
}

/** The keys of all labels and annotations, including those of pod templates at any depth. */
function metadataKeysIn(value: unknown): (readonly [field: string, key: string])[] {
  if (typeof value !== "object" || value === null) return [];
  return Object.entries(value).flatMap(([field, inner]) => {
    if ((field === "labels" || field === "annotations") && isPlainObject(inner))
      return Object.keys(inner).map((key) => [field.slice(0, -1), key] as const);
    return /^(?:status|managedFields|containers)$/.test(field) ? [] : metadataKeysIn(inner);
  });
}
