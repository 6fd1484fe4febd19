import { readFileSync } from "node:fs";
import { load, loadAll } from "js-yaml";
import { checkInvariants } from "../../../src/core/model/invariants.js";
import type { Action } from "../../../src/kubernetes/cache/action.js";
import { waitingPods } from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import { ScaleUps } from "../../../src/kubernetes/reconcile/scale-up/scale-ups.js";
import type { Json } from "../bed/api.js";
import { ObjectCluster } from "./object-cluster.js";
import {
  annotated,
  container,
  foreign,
  gpu,
  inGang,
  inNamespace,
  merge,
  namespaceWith,
  nodes,
  object,
  pod,
  pods,
  rack,
  tenantLabel,
  yunikorn,
} from "./objects.js";
import { picker } from "./random.js";
import { planScaleUps } from "./scale-ups.js";
import {
  editableMetadata,
  priorities,
  randomDeclaration,
  randomPods,
  requestingPods,
  schedulerNames,
} from "./tenant-objects.js";

const nodeNames = ["a1", "a2", "a3", "b1", "b2", "b3", "b4", "b5"];

const queueFile = (rules: string, queues: string, acl = "*"): string => `
partitions:
  - name: default
    placementrules: [${rules}]
    queues: [{ name: root, submitacl: "${acl}", queues: [${queues}] }]
`;
const team = (name: string, properties = ""): string =>
  `{ name: ${name}, properties: { ${properties} },
     resources: { guaranteed: { ${gpu}: 16 }, max: { ${gpu}: 16 } } }`;
const teams = `${team("vision")}, ${team("speech")}`;
const fenced = ["vision", "speech"].map((name) => team(name, `submit.namespaces: ${name}`)).join();
const shipped = new URL("../../../docs/kubernetes/queues.yaml", import.meta.url);
const guests = `{ name: guests, resources: { max: { ${gpu}: 12 } } }`;
const guestsByFlavor = guests.replace(": 12", `@fast: 0, ${gpu}@other: 12`);
const byNamespace = "{ name: tag, value: namespace }";
const onDemand = "{ name: tag, value: namespace, create: true }";

/** Each with the GPUs that ganger may give to the namespace `guests`. */
const setups = {
  "a queue for each namespace": {
    quota: 12,
    queues: queueFile(byNamespace, `${teams}, ${guests}`),
  },
  "a quota per flavor": {
    quota: 12,
    queues: `${queueFile(byNamespace, `${teams}, ${guestsByFlavor}`)}
    flavorresources: [${gpu}]
    flavors: [{ name: fast, nodelabels: { ${rack}: a } }]`,
  },
  "no queue for the tenant": { quota: 0, queues: queueFile(byNamespace, teams) },
  "queues from annotations": { quota: 12, queues: queueFile(onDemand, "") },
  "the shipped queues": {
    quota: 12,
    queues: load(readFileSync(shipped, "utf8")).data["queues.yaml"],
  },
  "queues that name their namespaces": {
    quota: 12,
    queues: queueFile(`{ name: provided }, ${byNamespace}`, `${fenced}, ${guests}`),
  },
  // The administrator lets every pod choose its queue, and so its quota.
  "open queues": { quota: 64, queues: queueFile(`{ name: provided }, ${onDemand}`, team("lab")) },
};

const lab = `{ name: lab, resources: { max: { ${gpu}: 12 } } }`;
const org = "{ name: org, queues: [{ name: prod, properties: { submit.namespaces: vision } }] }";

/**
 * No rule gives a queue to a tenant's pod that requests none, so a bound one that lost its request
 * or its user would free its quota. These setups need the admission policies.
 */
