import { checkInvariants } from "../../../src/core/model/invariants.js";
import { kai, native, pairs, volcano } from "./group-trees.js";
import { ObjectCluster } from "./object-cluster.js";
import {
  annotated,
  container,
  gpu,
  inPodGroup,
  inQueue,
  inTaskGroups,
  labelled,
  merge,
  node,
  object,
  pod,
  podGroup,
  queueFile,
  rack,
  yunikorn,
} from "./objects.js";
import { group, inGroup, inPhase, job, lwsPod, mpiPod, ownedBy } from "./operator-pods.js";
import { picker } from "./random.js";

type Pick = ReturnType<typeof picker>;

/**
 * Each call of `declare` gives another version of the objects, and each of `member` another pod.
 */
function workloadsOf(pick: Pick) {
  const size = () => container(pick(8, 8, 8, 4));
  const minimum = () => pick(1, 2, 2, 3, 4);
  const format = pick(kai, native, volcano);
  const policy = `gangSchedulingStyle=${pick("Hard", "Soft")}`;
  const sized = (name, minMember) => ({ name, minMember, minResource: { cpu: "1", [gpu]: "8" } });
  let workers = minimum();
  const whole = () => annotated({ "ganger/disruption": pick("member", "member", "gang") });
  return {
    ray: {
      declare: () => {
        workers = minimum();
        return [];
      },
      member: () => [
        inTaskGroups("ray", [sized("head", 1), sized("pool", workers)], policy),
        annotated({ [`${yunikorn}/task-group-name`]: pick("head", "pool", "pool", "pool") }),
        ownedBy("RayCluster", "ray"),
        size(),
      ],
    },
    job: {
      declare: () => [
        merge(
          podGroup(
            "job",
            minimum(),
            pick({}, {}, { schedulingConstraints: { topology: [{ key: rack }] } }),
          ),
          whole(),
        ),
        job("job", pick(2, 4), { spec: { suspend: pick(false, false, true) } }),
      ],
      member: () => [inPodGroup("job"), ownedBy("Job", "job"), size()],
    },
    spark: {
      declare: () => [
        group("spark", pick(1, 1, 2), pick(0, 2, 3), {
          spec: { queue: pick("", "small", "prod") },
        }),
      ],
      member: () => [
        inGroup("spark"),
        labelled({ "spark-role": pick("driver", "executor") }),
        size(),
      ],
    },
    serve: {
      declare: () => [group("serve", pick(1, 3), pick(0, 3, 3))],
      member: () => [lwsPod("serve", pick(0, 1, 2), 3)],
    },
    mpi: {
      declare: () => [group("mpi", minimum(), pick(0, 3), whole())],
      member: () => [mpiPod("mpi", pick("launcher", "worker", "worker"))],
    },
    kueue: {
      declare: () => [],
      member: () => [
        labelled({ "kueue.x-k8s.io/pod-group-name": "kueue" }),
        annotated({ "kueue.x-k8s.io/pod-group-total-count": pick("2", "2", "3") }),
        pick({}, {}, inQueue("small")),
      ],
    },
    tree: {
      declare: () =>
        format
          .declare({
            minimum: pick(1, 2, 3),
            level: pick("", rack) || undefined,
            children: pairs("pqr"),
          })
          .map((each, i) => (i === 0 ? merge(each, whole()) : each)),
      member: () => [...format.member(pick("p", "q", "r")), size()],
    },
  };
}

/**
 * Changes the objects of a few gangs at random. After each change, a scheduler that starts from
 * the same objects must not bind a pod that the running one leaves pending, unless that holds or
 * reserves capacity. Throws, with the history, on a violation.
 */
