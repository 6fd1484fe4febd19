import { readdirSync, readFileSync } from "node:fs";
import { operatorKeys } from "../../../src/kubernetes/objects/declarations/operators.js";
import { fieldKeys } from "../../../src/kubernetes/objects/parsing/field-keys.js";
import type { Json } from "../bed/api.js";
import { container, gpu, merge, object, pod, podGroup, pods, rack } from "./objects.js";
import type { picker } from "./random.js";

type Pick = ReturnType<typeof picker>;

const readers = new URL("../../../src/kubernetes/objects/", import.meta.url);

/** Every label and annotation that the readers name, so that a new one is covered at once. */
export const metadataKeys: readonly string[] = [
  ...new Set([
    ...Object.values({ ...fieldKeys, ...operatorKeys }),
    ...readdirSync(readers, { recursive: true, encoding: "utf8" })
      .filter((file) => file.endsWith(".ts"))
      .flatMap((file) => readFileSync(new URL(file, readers), "utf8").split('"'))
      .filter((text) => /^([a-z][\w-]*(\.[\w-]+)+|ganger)\/(?!v\d)[\w.-]+$/.test(text)),
    "pod-group-name",
    "sla-waiting-time",
  ]),
].sort();

export const priorities = { "": 0, high: 1000, "system-node-critical": 2_000_001_000 };

export const schedulerNames = ["ganger", "volcano", "kai-scheduler"];

const groups = ["native", "tree", "volcano", "kai", "plugins"];

function taskGroups(pick: Pick): string {
  const minResource = { cpu: "1", [gpu]: pick("1", "4", "8") };
  return JSON.stringify([{ name: "a", minMember: pick(1, 2, 3, 100_000), minResource }]);
}

/** A value that means something for a key. Some name the queues and applications of other teams. */
function valueFor(key: string, pick: Pick): string {
  const table: [RegExp, () => string][] = [
    [/task-groups$/, () => taskGroups(pick)],
    [/task-group-name|task-spec|subgroup-name/, () => pick("a", "a", "b")],
    [/user\.info/, () => JSON.stringify({ user: pick("ann", "root", "a b"), groups: ["vision"] })],
    [/Parameters/, () => `gangSchedulingStyle=${pick("Hard", "Soft")}`],
    [/ganger\/application/, () => JSON.stringify(recordOf(pick))],
    [/queue/, () => queueName(pick)],
    [/app-id|applicationId|app-selector/, () => pick("x", "x", "y", "train", "vision/train")],
    [/group-name|pod-group$/, () => pick(...groups, "train")],
    [/namespace\.(quota|guaranteed)/, () => JSON.stringify({ [gpu]: "64" })],
    [/index|size|count|replicas|seconds|maxApps/, () => pick("0", "1", "2", "3", "100000")],
    [/topology|placement/, () => pick(rack, "kubernetes.io/hostname")],
    [/role|type/, () => pick("driver", "head", "launcher", "worker")],
    [/flavors/, () => pick("fast", "other,fast", "missing", ",")],
    [/checkpoint/, () => pick("1970-01-01T00:00:01Z", "2999-01-01T00:00:00Z", "now")],
    [/windows/, () => '[{"startAt":"1970-01-01T00:00:00Z","evict":true}]'],
    [/disruption/, () => pick("gang", "member")],
    [/operator-name/, () => "mpi-operator"],
  ];
  return table.find(([pattern]) => pattern.test(key))?.[1]() ?? pick("true", "true", "false", "x");
}

const queueName = (pick: Pick): string =>
  pick("root.vision", "vision", "root.speech", "root.lab", "root", "root.new", "root.@recovery@");

const recordOf = (pick: Pick): Json => ({
  ...pick({ id: "x" }, { id: "vision/train" }, { id: "x", podGroup: "train" }),
  ...pick({}, { queue: queueName(pick) }),
});

/** The keys that choose an application, a queue or a user come up more often. */
const centralKeys = metadataKeys.filter((key) => /app-id|applicationId|queue$|user/.test(key));

