import { expect, test } from "vitest";
import { ApiError } from "../../../src/kubernetes/control/api.js";
import { ApiFailures } from "../../../src/kubernetes/control/api-failures.js";
import { waitingPods } from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import { aConfig } from "../../../src/testing/index.js";
import { aGang, aPod, FakeKubernetes } from "../support/fake-kubernetes.js";

const full = new ApiError(403, "exceeded quota: pods=2");

test("a pod whose binding the server refuses says so until it is bound", () => {
  const cluster = new FakeKubernetes(aConfig("root.a"));
  cluster.addNode("n1", "vcore=4000 pods=10");
  cluster.put(aPod("p", "vcore=1000 pods=1"));
  const [bind] = cluster.react();
  if (bind === undefined) throw new Error("it is to be bound");
  const failures = new ApiFailures();
  const sent = () =>
    failures.addTo(waitingPods(cluster.shim, 0), cluster.shim).map(({ sentence }) => sentence);
  expect(sent()).toEqual([]);
  failures.note(bind, full);
  expect(sent()).toEqual(["the API server refuses to bind it: exceeded quota: pods=2"]);
  failures.note(bind, new ApiError(400, "denied:\nby policy"));
  expect(sent()).toEqual(["the API server refuses to bind it: denied:\\u{a}by policy"]);
  cluster.execute(bind);
  cluster.settle();
  expect(sent()).toEqual([]);
});

test("a driver whose placeholder pods are refused says so, and once", () => {
  for (const gate of ["fit", "quota"] as const) {
    const cluster = new FakeKubernetes(aConfig("root.a"), gate);
    cluster.addNode("n1", "vcore=4000 pods=10");
    const gang = aGang(2, "vcore=1000 pods=1");
    cluster.put(aPod("driver", "vcore=1000 pods=1", { applicationID: "s", gang }));
    cluster.react();
    cluster.now = 2000;
    const failures = new ApiFailures();
    for (const action of cluster.react()) {
      if (action.kind === "createPlaceholder") failures.note(action, full);
    }
    const waiting = failures.addTo(waitingPods(cluster.shim, 2000), cluster.shim);
    expect(waiting.map(({ name, sentence }) => `${name}: ${sentence}`)).toEqual([
      "driver: the API server refuses a placeholder pod of its gang: exceeded quota: pods=2",
    ]);
  }
});
