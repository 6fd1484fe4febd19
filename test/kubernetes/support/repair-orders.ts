import type { Json } from "../bed/api.js";
import type { ObjectCluster } from "./object-cluster.js";
import {
  annotated,
  inGang,
  inKai,
  inVolcano,
  kaiGroup,
  labelled,
  pod,
  rack,
  terminating,
  volcanoGroup,
} from "./objects.js";
import {
  bound,
  clusterOf,
  exclusiveJob,
  group,
  inGroup,
  inPhase,
  job,
  jobSetPod,
  lwsPod,
  mpiPod,
  ownedBy,
  rayPod,
} from "./operator-pods.js";
import { picker } from "./random.js";

/** Changes by name, each with those that must precede it. */
type Changes = Record<string, readonly [after: string[], act: (cluster: ObjectCluster) => void]>;

/** A gang of four on a full cluster, and what its controllers do to repair it. */
export interface Repair {
  readonly objects: readonly Json[];
  readonly changes: Changes;
  /** Whether the objects do not tell a new scheduler what to hold, although members are bound. */
  readonly isUnknown?: (cluster: ObjectCluster) => boolean;
}

const keyOf = ({ kind, metadata }: Json): string => `${kind}/${metadata.name}`;

/** Without placeholder pods. */
const boundMembers = ({ objects }: ObjectCluster): string[] =>
  [...objects.values()].flatMap(({ kind, metadata: { name }, spec }) =>
    kind === "Pod" && spec.nodeName && /^g-\w+(-new)?$/.test(name) ? name : [],
  );

/** An object is deleted and then created again. */
function recreated(object: Json, goneAfter: string[] = [], backAfter: string[] = []): Changes {
  const key = keyOf(object);
  return {
    [`${key} terminates`]: [goneAfter, (cluster) => cluster.patch(key, terminating)],
    [`${key} gone`]: [[`${key} terminates`], (cluster) => cluster.delete(key)],
    [`${key} back`]: [[`${key} gone`, ...backAfter], (cluster) => cluster.add(object)],
  };
}

/** A pod gets a successor under another name, which may come while it terminates. */
function replaced(object: Json, how: "fails" | "terminates"): Changes {
  const key = keyOf(object);
  const next = { ...object, metadata: { ...object.metadata, name: `${object.metadata.name}-new` } };
  const patch = how === "fails" ? inPhase("Failed") : terminating;
  return {
    [`${key} ${how}`]: [[], (cluster) => cluster.patch(key, patch)],
    [`${key} gone`]: [[`${key} ${how}`], (cluster) => cluster.delete(key)],
    [`${key} replaced`]: [[`${key} ${how}`], (cluster) => cluster.add(next)],
  };
}

const indexes = [0, 1, 2, 3];

/** The leader pod owns the workers and the PodGroup, and three controllers recreate them. */
function leaderWorkerSet(minMember: number): Repair {
  const podGroup = group("g", minMember, 4);
  const [leader, ...workers] = indexes.map((i) => lwsPod("g", i, 4));
  const changes = Object.assign(
    recreated(leader),
    recreated(podGroup, ["Pod/g-0 terminates"], ["Pod/g-0 back"]),
    ...workers.map((worker) => recreated(worker, [], ["Pod/g-0 back"])),
  );
  // With `LeaderReady`, a leader on its own may never have had workers.
  const isUnknown = (cluster: ObjectCluster): boolean =>
    minMember === 1 && boundMembers(cluster).join() === "g-0";
  return { objects: [podGroup, leader, ...workers], changes, isUnknown };
}

const twoJobs = [job("x", 2), job("y", 2)];
const ofTwoJobs = (declaration: Json): Json[] =>
  indexes.map((i) => jobSetPod(`g-${i}`, i < 2 ? "x" : "y", declaration));

/** Its Jobs and their pods are deleted and recreated, and so is a PodGroup that a Job owns. */
function jobSet(pods: Json[], groups: Json[] = [], owned: Json[] = []): Repair {
  const changes = Object.assign(
    {},
    ...twoJobs.map((each) => recreated(each)),
    ...owned.map((each) => recreated(each, ["Job/x terminates"], ["Job/x back"])),
    ...pods.map((each, i) => {
      const key = keyOf(twoJobs[i >> 1]);
      return recreated(each, [`${key} terminates`], [`${key} back`]);
    }),
  );
  // Only the PodGroup and the Jobs state a size.
  const isUnknown = ({ objects }: ObjectCluster): boolean =>
    owned.length > 0 &&
    !objects.has("PodGroup/g") &&
    !pods.some((each, i) => objects.has(keyOf(each)) && objects.has(keyOf(twoJobs[i >> 1])));
  return { objects: [...groups, ...owned, ...twoJobs, ...pods], changes, isUnknown };
}

/** All but the last pod are lost. */
function losses(how: "fails" | "terminates", pods: Json[], ...others: Json[]): Repair {
  const changes = Object.assign({}, ...pods.slice(0, -1).map((each) => replaced(each, how)));
  return { objects: [...others, ...pods], changes };
}

const members = (...more: Json[]): Json[] => indexes.map((i) => pod(`g-${i}`, ...more));
const ofJob = members(inGroup("g"), ownedBy("Job", "g"));
const rayPods = (declaration: Json): Json[] =>
  ["head", "1", "2", "3"].map((name) => rayPod(`g-${name}`, declaration));