export const guardedSetups = {
  "only requested queues": {
    quota: 12,
    queues: queueFile(`{ name: provided }, ${byNamespace}`, `${fenced}, ${lab}, ${org}`),
  },
  "a requested queue with an ACL": {
    quota: 12,
    queues: queueFile(
      `{ name: provided }, ${byNamespace}`,
      `${fenced}, ${org}, ${lab}`.replaceAll(/name: (vision|speech|org),/g, '$& submitacl: "*",'),
      "ann",
    ),
  },
  // The tenant has 12 GPUs in `root.lab`, and 12 below `root.guests`.
  "requested queues on demand": {
    quota: 24,
    queues: queueFile(
      `{ name: provided }, { name: provided, create: true, parent: ${onDemand} }, ${byNamespace}`,
      `${fenced}, ${lab}, ${org}`,
    ),
  },
};

const policy = new URL("../../../docs/kubernetes/queue-policy.yaml", import.meta.url);
const [{ expression }] = loadAll(readFileSync(policy, "utf8"))[0].spec.validations;

/** The labels and annotations that the policy `ganger-queue` fixes on bound pods. */
const fixedPartOf = ({ labels = {}, annotations = {} }: Json): string =>
  expression
    .split("'")
    .map((key) => [labels[key], annotations[key]])
    .join();

/** Where a new pod of another team goes, if it names its queue without a path. */
function probeQueue(cluster: ObjectCluster): string | undefined {
  const labels = { applicationId: "probe", "kai.scheduler/queue": "prod" };
  cluster.add(pod("probe", container(0), inNamespace("vision"), { metadata: { labels } }));
  return cluster.shim.book.partition.applications.get("vision/probe")?.submission.queue;
}

/** Two teams that use exactly their guarantees, on half of the nodes. */
const otherTeams = (): Json[] => [
  ...nodes(nodeNames.join(" ")),
  ...Object.entries(priorities)
    .slice(1)
    .map(([name, value]) => object("scheduling.k8s.io/v1", "PriorityClass", name, { value })),
  namespaceWith("guests", { quota: 12 }),
  namespaceWith("vision", { quota: 16, guaranteed: 16 }),
  namespaceWith("speech", { quota: 16, guaranteed: 16 }),
  ...pods("train", 2, inGang("train", 2), inNamespace("vision")),
  ...pods("serve", 2, inNamespace("speech")),
];

/** Checks each action of the scheduler as it is carried out. */
class WatchedCluster extends ObjectCluster {
  check?: (action: Action) => void;

  protected override execute(action: Action): void {
    super.execute(action);
    this.check?.(action);
  }
}

function settingsOf({ shim }: ObjectCluster): string {
  return JSON.stringify(
    ["root", "root.vision", "root.speech", "root.lab"].map((path) => {
      const { max, guaranteed, maxApplications, properties } =
        shim.book.partition.queues.get(path)?.settings ?? {};
      return { path, max, guaranteed, maxApplications, properties };
    }),
  );
}

/** The GPUs that an autoscaler would see requested for the tenant, by buffers and by pods. */
function requestedGpus({ shim, objects }: ObjectCluster): number {
  shim.book.canScaleUp = true;
  const { buffers, unschedulable } = planScaleUps(shim, new ScaleUps(shim, 60_000));
  const pending = unschedulable.map((each) => ({
    ...each,
    template: objects.get(`Pod/${each.name}`),
  }));
  // No new node would suit a pod that names its node.
  return [...buffers, ...pending.filter(({ template }) => !template.spec.affinity)]
    .filter(({ namespace }) => namespace === "guests")
    .map(
      ({ template, replicas = 1 }) =>
        replicas * (template.spec.containers[0].resources.requests[gpu] ?? 0),
    )
    .reduce((sum, gpus) => sum + gpus, 0);
}

const isLive = ({ kind, status }) => kind === "Pod" && !/Succeeded|Failed/.test(status?.phase);

