import type { Json } from "../bed/api.js";

export const gpu = "nvidia.com/gpu";
export const rack = "example.com/rack";
export const zone = "topology.kubernetes.io/zone";
export const yunikorn = "yunikorn.apache.org";

/** Merges nested objects; later values win. */
export function merge(...parts: readonly Json[]): Json {
  const isObject = (value: unknown) =>
    typeof value === "object" && value !== null && !Array.isArray(value);
  const result: Json = {};
  for (const [key, value] of parts.flatMap((part) => Object.entries(part))) {
    result[key] = isObject(value) && isObject(result[key]) ? merge(result[key], value) : value;
  }
  return result;
}

export const labelled = (labels: Json): Json => ({ metadata: { labels } });
export const annotated = (annotations: Json): Json => ({ metadata: { annotations } });
export const inQueue = (name: string): Json => labelled({ queue: `root.${name}` });
export const runningOn = (nodeName: string, phase = "Running"): Json => ({
  spec: { nodeName },
  status: { phase },
});
export const foreign: Json = { spec: { schedulerName: "default-scheduler" } };
export const terminating: Json = { metadata: { deletionTimestamp: "2026-01-01T00:00:00Z" } };

export function object(apiVersion: string, kind: string, name: string, ...more: Json[]): Json {
  return merge({ apiVersion, kind, metadata: { name } }, ...more);
}

/** A node with 8 GPUs. The first letter of its name is its rack and its zone. */
export function node(name: string, ...more: Json[]): Json {
  const allocatable = { cpu: "32", memory: "128Gi", pods: "110", [gpu]: "8" };
  const labels = { "kubernetes.io/hostname": name, [rack]: name[0], [zone]: name[0] };
  return object(
    "v1",
    "Node",
    name,
    labelled(labels),
    { status: { allocatable, capacity: allocatable } },
    ...more,
  );
}

export const nodes = (names: string): Json[] => names.split(" ").map((name) => node(name));

/** A single container with one core and some GPUs. */
export function container(gpus: number, more: Json = {}): Json {
  const requests = { cpu: "1", ...(gpus > 0 && { [gpu]: `${gpus}` }) };
  return {
    spec: {
      containers: [
        { name: "main", image: "any", resources: { requests, limits: requests }, ...more },
      ],
    },
  };
}

/** A pod for ganger. By default it needs a whole node. */
export function pod(name: string, ...more: Json[]): Json {
  return object("v1", "Pod", name, { spec: { schedulerName: "ganger" } }, container(8), ...more);
}

export function pods(prefix: string, count: number, ...more: Json[]): Json[] {
  return Array.from({ length: count }, (_, i) => pod(`${prefix}-${i}`, ...more));
}

/** Makes a pod a member of the first of these YuniKorn task groups. */
export function inTaskGroups(
  id: string,
  groups: readonly Json[],
  policy = "gangSchedulingStyle=Hard",
): Json {
  return merge(
    labelled({ [`${yunikorn}/app-id`]: id }),
    annotated({
      [`${yunikorn}/task-group-name`]: groups[0].name,
      [`${yunikorn}/task-groups`]: JSON.stringify(groups),
      [`${yunikorn}/schedulingPolicyParameters`]: policy,
    }),
  );
}

/** Membership in a Hard YuniKorn gang whose members need a node each. */
export function inGang(id: string, minMember: number): Json {
  return inTaskGroups(id, [{ name: "workers", minMember, minResource: { cpu: "1", [gpu]: "8" } }]);
}

/** A Spark driver that declares executors of a node each. */
export function driver(id: string, executors: number, ...more: Json[]): Json {
  const groups = [
    { name: "driver", minMember: 1, minResource: { cpu: "1" } },
    { name: "workers", minMember: executors, minResource: { cpu: "1", [gpu]: "8" } },
  ];
  return pod(
    `${id}-driver`,
    container(0),
    inTaskGroups(id, groups),
    labelled({ "spark-role": "driver" }),
    ...more,
  );
}

export function podGroup(
  name: string,
  minCount: number,
  spec: Json = {},
  version = "v1alpha2",
): Json {
  return object(`scheduling.k8s.io/${version}`, "PodGroup", name, {
    spec: { schedulingPolicy: { gang: { minCount } }, ...spec },
  });
}

export const inPodGroup = (podGroupName: string): Json => ({
  spec: { schedulingGroup: { podGroupName } },
});

/** A CompositePodGroup with child groups of two pods each. */
export function composite(minGroupCount: number, children: readonly string[]): Json[] {
  const reference = (templateName: string) => ({
    workloadRef: { workloadName: "serve", templateName },
  });
  const spec = { schedulingPolicy: { gang: { minGroupCount } }, ...reference("serve") };
  return [
    ...children.flatMap((name) => [
      ...pods(name, 2, inPodGroup(name)),
      podGroup(name, 2, { parentCompositePodGroupName: "serve", ...reference(name) }, "v1beta1"),
    ]),
    object("scheduling.k8s.io/v1alpha3", "CompositePodGroup", "serve", { spec }),
  ];
}

export const volcanoGroup = (spec: Json): Json =>
  object("scheduling.volcano.sh/v1beta1", "PodGroup", "train", { spec });
export const inVolcano: Json = annotated({ "scheduling.k8s.io/group-name": "train" });
export const kaiGroup = (spec: Json): Json =>
  object("scheduling.run.ai/v2alpha2", "PodGroup", "train", { spec });