/** The part of an object that its owner can edit at any time. */
export function editableMetadata(pick: Pick): Json {
  const labels: Json = {};
  const annotations: Json = {};
  const add = (key: string) => {
    const value = valueFor(key, pick);
    annotations[key] = value;
    if (/^\w([\w.-]{0,61}\w)?$/.test(value)) labels[key] = value;
  };
  for (let i = pick(0, 1, 2, 3); i > 0; i--) add(pick(...centralKeys));
  for (let i = pick(0, 0, 1, 3, 8); i > 0; i--) add(pick(...metadataKeys));
  for (const key of pick([], [], [fieldKeys.flavors], [fieldKeys.checkpointTime])) add(key);
  const declarations = [
    [fieldKeys.taskGroup, fieldKeys.taskGroups],
    ["kueue.x-k8s.io/pod-group-name", "kueue.x-k8s.io/pod-group-total-count"],
  ];
  for (const key of pick([], [], [], [], [], ...declarations)) add(key);
  const [key, name] = pick(
    ["scheduling.k8s.io/group-name", "volcano"],
    ["pod-group-name", "kai"],
    ["scheduling.x-k8s.io/pod-group", "plugins"],
    ...Array(7).fill([]),
  );
  if (key) labels[key] = annotations[key] = name;
  const kind = pick("", "Job", "Job", "DaemonSet", "ReplicaSet", "Pod");
  const owner = { apiVersion: "v1", kind, name: "job", uid: "job", controller: kind !== "Pod" };
  return { labels, annotations, ownerReferences: kind ? [owner] : [] };
}

/** The pods of one template. */
export function randomPods(pick: Pick, prefix: string, nodeNames: readonly string[]): Json[] {
  const priorityClassName = pick("", ...Object.keys(priorities));
  const template = merge(container(pick(0, 1, 4, 8, 8)), {
    metadata: editableMetadata(pick),
    spec: {
      priorityClassName,
      priority: priorities[priorityClassName],
      terminationGracePeriodSeconds: pick(0, 30, 86_400),
      ...pick({}, {}, {}, { schedulingGroup: { podGroupName: pick("native", "train") } }),
    },
  });
  const isDaemon = template.metadata.ownerReferences[0]?.kind === "DaemonSet";
  const isFirstBound = pick(false, false, false, true);
  return Array.from({ length: pick(1, 1, 2, 4) }, (_, i) => {
    const nodeName = pick(...nodeNames);
    const matchFields = [{ key: "metadata.name", operator: "In", values: [nodeName] }];
    const required = { nodeSelectorTerms: [{ matchFields }] };
    const affinity = { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } };
    const pending = isDaemon ? { affinity } : pick({}, {}, {}, { affinity });
    const spec = isFirstBound && i === 0 ? { nodeName } : pending;
    return pod(`${prefix}-${i}`, template, { spec });
  });
}

/**
 * Pods that the policy `ganger-tenant` admits. They share few applications, and request `root.lab`
 * or a queue that they do not get.
 */
export function requestingPods(pick: Pick, prefix: string): Json[] {
  const flat = (name: string): Json => ({ "kai.scheduler/queue": name });
  const inLab = { queue: "root.lab" };
  const labels = {
    ...pick({ applicationId: "x" }, { applicationId: "x" }, { applicationId: "y" }, {}),
    ...pick(inLab, inLab, flat("lab"), {}, {}, { queue: "root.missing" }, { queue: "prod" }),
  };
  const asAnn = { [fieldKeys.user]: '{"user":"ann"}' };
  const annotations = {
    ...pick({}, { [fieldKeys.boundApplication]: JSON.stringify(recordOf(pick)) }),
    ...pick(asAnn, asAnn, {}),
  };
  const template = merge(
    container(pick(0, 1, 4, 8)),
    { metadata: pick(true, false, false) ? editableMetadata(pick) : {} },
    { metadata: { labels, annotations }, spec: { schedulerName: pick(...schedulerNames) } },
  );
  return pods(prefix, pick(1, 1, 2), template);
}

/** A Job, or a PodGroup of any format. */
export function randomDeclaration(pick: Pick): Json {
  const minMember = pick(1, 2, 3, 100_000);
  const common = { minMember, priorityClassName: pick(...Object.keys(priorities)) };
  const queue = pick("default", queueName(pick));
  const minResources = pick({}, { [gpu]: pick("8", "16", "8000") });
  const subGroups = pick([], [{ name: "a", minMember }, { name: "b" }]);
  const { labels, annotations } = editableMetadata(pick);
  const group = (apiVersion, name, spec) => object(apiVersion, "PodGroup", name, { spec });
  const declaration = pick(
    object("batch/v1", "Job", "job", {
      metadata: { uid: "job" },
      spec: { parallelism: minMember },
    }),
    podGroup("native", minMember, pick({}, { parentCompositePodGroupName: "tree" }), "v1beta1"),
    object("scheduling.k8s.io/v1alpha3", "CompositePodGroup", "tree", {
      spec: { schedulingPolicy: { gang: { minGroupCount: pick(1, 2) } } },
    }),
    group("scheduling.volcano.sh/v1beta1", "volcano", { ...common, queue, minResources }),
    group("scheduling.run.ai/v2alpha2", "kai", { ...common, queue, subGroups }),
    group("scheduling.x-k8s.io/v1alpha1", "plugins", { minMember, minResources }),
  );
  return merge(declaration, { metadata: { labels, annotations } });
}