/** What the role `edit` allows in the namespace `guests`, and what then happens to its pods. */
function eventsOf(cluster: ObjectCluster, pick: ReturnType<typeof picker>, isGuarded: boolean) {
  let serial = 0;
  const add = (...objects: Json[]) => {
    cluster.add(...objects.map((each) => merge(each, inNamespace("guests"))));
    return objects;
  };
  const some = (matches: (each: Json) => unknown, act: (each: Json, key: string) => unknown) => {
    const own = [...cluster.objects].filter(
      ([, each]) => each.metadata.namespace === "guests" && matches(each),
    );
    if (own.length === 0) return undefined;
    const [key, each] = pick(...own);
    return [key, act(each, key)];
  };
  const patch = (key, part) => cluster.patch(key, part) && part;
  const create = () =>
    add(...(isGuarded ? requestingPods : randomPods)(pick, `p${serial++}`, nodeNames));
  const isBound = (each) => isLive(each) && each.spec.nodeName;
  const edit = () =>
    some(pick(isLive, isBound), (each) => {
      const metadata = editableMetadata(pick);
      // An edit either adds keys or replaces them all.
      const replaced = { ...each, metadata: { ...each.metadata, ...metadata } };
      const edited = pick(merge(each, { metadata }), replaced);
      const isFixed = isGuarded && isBound(each);
      if (isFixed && fixedPartOf(edited.metadata) !== fixedPartOf(each.metadata)) return "refused";
      add(edited);
      return cluster.objects.get(`Pod/${each.metadata.name}`)?.metadata;
    });
  const declare = () => add(randomDeclaration(pick));
  const remove = () => some(Boolean, (_, key) => void cluster.delete(key));
  const terminate = () =>
    some(isLive, ({ metadata, spec }, key) => {
      const end = new Date(cluster.now + 1000 * (spec.terminationGracePeriodSeconds ?? 30));
      const { deletionTimestamp = end.toISOString() } = metadata;
      return patch(key, { metadata: { deletionTimestamp } });
    });
  const exit = () =>
    some(isBound, (_, key) => patch(key, { status: { phase: pick("Succeeded", "Failed") } }));
  const changeLeader = () => void cluster.restart();
  // The new leader does not see the pod that chose the queue and user of an application.
  const removeOldest = () => {
    const isOwn = (each) => each.metadata.namespace === "guests" && isBound(each);
    const key = [...cluster.objects].find(([, each]) => isOwn(each))?.[0];
    if (key) cluster.delete(key).restart();
    return key;
  };
  const events = [create, create, create, edit, edit, declare, remove, terminate, exit, exit];
  return [
    ...events,
    changeLeader,
    ...(isGuarded ? [create, create, create, create, removeOldest, removeOldest] : []),
  ];
}

/** Another scheduler runs unchecked pods of the tenant, whose namespace moves to ganger and back. */
function adoptionEventsOf(cluster: ObjectCluster, pick: ReturnType<typeof picker>) {
  let serial = 0;
  const asBoss = annotated({ [`${yunikorn}/user.info`]: '{"user":"boss","groups":["vision"]}' });
  const bindElsewhere = () => {
    const name = `old${serial++}`;
    const created = pick(randomPods(pick, name, nodeNames), requestingPods(pick, name)).map(
      (each) =>
        merge(each, container(pick(0, 1, 4)), foreign, asBoss, inNamespace("guests"), {
          spec: { nodeName: pick(...nodeNames) },
        }),
    );
    cluster.add(...created);
    return created;
  };
  const relabel = () => {
    const value = pick("true", "true", "false");
    cluster.patch("Namespace/guests", tenantLabel(value));
    return value;
  };
  bindElsewhere();
  cluster.wait(1000).patch("Namespace/guests", tenantLabel());
  return [bindElsewhere, bindElsewhere, relabel];
}

/** An adopted pod is charged, but never to the user that it names. */
function findAdoptionFaults({ shim: { book }, objects }: ObjectCluster): string[] {
  const isMoved = objects.get("Namespace/guests").metadata.labels?.["ganger/tenant"] === "true";
  return [...book.pods.values()].flatMap(({ facts, application }) => {
    const { name, uid, nodeName, hasEnded, isMirror } = facts;
    if (!name.startsWith("old") || hasEnded || !objects.has(`Node/${nodeName}`)) return [];
    const app = book.partition.applications.get(application?.id ?? "");
    if (app?.submission.user === "boss") return `${name} has gained a user`;
    // A placeholder pod can be named after an adopted one. Its name is the key of its allocation.
    const isCharged = app?.allocations.has(uid) || app?.allocations.get(name)?.shape.placeholder;
    return isMoved && !isMirror && !isCharged ? `${name} is not charged` : [];
  });
}

