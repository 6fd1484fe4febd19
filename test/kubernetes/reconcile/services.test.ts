import { expect, test } from "vitest";
import { pendingReasons } from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import { slow } from "../../support/tiers.js";
import { ObjectCluster } from "../support/object-cluster.js";
import {
  annotated,
  container,
  gpu,
  inGang,
  inNamespace,
  labelled,
  node,
  nodes,
  pod,
  pods,
} from "../support/objects.js";

const hour = 3_600_000;
const ownedBy = (kind) => ({
  metadata: { ownerReferences: [{ kind, name: "x", uid: "x", controller: true }] },
});
const marked = (value) => annotated({ "ganger/service": value });

/** A gang needs the node of a small pod, which then gets a sibling. */
function besideGang(...more) {
  const cluster = new ObjectCluster([...nodes("a1 b1"), pod("first", container(1), ...more)]).wait(
    1000,
  );
  cluster.add(...pods("train", 2, inGang("train", 2), inNamespace("lab"))).wait(hour / 2);
  return cluster.add(pod("second", container(1), ...more)).wait(1000);
}

test.each([
  ["a ReplicaSet", [ownedBy("ReplicaSet")]],
  ["a StatefulSet", [ownedBy("StatefulSet")]],
  ["a marked pod", [marked("true")]],
  [
    "a marked notebook",
    [ownedBy("StatefulSet"), labelled({ "notebook-name": "x" }), marked("true")],
  ],
])("no reservation waits for %s", (_, more) => {
  expect(besideGang(...more).nodesOf("second")).not.toBe("");
});

test.each([
  ["a bare pod", []],
  ["a pod with an invalid mark", [marked("yes")]],
  ["an Argo Workflow", [ownedBy("Workflow")]],
  ["a notebook", [ownedBy("StatefulSet"), labelled({ "notebook-name": "x" })]],
  ["a StatefulSet that is marked as a job", [ownedBy("StatefulSet"), marked("false")]],
])("a reservation waits for %s, and pauses after three hours", (_, more) => {
  const cluster = besideGang(...more);
  expect(cluster.wait(2 * hour).nodesOf("second")).toBe("");
  expect(cluster.wait(hour).nodesOf("second")).not.toBe("");
});

test("the short pods of one namespace let no pod of another pass a gang", () => {
  const cluster = new ObjectCluster([...nodes("a1 b1"), pod("long")]);
  for (const name of ["cron1", "cron2"])
    cluster
      .add(pod(name, container(1)))
      .wait(60_000)
      .patch(`Pod/${name}`, { status: { phase: "Succeeded" } });
  cluster.add(...pods("train", 2, inGang("train", 2), inNamespace("lab"))).wait(hour);
  cluster
    .add(pod("cron3", container(1)), pod("other", container(1), inNamespace("vision")))
    .wait(1000);
  expect([cluster.nodesOf("cron3"), cluster.nodesOf("other")]).toEqual(["b1", ""]);
});

test("each job that services keep out is told so, without their names, until they are gone", () => {
  const cluster = new ObjectCluster([...nodes("a1 b1"), pod("secret", ownedBy("StatefulSet"))]);
  cluster
    .add(pod("busy", { spec: { activeDeadlineSeconds: 86_400 } }))
    .wait(1000)
    .add(pod("narrow"));
  for (const name of ["first", "second"])
    cluster.add(...pods(name, 2, inGang(name, 2), inNamespace("lab")));
  const told = () =>
    ["narrow", "first-0", "second-1"].filter((name) =>
      /services are in its way.*ganger\/service: "false"/.test(cluster.pending(name)?.sentence),
    );
  cluster.wait(hour);
  expect(told()).toEqual(["first-0", "second-1"]);
  expect(cluster.pending("first-0").sentence).not.toMatch(/secret|StatefulSet\/x/);
  cluster.delete("Pod/secret");
  expect(told()).toEqual([]);
});

test.for([
  ["allocations", 30, 0],
  ["nodes", 1, 200],
])("with too many %s to check all jobs at once, they are told in turn", slow, ([, full, small]) => {
  const withoutGPUs = { status: { allocatable: { [gpu]: "0" } } };
  const cluster = new ObjectCluster([
    ...Array.from({ length: full }, (_, i) => node(`n${i}`)),
    ...Array.from({ length: small }, (_, i) => node(`s${i}`, withoutGPUs)),
    ...pods("model", 8 * full, container(1), marked("true")),
  ]);
  cluster.add(...pods("job", 200)).wait(hour);
  const countTold = () =>
    pendingReasons(cluster.shim, hour).filter(({ sentence }) => sentence.includes("services"))
      .length;
  expect(countTold()).toBeLessThan(200);
  expect(countTold()).toBe(200);
});

test("a running service that is marked as a job counts as one only once it is created again", () => {
  const cluster = besideGang(ownedBy("StatefulSet"));
  cluster.patch("Pod/first", marked("false")).patch("Pod/second", marked("false")).wait(hour);
  expect(cluster.pending("train-0").sentence).toContain("must be created again");
  const owner = { kind: "StatefulSet", name: "x", uid: "new", controller: true };
  cluster.add(
    pod("third", container(1), marked("false"), { metadata: { ownerReferences: [owner] } }),
  );
  cluster.delete("Pod/first", "Pod/second").wait(hour);
  expect(cluster.pending("train-0").sentence).toContain("holds a reservation");
});
