import { expect, test } from "vitest";
import { Namespaces } from "../../../src/constraints/namespaces.js";
import { container, driver, inNamespace, namespaceWith, pod } from "../support/objects.js";
import { clusterOf } from "../support/operator-pods.js";

test("a deleted namespace is forgotten", () => {
  const odd = container(0, { resources: { requests: { "example.com/odd": "1" } } });
  const own = [driver("spark", 1, inNamespace("ci")), pod("odd", inNamespace("ci"), odd)];
  const cluster = clusterOf("a1 a2", [namespaceWith("ci", { quota: 64 }), ...own]);
  const { namespaces, createdQueues, gangsWithAbsentMembers, unknownTypes } = cluster.shim.book;
  const sizes = () =>
    [namespaces, createdQueues, gangsWithAbsentMembers, unknownTypes].map(({ size }) => size);
  expect(sizes()).toEqual([1, 1, 1, 1]);
  const pods = [...cluster.objects.keys()].filter((key) => key.startsWith("Pod/"));
  cluster
    .delete(...pods)
    .delete("Namespace/ci")
    .wait(60_000);
  expect(sizes()).toEqual([0, 0, 0, 0]);
});

test("a namespace selector stops looking up a deleted namespace", () => {
  const [labels, asked] = [new Map([["ci", { team: "a" }]]), []];
  const namespaces = new Namespaces({
    labelsOfNamespace: (name) => asked.push(name) && (labels.get(name) ?? {}),
  });
  namespaces.labelsOf("ci");
  labels.clear();
  expect([namespaces.refresh().refresh().version, asked.length]).toEqual([1, 2]);
});
