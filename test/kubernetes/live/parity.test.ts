import { expect, test } from "vitest";
import { selectedNodeKey } from "../../../src/kubernetes/objects/read-storage.js";
import type { Json } from "../bed/api.js";
import { collectionOf, create, pathOf } from "../bed/apply.js";
import { startGanger } from "../bed/ganger.js";
import { type Bed, schedulerArgs, startBed } from "../bed/start-bed.js";
import { until } from "../bed/until.js";
import { forEach } from "../bench/measure.js";
import { scheduledCondition } from "../support/installed-cluster.js";
import {
  attachLimit,
  attachment,
  boundClaim,
  boundTo,
  claim,
  container,
  foreign,
  labelled,
  localClass,
  mounting,
  node,
  object,
  onlyInZone,
  pod,
  runningOn,
  storageClass,
  volume,
  zone,
} from "../support/objects.js";
import { picker } from "../support/random.js";

const seed = process.env["SEED"] ?? "1";
const required = "requiredDuringSchedulingIgnoredDuringExecution";
const restartAll = "RestartAllContainersOnContainerExits";
type Picker = ReturnType<typeof picker>;

/** Two nodes with a running pod each, storage, and a pending pod confined to them. */
function generate(id: string, schedulerName: string, pick: Picker): Json[] {
  const names = [`a-${id}`, `${pick("a", "b")}2-${id}`];
  const port = () => ({
    containerPort: 1,
    hostPort: pick(80, 80, 81),
    protocol: pick("TCP", "TCP", "UDP"),
    hostIP: pick("", "0.0.0.0", "127.0.0.1", "127.0.0.2"),
  });
  const app = () => ({ app: `${id}-${pick("x", "y")}` });
  const terms = () => ({
    [required]: [
      { labelSelector: { matchLabels: app() }, topologyKey: pick(zone, "kubernetes.io/hostname") },
    ],
  });
  const taint = () => ({
    key: "pool",
    value: pick("x", "y"),
    effect: pick("NoSchedule", "NoExecute", "PreferNoSchedule"),
  });
  const inZone = { key: zone, operator: pick("In", "NotIn"), values: [pick("a", "b")] };
  const storage = generateStorage(id, names, pick);
  const spec = {
    schedulerName,
    nodeSelector: { case: id },
    tolerations: pick<Json>([], [taint()], [{ key: "pool", operator: "Exists" }]),
    affinity: pick<Json>(
      {},
      {},
      { podAffinity: terms() },
      { podAntiAffinity: terms() },
      { nodeAffinity: { [required]: { nodeSelectorTerms: [{ matchExpressions: [inZone] }] } } },
    ),
  };
  return [
    ...names.flatMap((name) => [
      node(name, labelled({ case: id }), { spec: { taints: pick([], [], [taint()]) } }),
      pod(
        `on-${name}`,
        runningOn(name),
        foreign,
        container(1, { ports: [port()] }),
        labelled(app()),
        pick({}, {}, {}, mounting(id)),
        {
          spec: { affinity: pick({}, {}, {}, { podAntiAffinity: terms() }) },
        },
      ),
    ]),
    ...storage,
    pod(
      id,
      container(1, { ports: pick([], [port()], [port()]) }),
      labelled(app()),
      { spec },
      storage.length > 0 ? mounting(id) : {},
    ),
  ];
}

function generateStorage(id: string, names: readonly string[], pick: Picker): Json[] {
  const place = pick("a", "b", ...names);
  const mode = {
    spec: { accessModes: [pick("ReadWriteOnce", "ReadWriteOnce", "ReadWriteOncePod")] },
  };
  const size = pick("1Gi", "10Gi", "1Ti");
  const provisioner = `${id}.example.com`;
  const pool = {
    storageClassName: id,
    capacity: size,
    nodeTopology: { matchLabels: { [zone]: pick("a", "b") } },
  };
  return pick(
    [],
    [volume(id, "", place, mode), claim(id, "", mode, boundTo(id))],
    [
      volume(
        id,
        "",
        place,
        { spec: { nodeAffinity: null } },
        labelled({ [zone]: pick("a", "b", "b__a") }),
      ),
      claim(id, "", boundTo(id)),
    ],
    [
      storageClass(id, { provisioner: localClass.provisioner }),
      volume(id, id, place, { spec: { capacity: { storage: size } } }),
      claim(id, id),
    ],
    [
      storageClass(
        id,
        pick({}, onlyInZone("a"), onlyInZone("b"), { volumeBindingMode: "Immediate" }),
      ),
      claim(id, id),
    ],
    [
      storageClass(id, { provisioner }),
      object("storage.k8s.io/v1", "CSIDriver", provisioner, {
        spec: { storageCapacity: pick(true, true, false) },
      }),
      object("storage.k8s.io/v1", "CSIStorageCapacity", id, pool),
      claim(id, id),
    ],
  );
}