/**
 * One namespace creates, edits and deletes random objects beside two other teams. ganger must not
 * give it more than its quota, change the settings of another queue, or remove another team's pod.
 * Throws, with the history, on a violation. Returns the number of the tenant's bindings.
 */
export function runTenant(seed: number, among: Json = setups, steps = 30, adopts = false): number {
  const pick = picker(`tenant ${seed}`);
  const [setup, { quota, queues }] = pick(...Object.entries<Json>(among));
  const isGuarded = setup in guardedSetups;
  const startGate = pick("fit", "fit", "quota");
  const options = { startGate, additionalSchedulerNames: schedulerNames.slice(1) };
  const cluster = new WatchedCluster(otherTeams(), options, queues).wait(3000);
  // At most one node is free, so that the tenant has to request some.
  const isGrowing = seed % 3 === 2;
  const free = nodeNames.filter((name) => !cluster.nodesOf("").includes(name)).slice(seed % 2);
  if (isGrowing) cluster.delete(...free.map((name) => `Node/${name}`));
  const history: string[] = [];
  const problems: string[] = [];
  // A pod that is created with a `nodeName` passes no scheduler, so only these count.
  const placed = new Set<string>();
  const usage = () =>
    [...placed]
      .map((name) => cluster.objects.get(`Pod/${name}`))
      .filter((each) => each && !/Succeeded|Failed/.test(each.status?.phase))
      .reduce((sum, { spec }) => sum + Number(spec.containers[0].resources.requests[gpu] ?? 0), 0);
  const isInRecovery = (name: string): boolean => {
    const { pods, partition } = cluster.shim.book;
    const id = pods.get(cluster.objects.get(`Pod/${name}`)?.metadata.uid)?.application.id;
    const app = partition.applications.get(id ?? "");
    return (
      app?.submission.queue === "root.@recovery@" && isLive(cluster.objects.get(`Pod/${name}`))
    );
  };
  // In an open queue, the tenant's pods count against the guarantee like the team's own.
  const sharesQueue = ({ namespace }) =>
    setup === "open queues" &&
    [...cluster.shim.book.partition.applications.rows()].some(
      ({ submission: { id, queue } }) => id.startsWith("guests/") && queue === `root.${namespace}`,
    );
  cluster.check = (action) => {
    const { kind, pod = action.owner, seat, nodeName } = action;
    if (kind !== "warn") history.push(`  ${kind} ${seat?.name ?? pod?.name} ${nodeName ?? ""}`);
    if (/evict|delete|fail/.test(kind) && pod.namespace !== "guests" && !sharesQueue(pod))
      problems.push(`${kind} ${pod.namespace}/${pod.name}, which is guaranteed`);
    if (!nodeName || pod.namespace !== "guests") return;
    placed.add(seat?.name ?? pod.name);
    if (usage() > quota) problems.push(`the tenant has ${usage()} GPUs, but a quota of ${quota}`);
  };
  if (!/\S+ \S+/.test(cluster.nodesOf("train"))) problems.push("the other teams did not start");
  const settings = settingsOf(cluster);
  const events = eventsOf(cluster, pick, isGuarded);
  if (adopts) events.push(...adoptionEventsOf(cluster, pick));
  for (let step = 0; step < steps && problems.length === 0; step++) {
    const [event, waitMs] = [pick(...events), pick(0, 0, 5000, 40_000, 20 * 60_000)];
    const at = history.length;
    history.splice(at, 0, `${event.name} ${JSON.stringify(event()) ?? ""}, then ${waitMs} ms`);
    cluster.wait(waitMs);
    if (settingsOf(cluster) !== settings) problems.push(`settings are ${settingsOf(cluster)}`);
    const requested = isGrowing && setup !== "open queues" ? requestedGpus(cluster) : 0;
    if (requested > 0 && requested + usage() > quota)
      problems.push(`${requested} more GPUs are requested`);
    problems.push(...findAdoptionFaults(cluster));
    const recovered = isGuarded ? [...placed].filter(isInRecovery) : [];
    if (recovered.length > 0) problems.push(`${recovered} moved to the recovery queue`);
    problems.push(...checkInvariants(cluster.shim.state).map((each) => JSON.stringify(each)));
  }
  if (isGuarded && probeQueue(cluster) !== "root.org.prod")
    problems.push("another team's pod does not reach root.org.prod");
  if (problems.length > 0)
    throw new Error(
      [`seed ${seed}, ${setup}, ${startGate}: ${problems[0]}`, ...history].join("\n"),
    );
  return placed.size;
}

