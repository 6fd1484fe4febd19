import { describe, expect, test } from "vitest";
import { ApiError } from "../../../src/kubernetes/control/api.js";
import { execute } from "../../../src/kubernetes/control/execute.js";
import type { Json } from "../bed/api.js";
import { fakeApi } from "../control/fake-api.js";
import {
  annotated,
  composite,
  container,
  inGang,
  inPodGroup,
  inQueue,
  labelled,
  merge,
  pod,
  podGroup,
  pods,
  queueFile,
} from "../support/objects.js";
import {
  bound,
  clusterOf,
  group,
  inGroup,
  inPhase,
  job,
  jobSetPod,
  mpiPod,
  ownedBy,
  rayPod,
} from "../support/operator-pods.js";
import { SimulatedCluster } from "../support/simulated-cluster.js";

const minute = 60_000;
const owner = pod("owner", inQueue("org.prod"), container(1));
const policy = (
  action: string,
  match: Json = { onPodConditions: [{ type: "DisruptionTarget" }] },
) => ({
  podFailurePolicy: { rules: [{ action, ...match }] },
});
const onCodes = (action: string, operator: string, ...values: number[]) =>
  policy(action, { onExitCodes: { operator, values } });
const failsOn42 = onCodes("FailJob", "In", 42);
const inOrder = (...specs: Json[]) => ({
  podFailurePolicy: { rules: specs.flatMap((spec) => spec.podFailurePolicy.rules) },
});

/** Preempts the only pod of a cluster, and returns the patch of its status. */
async function patchOfVictim(...objects: Json[]): Promise<Json> {
  const [cluster, api] = [clusterOf("a1", objects), fakeApi(() => ({}))];
  const evictions = [];
  cluster.isSlow = (action) => action.kind === "evict" && evictions.push(action) > 0;
  cluster.add(owner).wait(minute);
  await execute(api, evictions[0]);
  return api.asked.find(({ method }) => method === "PATCH").body;
}

describe("a victim", () => {
  const ofJob = pod("train", ownedBy("Job", "train"));

  test.each([
    ["the defaults", {}],
    ["its last retry", { backoffLimit: 1 }],
    ["no retry for each index", { backoffLimitPerIndex: 0 }],
    ["a policy that counts an exit code", onCodes("Count", "In", 137)],
    ["a policy that ignores evictions before exit codes", inOrder(policy("Ignore"), failsOn42)],
    ["no retries, but an ignored exit code", { backoffLimit: 0, ...onCodes("Ignore", "In", 137) }],
    ["no retries, but a policy that ignores evictions", { backoffLimit: 0, ...policy("Ignore") }],
  ])("is hidden from a Job with %s", async (_, spec) => {
    const own = job("train", 1, { spec, status: { failed: spec.backoffLimit } });
    const { metadata, status } = await patchOfVictim(own, ofJob);
    expect(metadata["$deleteFromPrimitiveList/finalizers"]).toEqual([
      "batch.kubernetes.io/job-tracking",
    ]);
    expect(status.conditions[0].message).toMatch(/rule guarantee\)$/);
  });

  test.each([
    ["other failures", failsOn42],
    ["a lack of memory", onCodes("FailJob", "In", 137)],
    ["most exit codes", onCodes("FailJob", "NotIn", 143)],
    ["an exit code before it ignores evictions", inOrder(failsOn42, policy("Ignore"))],
  ])("is hidden from a Job that fails on %s, and warns of that rule", async (_, spec) => {
    const { metadata, status } = await patchOfVictim(job("train", 1, { spec }), ofJob);
    expect(metadata["$deleteFromPrimitiveList/finalizers"]).toHaveLength(1);
    expect(status.conditions[0].message).toMatch(
      /exit code with FailJob.*ignores DisruptionTarget/,
    );
  });

  test.each([
    ["no retries", { backoffLimit: 0 }, /backoffLimit: 0.*raise that limit/],
    ["no retries and a policy for other failures", { backoffLimit: 0, ...failsOn42 }, /raise that/],
    ["a rule that counts evictions", policy("Count"), /Count.*ignores DisruptionTarget/],
    ["a rule that fails on them", policy("FailJob"), /FailJob.*ignores DisruptionTarget/],
  ])("counts for a Job with %s, and names the remedy", async (_, spec, remedy) => {
    const { metadata, status } = await patchOfVictim(job("train", 1, { spec }), ofJob);
    expect(Object.keys(metadata)).toEqual(["uid"]);
    expect(status.conditions[0].message).toMatch(remedy);
  });

  test("without a Job keeps its finalizers", async () => {
    const { metadata } = await patchOfVictim(pod("web", ownedBy("StatefulSet", "web")));
    expect(Object.keys(metadata)).toEqual(["uid"]);
  });
});