const inHalves = (memberOf: (half: string) => Json[]): Json[] =>
  indexes.map((i) => pod(`g-${i}`, ...memberOf(i < 2 ? "x" : "y")));
const exclusive = indexes.map((i) => {
  const half = i < 2 ? "x" : "y";
  return jobSetPod(`g-${i}`, half, inGroup("g"), exclusiveJob(half));
});
const inSubgroups = (owner: string): Json[] =>
  inHalves((half) => [
    inKai,
    ownedBy(owner, "g"),
    labelled({ "kai.scheduler/subgroup-name": half }),
  ]);
const subgroups = (more?: Json): Json =>
  kaiGroup({
    minMember: 4,
    subGroups: ["x", "y"].map((name) => ({ name, minMember: 2, ...more })),
  });
const asUnit = annotated({ "ganger/disruption": "gang" });

/** By title. */
export const repairs: Readonly<Record<string, Repair>> = {
  "a LeaderWorkerSet with LeaderCreated": leaderWorkerSet(4),
  "a LeaderWorkerSet with LeaderReady": leaderWorkerSet(1),
  "a JobSet with task groups": jobSet(ofTwoJobs(inGang("g", 4))),
  "a JobSet with a PodGroup": jobSet(ofTwoJobs(inGroup("g")), [group("g", 4)]),
  "a JobSet whose PodGroup is recreated": jobSet(ofTwoJobs(inGroup("g")), [], [group("g", 4)]),
  "an exclusive JobSet": jobSet(exclusive, [group("g", 4)]),
  "a Job whose pods fail": losses("fails", ofJob, group("g", 4), job("g", 4)),
  "a Job whose pods are deleted": losses("terminates", ofJob, group("g", 4), job("g", 4)),
  "a Job that is disrupted whole": losses("fails", ofJob, group("g", 4, 4, asUnit), job("g", 4)),
  "a JobSet whose Jobs retry": losses("fails", ofTwoJobs(inGroup("g")), group("g", 4), ...twoJobs),
  "a RayCluster with task groups": losses("terminates", rayPods(inGang("g", 4))),
  "a RayCluster with a PodGroup": losses("terminates", rayPods(inGroup("g")), group("g", 4, 4)),
  "a Spark application": losses("terminates", members(inGroup("g")), group("g", 1, 4)),
  "a JobSet whose pods are deleted": losses(
    "terminates",
    ofTwoJobs(inGroup("g")),
    group("g", 4),
    ...twoJobs,
  ),
  "an exclusive JobSet whose Jobs retry": losses("fails", exclusive, group("g", 4), ...twoJobs),
  "a Job in KAI subgroups": losses("fails", inSubgroups("Job"), subgroups(), job("g", 4)),
  "KAI subgroups whose pods are deleted": losses("terminates", inSubgroups("Set"), subgroups()),
  "KAI subgroups in a rack each": losses(
    "terminates",
    inSubgroups("Set"),
    subgroups({ topologyConstraint: { requiredTopologyLevel: rack } }),
  ),
  "a Volcano gang with two roles": losses(
    "terminates",
    inHalves((half) => [
      inVolcano,
      ownedBy("PyTorchJob", "g"),
      annotated({ "volcano.sh/task-spec": half }),
    ]),
    volcanoGroup({ minMember: 4, minTaskMember: { x: 2, y: 2 } }),
  ),
  "an MPIJob": losses(
    "fails",
    [mpiPod("g-launcher", "launcher"), ...[1, 2, 3].map((i) => mpiPod(`g-${i}`, "worker"))],
    group("mpi", 4),
    job("mpi-launcher", 1),
  ),
};

/**
 * Plays a repair in a seeded order while a pod waits. The scheduler sees several changes at once,
 * and some of its bindings are slow. Returns how many members run in the end, and whether a new
 * scheduler could tell from the objects what was held.
 */
export function playRepair(
  { objects, changes, isUnknown }: Repair,
  seed: string,
  mayRestart = false,
) {
  const pick = picker(seed);
  const cluster = clusterOf("a1 a2 b1 b2", objects).add(pod("other"));
  cluster.isSlow = ({ kind }) => kind === "bind" && pick(true, false);
  const names = Object.keys(changes);
  const history: string[] = [];
  const isReady = (name: string): boolean =>
    !history.includes(name) && changes[name][0].every((each) => history.includes(each));
  const restartAfter = mayRestart && pick(...names);
  let isInferable = true;
  for (const _ of names) {
    const name = pick(...names.filter(isReady));
    cluster.unseen(() => changes[name][1](cluster));
    const isRestart = name === restartAfter;
    if (isRestart) isInferable = boundMembers(cluster).length > 0 && !isUnknown?.(cluster);
    const next = isRestart ? "restart" : pick("busy", "busy", "wait", "bind");
    history.push(name, next);
    if (next === "restart") cluster.restart();
    if (next === "bind") cluster.completeSlowActions();
    if (next !== "busy") cluster.wait(pick(0, 50, 100, 2500));
  }
  cluster.isSlow = () => false;
  cluster.completeSlowActions().wait(5000);
  return { count: bound(cluster, "g-"), isInferable, history: history.join(", ") };
}