export const inKai: Json = annotated({ "pod-group-name": "train" });

export function mounting(...claims: readonly string[]): Json {
  return {
    spec: {
      volumes: claims.map((claimName, i) => ({
        name: `v${i}`,
        persistentVolumeClaim: { claimName },
      })),
    },
  };
}

export function claim(name: string, storageClassName: string, ...more: Json[]): Json {
  const spec = {
    storageClassName,
    accessModes: ["ReadWriteOnce"],
    resources: { requests: { storage: "10Gi" } },
  };
  return object("v1", "PersistentVolumeClaim", name, { spec }, ...more);
}

export function boundTo(volumeName: string): Json {
  return merge({ spec: { volumeName } }, annotated({ "pv.kubernetes.io/bind-completed": "yes" }));
}

/** A volume in a zone (one letter) or on a node. */
export function volume(
  name: string,
  storageClassName: string,
  place: string,
  ...more: Json[]
): Json {
  const key = place.length === 1 ? zone : "kubernetes.io/hostname";
  const spec = {
    storageClassName,
    capacity: { storage: "10Gi" },
    accessModes: ["ReadWriteOnce"],
    csi: { driver: "disk.example.com", volumeHandle: name },
    nodeAffinity: {
      required: {
        nodeSelectorTerms: [{ matchExpressions: [{ key, operator: "In", values: [place] }] }],
      },
    },
  };
  return object("v1", "PersistentVolume", name, { spec }, ...more);
}

export function storageClass(name: string, ...more: Json[]): Json {
  const fields = { provisioner: "disk.example.com", volumeBindingMode: "WaitForFirstConsumer" };
  return object("storage.k8s.io/v1", "StorageClass", name, fields, ...more);
}

/** The CSINode of a node that can attach so many volumes. */
export function attachLimit(nodeName: string, count: number, name = "disk.example.com"): Json {
  const drivers = [{ name, nodeID: nodeName, allocatable: { count } }];
  return object("storage.k8s.io/v1", "CSINode", nodeName, { spec: { drivers } });
}

export function attachment(volumeName: string, nodeName: string): Json {
  const source = { persistentVolumeName: volumeName };
  return object("storage.k8s.io/v1", "VolumeAttachment", volumeName, {
    spec: { attacher: "disk.example.com", nodeName, source },
  });
}

/** A claim and its volume of the same name, which every node can mount. */
export function boundClaim(name: string, ...more: Json[]): Json[] {
  return [
    volume(name, "", "", { spec: { nodeAffinity: undefined } }, ...more),
    claim(name, "", boundTo(name), ...more),
  ];
}

export const selecting = (nodeName: string): Json => ({
  spec: { nodeSelector: { "kubernetes.io/hostname": nodeName } },
});

export const localClass: Json = storageClass("local", {
  provisioner: "kubernetes.io/no-provisioner",
});
export const onlyInZone = (name: string): Json => ({
  allowedTopologies: [{ matchLabelExpressions: [{ key: zone, values: [name] }] }],
});

/** `root.small` allows one node, and `root.org.prod` is guaranteed two. */
export const queueFile = `
partitions:
  - name: default
    placementrules: [{ name: provided }, { name: tag, value: namespace, create: true }]
    queues:
      - name: root
        submitacl: "*"
        queues:
          - { name: small, resources: { max: { ${gpu}: 8 } } }
          - name: org
            queues:
              - name: prod
                resources: { guaranteed: { ${gpu}: 16 } }
                properties: { preemption.delay: 1s }
`;

/** The flavors `fast` and `slow`, by the node label `model`, and `root.lab` with a maximum. */
export const flavoredQueues = (max = `${gpu}: 64`): string => `
partitions:
  - name: default
    flavorresources: [${gpu}]
    flavors:
      - { name: fast, nodelabels: { model: H100 } }
      - { name: slow, nodelabels: { model: A100 } }
    placementrules: [{ name: provided }, { name: tag, value: namespace, create: true }]
    queues:
      - { name: root, submitacl: "*", queues: [{ name: lab, resources: { max: { ${max} } } }] }
`;

export const withWindows = (...windows: Json[]): Json =>
  annotated({ "ganger/windows": JSON.stringify(windows) });

export const inNamespace = (namespace: string): Json => ({ metadata: { namespace } });
export const tenantLabel = (value: string | null = "true"): Json =>
  labelled({ "ganger/tenant": value });

/** A namespace with a `quota` or `guaranteed` in GPUs. */
export function namespaceWith(name: string, amounts: Json, ...more: Json[]): Json {
  const entries = Object.entries(amounts).map(([key, gpus]) => [
    `${yunikorn}/namespace.${key}`,
    JSON.stringify({ [gpu]: `${gpus}` }),
  ]);
  return object("v1", "Namespace", name, annotated(Object.fromEntries(entries)), ...more);
}

/** A Job for kube-scheduler. Its pods need a node each, and run until a test ends them. */
export function lastingJob(name: string, size: number, ...ofPods: Json[]): Json {
  const lasting = annotated({
    "pod-complete.stage.kwok.x-k8s.io/delay": "24h",
    "pod-complete.stage.kwok.x-k8s.io/jitter-delay": "24h",
  });
  const template = merge(container(8), lasting, { spec: { restartPolicy: "Never" } }, ...ofPods);
  return object("batch/v1", "Job", name, {
    spec: { parallelism: size, completions: size, template },
  });
}