/** A pod for one node that may be cordoned, lack a feature or be at its attachment limit. */
function generateLimits(id: string, schedulerName: string, pick: Picker): Json[] {
  const [old, own, left, next] = [`old-${id}`, `own-${id}`, `left-${id}`, `next-${id}`];
  const declaredFeatures = pick([], [restartAll], [restartAll]);
  const key = "node.kubernetes.io/unschedulable";
  const tolerations = pick<Json>(
    [],
    [{ operator: "Exists" }],
    [{ key, operator: "Exists", effect: pick("NoSchedule", "NoExecute") }],
  );
  const rule = {
    action: pick("Restart", "RestartAllContainers"),
    exitCodes: { operator: "In", values: [42] },
  };
  const restarts = {
    name: "other",
    image: "any",
    restartPolicy: "Never",
    restartPolicyRules: [rule],
  };
  const inTree = { spec: { csi: undefined, awsElasticBlockStore: { volumeID: "vol-1" } } };
  const isInTree = pick(false, false, false, true);
  return [
    node(id, labelled({ case: id }), {
      spec: { unschedulable: pick(false, false, true) },
      status: { declaredFeatures },
    }),
    attachLimit(id, pick(0, 1, 1, 2, 3), isInTree ? "ebs.csi.aws.com" : undefined),
    ...boundClaim(old),
    ...boundClaim(left),
    volume(own, "", id[0] ?? "", isInTree ? inTree : {}),
    claim(own, "", boundTo(own)),
    storageClass(id, isInTree ? { provisioner: "kubernetes.io/aws-ebs" } : {}),
    claim(id, id),
    ...boundClaim(next),
    pod(`on-${id}`, runningOn(id), foreign, container(0), mounting(old)),
    ...pick([], [old], [left], [old, left]).map((name) => attachment(name, id)),
    pod(
      id,
      pick(container(1), container(1), container(1, restarts)),
      mounting(...pick([], [old], [own], [id], [old, own], [own, next])),
      { spec: { schedulerName, nodeSelector: { case: id }, tolerations } },
      { spec: { initContainers: pick([], [], [], [{ ...restarts, name: "init" }]) } },
    ),
  ];
}

/** By pod name. A pod is schedulable if it is bound, or if the binding of its claim has begun. */
async function verdicts({ api }: Bed): Promise<ReadonlyMap<string, boolean>> {
  const list = async (example: Json): Promise<Json[]> =>
    (await api.get(collectionOf(example))).items;
  const found = new Map<string, boolean>();
  for (const each of await list(pod(""))) {
    const condition = scheduledCondition(each);
    if (condition && !condition.message?.startsWith("waiting for"))
      found.set(each.metadata.name, condition.status === "True");
  }
  for (const { metadata, spec } of [
    ...(await list(claim("", ""))),
    ...(await list(volume("", "", ""))),
  ]) {
    if (metadata.annotations?.[selectedNodeKey] || spec.claimRef) found.set(metadata.name, true);
  }
  return found;
}

test.for([
  { subject: "constraints and volumes", generate },
  { subject: "cordons, features and attachments", generate: generateLimits },
])(
  "ganger and kube-scheduler agree on 200 pods with $subject",
  { timeout: 900_000 },
  async ({ generate }, { onTestFinished }) => {
    const bed = await startBed();
    onTestFinished(bed.stop);
    const cases = Array.from({ length: 200 }, (_, i) => i);
    const schedulers = ["ganger", "default-scheduler"];
    await forEach(cases, async (i) => {
      const objects = schedulers.flatMap((name) =>
        generate(`${name}-${i}`, name, picker(`${seed} ${i}`)),
      );
      await create(bed, ...objects);
      for (const each of objects.filter(({ kind }) => kind === "PersistentVolume")) {
        await bed.api.patch(`${pathOf(each)}/status`, { status: { phase: "Available" } });
      }
    });
    startGanger(bed);
    await bed.startProgram("kube-scheduler", schedulerArgs);
    const schedulable = await until(
      async () => {
        const found = await verdicts(bed);
        const rows = cases.map((i) => ({
          i,
          ours: found.get(`ganger-${i}`),
          theirs: found.get(`default-scheduler-${i}`),
        }));
        expect(rows.filter(({ ours, theirs }) => ours === undefined || ours !== theirs)).toEqual(
          [],
        );
        return rows.filter(({ ours }) => ours).length;
      },
      180_000,
      2000,
    );
    // Both outcomes must be well represented.
    expect(Math.min(schedulable, 200 - schedulable)).toBeGreaterThan(50);
  },
);
