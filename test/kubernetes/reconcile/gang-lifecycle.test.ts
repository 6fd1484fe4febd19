import { describe, expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { ObjectCluster } from "../support/object-cluster.js";
import {
  annotated,
  container,
  driver,
  inGang,
  inPodGroup,
  inQueue,
  inTaskGroups,
  inVolcano,
  labelled,
  merge,
  node,
  nodes,
  object,
  pod,
  podGroup,
  pods,
  queueFile,
  rack,
  terminating,
  volcanoGroup,
  yunikorn,
} from "../support/objects.js";

const minutes = 60_000;
const member = inPodGroup("train");
const prod = inQueue("org.prod");
const unit = { disruptionMode: "PodGroup" };
const inPhase = (phase: string) => ({ status: { phase } });
const ofJob = (name: string) => ({
  metadata: { ownerReferences: [{ kind: "Job", name, uid: name, controller: true }] },
});
const clusterWith = (...objects: readonly Json[]) =>
  new ObjectCluster([...nodes("a1 b1 b2"), ...objects]);
const started = (spec: Json = {}, ...more: Json[]) =>
  clusterWith(podGroup("train", 3, spec), ...pods("train", 3, member, ...more));

test("a waiting gang that loses members binds and reserves nothing", () => {
  const cluster = clusterWith(podGroup("train", 4), ...pods("train", 4, member));
  cluster.delete("Pod/train-0", "Pod/train-1", "Pod/train-2").add(node("c1"), ...pods("x", 4));
  expect([cluster.nodesOf("train"), cluster.nodesOf("x")]).toEqual(["", "a1 b1 b2 c1"]);
});

test("a gang recreated while its old pods terminate waits for all its nodes", () => {
  const cluster = started();
  for (const i of [0, 1, 2]) cluster.patch(`Pod/train-${i}`, terminating);
  cluster
    .add(...pods("new", 3, member))
    .patch("Pod/train-0", inPhase("Succeeded"))
    .delete("Pod/train-1");
  expect(cluster.wait(minutes).nodesOf("new")).toBe("");
  expect(cluster.delete("Pod/train-2").nodesOf("new")).toBe("a1 b1 b2");
});

test("terminating pods still count against the quota", () => {
  const small = [inGang("train", 1), inQueue("small")];
  const cluster = clusterWith(pod("old", ...small))
    .patch("Pod/old", terminating)
    .add(pod("new", ...small));
  expect(cluster.nodesOf("new") + cluster.restart().nodesOf("new")).toBe("");
  expect(cluster.delete("Pod/old").nodesOf("new")).toBe("a1");
});

test.each([false, true])(
  "the last completions of a Job run below the minimum (restart: %s)",
  (restarts) => {
    const cluster = started(unit, ofJob("j"));
    for (const i of [0, 1, 2]) cluster.patch(`Pod/train-${i}`, inPhase("Succeeded"));
    if (restarts) cluster.restart();
    cluster.add(...pods("last", 2, member, ofJob("j"))).wait(10 * minutes);
    expect([cluster.nodesOf("last"), cluster.evicted]).toEqual(["a1 b1", []]);
  },
);

test("a lowered minCount applies to a waiting and to a running gang", () => {
  const cluster = clusterWith(podGroup("train", 4, unit), ...pods("train", 4, member));
  expect(cluster.add(podGroup("train", 3, unit)).nodesOf("train")).toBe("a1 b1 b2");
  cluster
    .add(podGroup("train", 2, unit))
    .delete("Node/a1")
    .wait(10 * minutes);
  expect(cluster.evicted).toEqual([]);
});

test("a node that is relabelled into a rack completes it", () => {
  const cluster = started({ schedulingConstraints: { topology: [{ key: rack }] } });
  expect(cluster.pending("train-0")?.wantsNode).toBe(true);
  expect(cluster.patch("Node/a1", labelled({ [rack]: "b" })).nodesOf("train")).toBe("a1 b1 b2");
});

test("a Soft gang without sizes runs pod by pod after its timeout", () => {
  const cluster = clusterWith(
    pod(
      "train",
      inTaskGroups("t", [{ name: "w", minMember: 2 }], "placeholderTimeoutInSeconds=60"),
    ),
  );
  expect([cluster.wait(59_000).nodesOf(""), cluster.wait(1000).nodesOf("")]).toEqual(["", "a1"]);
});

test.each([false, true])("Spark survives the loss of all executors (restart: %s)", (restarts) => {
  const executor = annotated({
    [`${yunikorn}/app-id`]: "spark",
    [`${yunikorn}/task-group-name`]: "workers",
  });
  const cluster = clusterWith(driver("spark", 2))
    .wait(3000)
    .add(...pods("exec", 2, executor));
  expect([cluster.nodesOf("exec").length, cluster.nodesOf("spark-driver-")]).toEqual([5, ""]);
  cluster.delete("Pod/exec-0", "Pod/exec-1");
  if (restarts) cluster.restart();
  cluster.add(pod("exec-2", executor)).wait(60 * minutes);
  expect([cluster.nodesOf("exec").length, cluster.evicted]).toEqual([2, []]);
});

describe.each<[string, boolean, Json, Json]>([
  ["by default", false, {}, {}],
  ["in mode single", false, { disruptionMode: { single: {} } }, {}],
  ["in a Hard YuniKorn gang", false, {}, inGang("train", 3)],
  ["in mode PodGroup", true, unit, {}],
  ["in mode all", true, { disruptionMode: { all: {} } }, {}],
  [
    "with the annotation",
    true,
    {},
    merge(inGang("train", 3), annotated({ "ganger/disruption": "gang" })),
  ],
])("disruption %s (as a unit: %s)", (_, isUnit, spec, more) => {
  test("by preemption", () => {
    const cluster = started(spec, more).add(pod("urgent", prod)).wait(minutes);
    expect(cluster.evicted).toHaveLength(isUnit ? 3 : 1);
    cluster.add(node("c1"), node("c2"), ...pods("new", cluster.evicted.length, member, more));
    expect(cluster.nodesOf("new")).toHaveLength(isUnit ? 0 : 2);
    cluster.delete(...cluster.evicted.map((name) => `Pod/${name}`));
    expect(cluster.nodesOf("").split(" ")).toHaveLength(4);
  });

  test("by a member that is stuck terminating and cannot be replaced", () => {
    const cluster = started(spec, more)
      .patch("Pod/train-0", terminating)
      .add(pod("new", member, more));
    expect(cluster.wait(4 * minutes).evicted).toEqual([]);
    expect(cluster.wait(2 * minutes).evicted).toEqual(isUnit ? ["train-1", "train-2"] : []);
  });
});

test("a preemptor keeps its nominated node over a restart, and evicts nothing more", () => {
  const cluster = clusterWith(...pods("x", 3))
    .add(pod("urgent", prod))
    .wait(minutes);
  const [victim = ""] = cluster.evicted;
  const nominatedNodeName = cluster.nodesOf(victim);
  expect(cluster.pending("urgent")).toMatchObject({ nominatedNodeName, wantsNode: false });
  cluster
    .patch("Pod/urgent", { status: { nominatedNodeName } })
    .restart()
    .add(pod("late"))
    .wait(minutes);
  expect(cluster.delete(`Pod/${victim}`).nodesOf("urgent")).toBe(nominatedNodeName);
  expect(cluster.evicted).toEqual([victim]);
});

test.each(["x-0", "x-1", "x-2"])(
  "preemption takes %s if only it has no disruption budget",
  (free) => {
    const spec = { selector: { matchExpressions: [{ key: "free", operator: "DoesNotExist" }] } };
    const cluster = clusterWith(
      object("policy/v1", "PodDisruptionBudget", "b", { spec }),
      ...pods("x", 3),
    );
    cluster.patch(`Pod/${free}`, labelled({ free: "yes" })).add(pod("urgent", prod));
    expect(cluster.wait(minutes).evicted).toEqual([free]);
  },
);

test("the priority class that a PodGroup shares with its pods orders its gang", () => {
  const high = object("scheduling.k8s.io/v1", "PriorityClass", "high", { value: 10 });
  const cluster = clusterWith(
    high,
    ...pods("a", 3),
    volcanoGroup({ minMember: 3, priorityClassName: "high" }),
    ...pods("train", 3, inVolcano, { spec: { priority: 10 } }),
  );
  expect(cluster.nodesOf("train")).toBe("a1 b1 b2");
});

describe("a denied binding", () => {
  const denying = (...objects: readonly Json[]) => {
    const cluster = clusterWith();
    cluster.isDenied = (action) => action.kind === "bind" && action.nodeName === "a1";
    return cluster.add(...objects);
  };

  test("moves the member to another node", () => {
    expect(denying(...pods("train", 2, inGang("train", 2))).nodesOf("train")).toBe("b1 b2");
  });

  test.each([false, true])("releases a gang with no other node (restart: %s)", (restarts) => {
    const cluster = denying(...pods("train", 3, inGang("train", 3)));
    if (restarts) cluster.restart();
    expect(cluster.wait(5 * minutes).evicted).toHaveLength(2);
  });

  test("is tried again later", () => {
    const cluster = denying(pod("x", { spec: { nodeSelector: { [rack]: "a" } } }));
    expect(cluster.pending("x")?.sentence).toContain("denied by policy");
    cluster.isDenied = () => false;
    expect(cluster.wait(minutes).nodesOf("x")).toBe("a1");
  });
});

test("a restart does not evict a gang that waits for a replacement", () => {
  const cluster = started().wait(minutes).delete("Node/a1", "Pod/train-0").add(pod("new", member));
  expect(cluster.restart().wait(60 * minutes).evicted).toEqual([]);
});

test.each([false, true])("unused placeholders time out (restart: %s)", (restarts) => {
  const cluster = clusterWith(driver("spark", 2)).wait(minutes);
  if (restarts) cluster.restart();
  expect(cluster.nodesOf("spark").split(" ")).toHaveLength(3);
  expect([cluster.wait(20 * minutes).nodesOf("spark"), cluster.evicted]).toEqual([
    expect.stringMatching(/^..$/),
    [],
  ]);
});

test("a PodGroup of one runs in a fair-sorted queue", () => {
  const queues = queueFile.replace(
    "name: small,",
    "name: small, properties: { application.sort.policy: fair },",
  );
  const objects = [node("a1"), volcanoGroup({ minMember: 1, queue: "small" }), pod("x", inVolcano)];
  expect(new ObjectCluster(objects, {}, queues).nodesOf("x")).toBe("a1");
});

test("only pods within the quota ask for nodes", () => {
  const cluster = new ObjectCluster(pods("x", 5, inQueue("small")));
  expect([0, 1, 2, 3, 4].filter((i) => cluster.pending(`x-${i}`)?.wantsNode)).toHaveLength(1);
});

test.each<[string, (name: string, seconds: number) => Json[]]>([
  [
    "a pod's deadline",
    (name, activeDeadlineSeconds) => [pod(name, { spec: { activeDeadlineSeconds } })],
  ],
  [
    "the annotation",
    (name, seconds) => [pod(name, annotated({ "ganger/run-time-limit-seconds": `${seconds}` }))],
  ],
  [
    "a Job's deadline",
    (name, activeDeadlineSeconds) => [
      pod(name, ofJob(name)),
      object("batch/v1", "Job", name, { spec: { activeDeadlineSeconds } }),
    ],
  ],
])("backfill plans with %s", (_, limited) => {
  const cluster = clusterWith(...limited("running", 3600)).wait(1000);
  cluster.add(podGroup("train", 3), ...pods("train", 3, member)).wait(1000);
  cluster.add(...limited("long", 7200), ...limited("short", 600));
  expect([cluster.nodesOf("long"), cluster.nodesOf("short")]).toEqual(["", "b1"]);
  const sentence = cluster.pending("train-0")?.sentence;
  expect(sentence).toMatch(/it holds a reservation with a start expected by .+, unless/);
  expect(cluster.wait(60_000).pending("train-0")?.sentence).toBe(sentence);
  expect(cluster.pending("train-0")).toMatchObject({
    sentence: expect.stringContaining("expected by t=1h"),
    wantsNode: true,
  });
});

test("the pending reason of a gang names a host port that its own members take", () => {
  const cluster = started({}, container(1, { ports: [{ hostPort: 80 }] }), {
    spec: { nodeSelector: { [rack]: "b" } },
  });
  expect(cluster.pending("train-0")?.sentence).toMatch(
    /2 nodes: host port 80.*1 node: node selector/,
  );
});