describe("an owner reclaims one GPU from a gang on four nodes", () => {
  const four = "a1 a2 a3 a4";
  const workers = (...more: Json[]) => [job("w", 4), ...pods("w", 4, ownedBy("Job", "w"), ...more)];
  const inG = [group("g", 4), ...workers(inGroup("g"))];
  const launcher = [job("first", 1), jobSetPod("first", "first", inGroup("g"), container(0))];
  const inPair = (name: string) => [
    job(name, 2),
    ...pods(name, 2, ownedBy("Job", name), inPodGroup(name)),
  ];
  const ofOperator = (kind: string, key: string) => (minimum: number, mode?: string) => [
    group("g", minimum),
    ...pods(
      "w",
      4,
      ownedBy(kind, "w"),
      inGroup("g"),
      labelled({ [key]: "w" }),
      mode ? annotated({ "ganger/disruption": mode }) : {},
    ),
  ];
  const pyTorchJob = ofOperator("PyTorchJob", "training.kubeflow.org/job-name");
  const volcanoJob = ofOperator("Job", "volcano.sh/job-name");
  const victimsIn = (cluster) => cluster.add(owner).wait(minute).evicted.length;

  test.each([
    ["a Job with a PodGroup", 4, inG],
    ["a Job with a native PodGroup", 4, [podGroup("g", 4), ...workers(inPodGroup("g"))]],
    ["a Job with task groups", 4, workers(inGang("g", 4))],
    ["a JobSet with a launcher", 5, [group("g", 5), ...launcher, ...workers(inGroup("g"))]],
    ["a tree of two Jobs", 4, [...composite(2, ["x", "y"]), ...inPair("x"), ...inPair("y")]],
    ["a Job above its minimum", 1, [group("g", 2), ...workers(inGroup("g"))]],
    [
      "a Job that states member",
      1,
      [group("g", 4), ...workers(inGroup("g"), annotated({ "ganger/disruption": "member" }))],
    ],
    ["a PyTorchJob", 4, pyTorchJob(4)],
    ["an elastic PyTorchJob", 1, pyTorchJob(2)],
    ["a PyTorchJob that states member", 1, pyTorchJob(4, "member")],
    ["a Volcano Job", 4, volcanoJob(4)],
    ["a Volcano Job that needs only one pod", 1, volcanoJob(1)],
    [
      "a Ray cluster",
      1,
      [group("g", 4), ...["head", "r1", "r2", "r3"].map((name) => rayPod(name, inGroup("g")))],
    ],
    [
      "an MPIJob",
      4,
      [
        group("mpi", 4),
        job("mpi-launcher", 1),
        mpiPod("z", "launcher"),
        ...[1, 2, 3].map((i) => mpiPod(`m${i}`, "worker")),
      ],
    ],
  ])("%s loses %i, also under a new leader", (_, victims, objects) => {
    expect(victimsIn(clusterOf(four, objects))).toBe(victims);
    expect(victimsIn(clusterOf(four, objects).restart())).toBe(victims);
  });

  test("a PyTorchJob is priced as a whole, so an older job of one node is evicted instead", () => {
    const cluster = clusterOf(`${four} a5`, [pod("single")]).wait(30 * minute);
    cluster.add(...pyTorchJob(4)).wait(60 * minute);
    expect(cluster.add(owner).wait(minute).evicted).toEqual(["single"]);
  });

  test("a PyTorchJob that lacks a replacement is not evicted", () => {
    const cluster = clusterOf(four, pyTorchJob(4)).delete("Pod/w-0").delete("Node/a1");
    expect(cluster.wait(60 * minute).evicted).toEqual([]);
  });

  test("trainers are one unit after their initializer has succeeded", () => {
    const cluster = clusterOf(four, [group("g", 5), ...launcher, ...workers(inGroup("g"))]);
    expect(victimsIn(cluster.patch("Pod/first", inPhase("Succeeded")).wait(minute))).toBe(4);
  });

  test("a Job runs on while it lacks a replacement, and is one unit again with it", () => {
    const cluster = clusterOf(four, inG)
      .delete("Pod/w-0")
      .wait(60 * minute);
    expect([cluster.evicted, bound(cluster, "w")]).toEqual([[], 3]);
    cluster.add(pod("w-4", ownedBy("Job", "w"), inGroup("g")));
    expect(victimsIn(cluster)).toBe(4);
  });
});

test("no peer of a large gang is counted because it fails before its own eviction", () =>
  SimulatedCluster.run(12, async (cluster) => {
    cluster.setQueues(queueFile);
    const train = cluster.submit("lab", "train", { members: 96, gpus: 1, peerTimeoutMs: minute });
    cluster.put(job("train", 96, { metadata: { namespace: "lab", uid: train.uid } }));
    await cluster.wait(minute);
    cluster.admit = (write) => write === "eviction" && new Promise((go) => setTimeout(go, 600));
    cluster.put(merge(owner, { metadata: { namespace: "prod" } }, inPhase("Pending")));
    await cluster.wait(minute);
    expect([train.losses, train.outcome, cluster.running(train)]).toEqual([0, undefined, 0]);
  }));

describe("the last binding of a gang of eight fails for seven minutes", () => {
  async function play(cluster: SimulatedCluster, retries: number, changesLeader = false) {
    const train = cluster.submit("lab", "train", { members: 8, gpus: 1, retries });
    const last = [...train.pods].at(-1).metadata.name;
    cluster.admit = (write, _, body) => {
      if (write === "binding" && body.metadata.name === last)
        throw new ApiError(500, 'failed calling webhook "policy.example.com"');
    };
    await cluster.wait(minute);
    if (changesLeader) cluster.changeLeader();
    await cluster.wait(6 * minute);
    cluster.admit = () => {};
    await cluster.wait(30 * minute);
    expect(cluster.messages.join()).toContain("could not be bound in time");
    return train;
  }

  test.each([false, true])("its Job runs with all its retries (new leader: %s)", (changesLeader) =>
    SimulatedCluster.run(1, async (cluster) => {
      const train = await play(cluster, 6, changesLeader);
      expect([train.losses, cluster.running(train)]).toEqual([0, 8]);
    }),
  );

  test("a Job without retries fails, and its pods name the remedy", () =>
    SimulatedCluster.run(1, async (cluster) => {
      expect((await play(cluster, 0)).outcome).toBe("failed");
      expect(cluster.messages.join()).toMatch(/bound in time; .*raise that limit/);
    }));
});
