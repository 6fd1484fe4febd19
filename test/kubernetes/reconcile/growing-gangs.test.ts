import { describe, expect, test } from "vitest";
import { PodGroupStatusWriter } from "../../../src/kubernetes/control/pod-group-status.js";
import { waitingPods } from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import { fakeApi } from "../control/fake-api.js";
import { ObjectCluster } from "../support/object-cluster.js";
import {
  annotated,
  composite,
  inPodGroup,
  inQueue,
  kaiGroup,
  merge,
  nodes,
  pod,
  podGroup,
  pods,
  volcanoGroup,
} from "../support/objects.js";

const hour = 3_600_000;
const member = inPodGroup("train");
const all = { spec: { disruptionMode: { all: {} } } };
const unit = (objects) =>
  objects.map((each) => (/Group/.test(each.kind) ? merge(each, all) : each));
const minCount = (count) => ({ spec: { schedulingPolicy: { gang: { minCount: count } } } });
const flat = [podGroup("train", 2, {}, "v1beta1"), ...pods("train", 2, member)];

describe.each([
  ["disruptionMode: all", flat, all],
  ["ganger/disruption: gang", flat, annotated({ "ganger/disruption": "gang" })],
  ["a parent and disruptionMode: all", composite(1, ["train"]), all],
])("a running group with %s whose minCount is raised", (_, objects, mode) => {
  const declared = objects.map((each) => (each.kind === "PodGroup" ? merge(each, mode) : each));
  const raise = () =>
    new ObjectCluster([...nodes("a1 a2"), ...declared])
      .wait(hour)
      .patch("PodGroup/train", minCount(4))
      .wait(hour)
      .add(...pods("new", 2, member))
      .wait(hour);

  test("keeps running, and grows as nodes come", () => {
    const cluster = raise()
      .add(...nodes("a3"))
      .wait(hour)
      .add(...nodes("a4"));
    expect([cluster.nodesOf("new"), cluster.evicted]).toEqual(["a3 a4", []]);
  });

  test("keeps running under a new leader, and takes no single node", () => {
    const cluster = raise()
      .add(...nodes("a3"))
      .restart()
      .wait(hour);
    expect([cluster.nodesOf("new"), cluster.evicted]).toEqual(["", []]);
    expect(cluster.add(...nodes("a4")).nodesOf("new")).toBe("a3 a4");
  });

  test("is evicted below its former minimum", () => {
    expect(raise().delete("Node/a1", "Pod/train-0").wait(hour).evicted).toEqual(["train-1"]);
  });

  test("is evicted below the new minimum once it has reached that", () => {
    const cluster = raise()
      .add(...nodes("a3 a4"))
      .delete("Node/a1", "Pod/train-0");
    cluster
      .add(pod("replacement", member))
      .patch("PodGroup/train", annotated({ "ganger/grace-period-seconds": "600" }));
    expect(cluster.wait(hour).evicted.sort()).toEqual(["new-0", "new-1", "train-1"]);
  });

  test("is preempted as a unit, and then needs the new minimum", () => {
    const cluster = raise()
      .add(pod("urgent", inQueue("org.prod")))
      .wait(60_000);
    expect(cluster.evicted.sort()).toEqual(["train-0", "train-1"]);
    expect(cluster.delete("Pod/urgent", "Pod/train-0", "Pod/train-1").wait(hour).nodesOf("")).toBe(
      "",
    );
  });
});

const stating = (mode) => annotated({ "ganger/disruption": mode });
/** Each gives the PodGroup for a minimum, and what a pod needs to join it. */
const formats = {
  Kubernetes: [(count) => podGroup("train", count, {}, "v1beta1"), inPodGroup],
  Volcano: [
    (minMember) => volcanoGroup({ minMember }),
    (name) => annotated({ "scheduling.k8s.io/group-name": name }),
  ],
  "KAI's subgroups": [
    (minMember) => kaiGroup({ minMember, subGroups: [{ name: "worker", minMember }] }),
    (name) =>
      merge(annotated({ "pod-group-name": name }), {
        metadata: { labels: { "kai.scheduler/subgroup-name": "worker" } },
      }),
  ],
};

/** Running gangs of two. Like an operator, `scale` edits their PodGroups, and then adds pods in turn. */
function running(
  nodeNames,
  names,
  { format = "Kubernetes", ofGroup = {}, ofPod = {}, size = 2 } = {},
) {
  const [groupOf, join] = formats[format];
  const cluster = new ObjectCluster(nodes(nodeNames));
  let created = 0;
  const scale = (count, podCount = count) => {
    for (const name of names) {
      const metadata = { name, uid: name, creationTimestamp: new Date(0).toISOString() };
      cluster.add(merge(groupOf(count), { metadata }, ofGroup));
    }
    for (; created < podCount; created++)
      for (const name of names) cluster.wait(100).add(pod(`${name}-${created}`, join(name), ofPod));
    return cluster.wait(hour);
  };
  const sizes = () =>
    names.map((name) => cluster.nodesOf(name).split(" ").filter(Boolean).length).sort();
  return { cluster: scale(size), scale, sizes };
}