export function runEdits(seed: number, steps = 40): { bindings: number; comparisons: number } {
  const pick = picker(`edits ${seed}`);
  const all = Object.entries(workloadsOf(pick));
  const workloads = Array.from({ length: pick(1, 2, 3) }, () => pick(...all));
  let serial = 0;
  const newNode = () => node(`${pick("a", "b")}${serial++}`);
  const startGate = pick("fit", "fit", "quota");
  const queues = `${queueFile}    topologylevels: [${rack}]`;
  const cluster = new ObjectCluster(
    Array.from({ length: pick(1, 3, 5) }, newNode),
    { startGate },
    queues,
  );
  const keys = (pattern: RegExp) => [...cluster.objects.keys()].filter((key) => pattern.test(key));
  const isLive = (key) => !/Succeeded|Failed/.test(cluster.objects.get(key).status?.phase);
  const members = () => keys(/^Pod\/\w+-\d+$/).filter(isLive);
  const isBound = (each, key) => each.objects.get(key)?.spec.nodeName !== undefined;
  const some = (among: string[], act) => among.length > 0 && act(pick(...among));
  const addPod = () => {
    const [name, { member }] = pick(...workloads);
    const gates = pick(...Array(9).fill([]), [{ name: "gate" }]);
    const id = `${name}-${serial++}`;
    cluster.add(pod(id, ...member(), { metadata: { name: id }, spec: { schedulingGates: gates } }));
  };
  const end = (phase) =>
    some(
      members().filter((key) => isBound(cluster, key)),
      (key) => cluster.patch(key, inPhase(phase)),
    );
  const events = {
    addPod,
    addPods: () => [1, 2, 3].forEach(addPod),
    deletePod: () => some(keys(/^Pod\//), (key) => cluster.delete(key)),
    terminatePod: () =>
      some(members(), (key) =>
        cluster.patch(key, { metadata: { deletionTimestamp: "1970-01-01T00:00:01Z" } }),
      ),
    finishDeletions: () =>
      cluster.delete(
        ...keys(/^Pod\//).filter((key) => cluster.objects.get(key).metadata.deletionTimestamp),
      ),
    fail: () => end("Failed"),
    succeed: () => end("Succeeded"),
    ungate: () => members().map((key) => cluster.patch(key, { spec: { schedulingGates: [] } })),
    edit: () => cluster.add(...pick(...workloads)[1].declare()),
    deleteGroup: () => some(keys(/Group\/|^Job\//), (key) => cluster.delete(key)),
    addNode: () => cluster.add(newNode()),
    cordon: () =>
      some(keys(/^Node\//), (key) =>
        cluster.patch(key, { spec: { unschedulable: pick(true, false) } }),
      ),
    deleteNode: () =>
      some(keys(/^Node\//), (key) =>
        cluster.delete(
          key,
          ...keys(/^Pod\//).filter(
            (each) => `Node/${cluster.objects.get(each).spec.nodeName}` === key,
          ),
        ),
      ),
    quota: () =>
      cluster.add(object("v1", "ResourceQuota", "q", { spec: { hard: pick({}, { pods: "99" }) } })),
  };
  const weighted = [
    ...Object.keys(events),
    "addPod",
    "addPod",
    "addPods",
    "edit",
    "addNode",
    "finishDeletions",
  ];

  const history: string[] = [];
  const bindings = new Set<string>();
  let comparisons = 0;
  const check = (holds: boolean, problem: string) => {
    if (!holds)
      throw new Error([`seed ${seed}, gate ${startGate}: ${problem}`, ...history].join("\n"));
  };
  for (const [, { declare }] of workloads) cluster.add(...declare());
  for (let step = 0; step < steps; step++) {
    const [event, waitMs] = [pick(...weighted), pick(0, 0, 5000, 5000, 20 * 60_000)];
    events[event]();
    cluster.wait(waitMs);
    history.push(`${event}, ${waitMs} ms: ${describe(cluster)}`);
    const violations = checkInvariants(cluster.shim.state);
    check(violations.length === 0, JSON.stringify(violations));
    for (const key of members()) if (isBound(cluster, key)) bindings.add(key);
    const [partition] = cluster.shim.state.partitions;
    const holds = [...partition.applications.keys()].some(
      (id) => partition.applications.get(id).held?.length,
    );
    if (waitMs === 0 || holds) continue;
    comparisons++;
    const restarted = cluster.fork().wait(3000);
    for (const key of members().filter((key) => !isBound(cluster, key))) {
      const { metadata, spec } = cluster.objects.get(key);
      if (metadata.deletionTimestamp || spec.schedulingGates.length > 0) continue;
      const { kind, sentence } = cluster.pending(metadata.name) ?? {};
      check(sentence !== undefined, `${key} has no reason`);
      const isOnPurpose =
        /kept/.test(kind) || /still terminating/.test(sentence) || hasVirtualSlots(cluster);
      check(
        isOnPurpose || !isBound(restarted, key),
        `a restart binds ${key}, which waits: ${sentence}`,
      );
    }
  }
  return { bindings: bindings.size, comparisons };
}

/** Whether placeholders without pods hold nodes. */
function hasVirtualSlots({ shim }: ObjectCluster): boolean {
  return [...shim.book.applications.values()].some(({ submission }) =>
    [...(submission?.placeholders?.values() ?? [])].some((slot) => slot.isVirtual && slot.nodeName),
  );
}

function describe({ objects }: ObjectCluster): string {
  return [...objects.values()]
    .map(
      ({
        kind,
        metadata: { name, deletionTimestamp, labels = {}, annotations = {} },
        spec = {},
        status,
      }) => {
        if (kind === "Node") return `${name}${spec.unschedulable ? "(cordoned)" : ""}`;
        if (kind !== "Pod") return `${kind}/${name}${JSON.stringify({ ...spec, ...annotations })}`;
        const role = Object.values({ ...labels, ...annotations }).filter(
          (text: string) => text.length < 9,
        );
        const state = [
          status?.phase,
          deletionTimestamp && "terminating",
          spec.schedulingGates?.[0]?.name,
        ];
        const gpus = spec.containers[0].resources.requests[gpu];
        const group = spec.schedulingGroup?.podGroupName;
        const details = [gpus, group, ...role, ...state].filter(Boolean);
        return `${name}@${spec.nodeName ?? ""}(${details})`;
      },
    )
    .join(" ");
}