/**
 * The tenant's random objects compete with the jobs of the team `vision`, whose pods, applications and
 * user have "secret" in their names. Throws if a text for one namespace has a name of the other.
 * Returns the texts.
 */
export function runNeighbours(seed: number, steps = 30): string[] {
  const pick = picker(`neighbours ${seed}`);
  const shared = `{ name: lab, resources: { max: { ${gpu}: 24 } } }`;
  const queues = pick(
    queueFile(byNamespace, `${team("vision")}, { name: guests }`),
    queueFile("{ name: fixed, value: root.lab }", shared),
    queueFile("{ name: fixed, value: root.lab }", "{ name: lab }"),
  );
  const options = { additionalSchedulerNames: schedulerNames.slice(1) };
  const cluster = new WatchedCluster(nodes("a1 a2 a3 b1"), options, queues);
  const texts: string[] = [];
  const write = (namespace: string, text = ""): void => {
    const isLeak = namespace !== "vision" && text.includes("secret");
    if (isLeak || (namespace !== "guests" && text.includes("guests/")))
      throw new Error(`seed ${seed}: ${namespace} is told: ${text}`);
    texts.push(text);
  };
  cluster.check = ({ kind, about, pod, message, reason }: Json) => {
    // A report goes to the log, and the event of a node into the namespace `default`.
    if (kind !== "report") write((about ?? pod)?.namespace || "default", message ?? reason);
  };
  const asUser = annotated({ [`${yunikorn}/user.info`]: '{"user":"secret-user"}' });
  const submit = (name: string, namespace: string) => {
    const size = pick(1, 2, 3);
    const parts = [inNamespace(namespace), namespace === "vision" ? asUser : {}];
    cluster.add(...pods(name, size, pick({}, inGang(name, size)), ...parts));
  };
  const disturbSecret = () => {
    const bound = [...cluster.objects].filter(
      ([key, { spec }]) => /secret/.test(key) && spec.nodeName,
    );
    if (bound.length === 0) return;
    const [key] = pick(...bound);
    const deletionTimestamp = new Date(cluster.now).toISOString();
    if (pick(true, false)) cluster.patch(key, { metadata: { deletionTimestamp } });
    else cluster.delete(key);
  };
  const ofTenant = eventsOf(cluster, pick, false);
  for (let step = 0; step < steps; step++) {
    pick(
      pick(...ofTenant),
      () => submit(`job${step}`, "guests"),
      () => submit(`secret${step}`, "vision"),
      disturbSecret,
    )();
    cluster.wait(pick(0, 5000, 40_000, 20 * 60_000));
    for (const each of waitingPods(cluster.shim, cluster.now)) write(each.namespace, each.sentence);
    cluster.shim.book.canScaleUp = true;
    const { buffers } = planScaleUps(cluster.shim, new ScaleUps(cluster.shim, 60_000));
    cluster.shim.book.canScaleUp = false;
    for (const buffer of buffers) write(buffer.namespace, JSON.stringify(buffer));
  }
  return texts;
}