const six = "a1 a2 a3 a4 a5 a6";
const ofStatefulSet = {
  metadata: { ownerReferences: [{ kind: "StatefulSet", name: "x", uid: "x", controller: true }] },
};

describe.each(Object.keys(formats))("a raised minimum in the format of %s", (format) => {
  test("lets one of two gangs grow", () => {
    const { cluster, scale, sizes } = running(six, ["x", "y"], { format });
    scale(4);
    expect([sizes(), cluster.evicted]).toEqual([[2, 4], []]);
    expect(cluster.pending("y-2").sentence).toContain("its gang's minimum was raised");
  });

  test("lets one of two gangs collect the nodes of a full cluster", () => {
    const { cluster, scale, sizes } = running(six, ["x", "y"], { format });
    cluster.add(...pods("first", 2)).add(...pods("backlog", 4));
    scale(4).delete("Pod/first-0").wait(hour).delete("Pod/first-1");
    expect(sizes()).toEqual([2, 4]);
  });

  test("leaves the free nodes to other jobs if it exceeds the cluster", () => {
    const cluster = running(six, ["x"], { format }).scale(8);
    expect(cluster.add(...pods("other", 4)).nodesOf("other")).toBe("a3 a4 a5 a6");
  });

  test.each([1, 2])(
    "is known to a new leader before the new pods exist, from a size of %i",
    (size) => {
      const { scale, sizes } = running("a1 a2 a3", ["x"], { format, ofPod: ofStatefulSet, size });
      scale(4, size).restart();
      scale(4);
      expect(sizes()).toEqual([size]);
    },
  );

  test("is filled pod by pod with ganger/disruption: member", () => {
    const { scale, sizes } = running(six, ["x", "y"], { format, ofGroup: stating("member") });
    scale(4);
    expect(sizes()).toEqual([3, 3]);
  });

  test("does not keep a later replacement waiting for another", () => {
    const { cluster, scale } = running("a1 a2 a3 a4", ["x"], { format });
    scale(4).delete("Pod/x-0", "Pod/x-1", "Node/a1");
    expect(cluster.add(...pods("again", 2, formats[format][1]("x"))).nodesOf("again")).toBe("a2");
  });
});

test.each(["Volcano", "KAI's subgroups"])("a unit of %s that cannot grow restarts", (format) => {
  const { cluster, scale } = running("a1 a2 a3 a4", ["x", "y"], {
    format,
    ofGroup: stating("gang"),
  });
  scale(4);
  expect(cluster.evicted).toEqual(expect.arrayContaining(["y-0", "y-1"]));
});

test("a raised minGroupCount evicts nothing", () => {
  const cluster = new ObjectCluster([...nodes("a1 a2 a3"), ...unit(composite(1, ["x"]))])
    .wait(hour)
    .patch("CompositePodGroup/serve", {
      spec: { schedulingPolicy: { gang: { minGroupCount: 2 } } },
    })
    .add(...unit(composite(2, ["y"]).slice(0, -1)))
    .wait(hour);
  expect([cluster.nodesOf(""), cluster.evicted]).toEqual(["a1 a2", []]);
});

test("a new leader evicts a growing unit that has lost a member meanwhile", () => {
  const cluster = running("a1 a2", ["x"], { ofGroup: all }).scale(4);
  cluster.unseen(() => cluster.delete("Pod/x-0")).restart();
  expect(cluster.wait(hour).evicted).toEqual(["x-1"]);
});

/** Takes a step each hour, and writes the statuses that are due into the cluster's objects. */
async function runWithStatuses(cluster, steps) {
  const api = fakeApi(({ path, body: { status } }) => {
    const [plural, name] = path.split("/").slice(-3);
    cluster.patch(`${plural === "podgroups" ? "PodGroup" : "CompositePodGroup"}/${name}`, {
      status,
    });
  });
  const writer = new PodGroupStatusWriter(api, () => {});
  const writeStatuses = () =>
    writer.update(cluster.shim.book, waitingPods(cluster.shim, cluster.now), 0);
  await writeStatuses();
  for (const step of steps) {
    step(cluster).wait(hour);
    await writeStatuses();
  }
}

describe.each([
  ["a PodGroup", flat],
  ["a PodGroup with a parent", composite(1, ["train"])],
])("a new leader reads the minimum that %s has reached", (_, objects) => {
  const declared = unit(objects);
  const raise = (cluster) => cluster.patch("PodGroup/train", minCount(3));
  const addPod = (cluster) => cluster.add(pod("new", member));

  test.each([
    ["waits to grow", "a1 a2", [raise, addPod], null, []],
    ["loses a pod while it waits", "a1 a2", [raise, addPod], "train-0", ["train-1"]],
    ["loses its new pod", "a1 a2 a3", [raise, addPod], "new", ["train-0", "train-1"]],
    [
      "loses a pod from before the edit",
      "a1 a2 a3",
      [addPod, raise],
      "train-0",
      ["new", "train-1"],
    ],
  ])("if the unit %s", async (_, nodeNames, steps, lost, evicted) => {
    const cluster = new ObjectCluster([...nodes(nodeNames), ...declared]).wait(hour);
    await runWithStatuses(cluster, steps);
    expect(cluster.objects.get("PodGroup/train").status.conditions.at(-1).status).toBe("True");
    if (lost) {
      const lostNode = `Node/${cluster.nodesOf(lost)}`;
      cluster.unseen(() => cluster.delete(lostNode, `Pod/${lost}`).add(pod("again", member)));
    }
    expect(cluster.restart().wait(hour).evicted.sort()).toEqual(evicted);
  });
});

describe("a new leader evicts no growing unit", () => {
  const raise = (cluster) =>
    cluster.patch("PodGroup/train", minCount(6)).add(...pods("new", 5, member));
  const setGroups = (cluster, minGroupCount) =>
    cluster.patch("CompositePodGroup/serve", {
      spec: { schedulingPolicy: { gang: { minGroupCount } } },
    });
  const ofJob = {
    metadata: {
      ownerReferences: [
        { apiVersion: "batch/v1", kind: "Job", name: "j", uid: "j", controller: true },
      ],
    },
  };
  const job = (size, succeeded) => ({
    apiVersion: "batch/v1",
    kind: "Job",
    metadata: { name: "j", uid: "j" },
    spec: { parallelism: size, completions: size, template: { spec: pod("any", member).spec } },
    status: { succeeded },
  });
  const withJob = (objects) => [
    job(2, 0),
    ...objects.map((each) => (each.kind === "Pod" ? merge(each, ofJob) : each)),
  ];
  const growAfterSuccess = [
    (cluster) => cluster.patch("Pod/train-0", { status: { phase: "Succeeded" } }).add(job(2, 1)),
    (cluster) => cluster.delete("Pod/train-0"),
    (cluster) =>
      cluster.patch("PodGroup/train", minCount(6)).add(job(6, 1), ...pods("new", 4, member, ofJob)),
  ];

  test.each([
    [
      "after a scale-down",
      [podGroup("train", 4, {}, "v1beta1"), ...pods("train", 4, member)],
      [
        (cluster) =>
          cluster.patch("PodGroup/train", minCount(2)).delete("Pod/train-2", "Pod/train-3"),
        raise,
      ],
    ],
    [
      "whose optional group is empty",
      composite(1, ["train", "y"]),
      [(cluster) => cluster.delete("Pod/y-0", "Pod/y-1"), raise],
    ],
    [
      "that needs a former group again",
      composite(2, ["train", "y"]),
      [
        (cluster) =>
          setGroups(cluster, 1).delete(`Node/${cluster.nodesOf("y-0")}`, "Pod/y-0", "Pod/y-1"),
        (cluster) => setGroups(cluster, 2).add(...pods("new", 2, inPodGroup("y"))),
      ],
    ],
    ["whose succeeded pod is deleted", withJob(flat), growAfterSuccess],
    [
      "with a parent, whose succeeded pod is deleted",
      withJob(composite(1, ["train"])),
      growAfterSuccess,
    ],
  ])("%s", async (_, objects, steps) => {
    const cluster = new ObjectCluster([...nodes("a1 a2 a3 a4"), ...unit(objects)]).wait(hour);
    await runWithStatuses(cluster, steps);
    expect([cluster.restart().wait(hour).evicted, cluster.nodesOf("new")]).toEqual([[], ""]);
  });
});

describe("a forged ganger/minimum", () => {
  const forged = (value) => annotated({ "ganger/minimum": value });

  test("is overwritten by the binding", () => {
    const { cluster } = running("a1 a2", ["x"], { ofPod: forged("1") });
    expect(cluster.objects.get("Pod/x-0").metadata.annotations["ganger/minimum"]).toBe("2");
  });

  test.each(["1", "0", "-1", "1.5", "1e99", "many"])(
    "of %s takes no node, and prevents no reclaim",
    (value) => {
      const { cluster, scale } = running("a1 a2 a3 a4", ["x"], { ofGroup: all });
      cluster.add(...pods("other", 2));
      scale(4)
        .patch("Pod/x-0", forged(value))
        .patch("Pod/x-1", forged(value))
        .restart()
        .wait(60_000);
      expect([cluster.nodesOf("x"), cluster.evicted]).toEqual(["a1 a2", []]);
      cluster.delete("Node/a3", "Node/a4", "Pod/other-0", "Pod/other-1");
      cluster.add(pod("urgent", inQueue("org.prod"))).wait(60_000);
      expect(cluster.evicted.sort()).toEqual(["x-0", "x-1"]);
    },
  );
});
