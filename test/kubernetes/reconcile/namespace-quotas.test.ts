import { expect, test } from "vitest";
import { checkInvariants } from "../../../src/core/model/invariants.js";
import { configureRequest } from "../../../src/protocol/config/index.js";
import { restore, snapshot } from "../../../src/protocol/index.js";
import { ObjectCluster } from "../support/object-cluster.js";
import * as make from "../support/objects.js";
import { bound } from "../support/operator-pods.js";

const { annotated, gpu, inQueue, labelled, nodes, object, pod, pods, yunikorn } = make;

const [inGuests, inVision] = ["guests", "vision"].map((namespace) => ({ metadata: { namespace } }));
const byNamespace = "{ name: tag, value: namespace, create: true }";
const provided = "{ name: provided, create: true }";
const belowNamespace = `{ name: provided, create: true, parent: ${byNamespace} }`;

function namespace(name: string, amounts = {}) {
  const entries = Object.entries(amounts).map(([key, gpus]) => [
    `${yunikorn}/namespace.${key}`,
    JSON.stringify({ [gpu]: `${gpus}` }),
  ]);
  return object("v1", "Namespace", name, annotated(Object.fromEntries(entries)));
}

const fileOf = (rules: string) => `partitions: [{ name: default, placementrules: [${rules}],
  queues: [{ name: root, submitacl: "*" }] }]`;
const clusterOf = (rules: string, ...objects: object[]) =>
  new ObjectCluster([...nodes("a1 a2 a3 a4"), ...objects], {}, fileOf(rules));

const inLeaves = (prefix: string, count: number, ...more: object[]) =>
  Array.from({ length: count }, (_, i) =>
    pod(`${prefix}-${i}`, labelled({ queue: `q${i}` }), ...more),
  );

test.each([
  provided,
  `${provided}, ${byNamespace}`,
  "{ name: user, create: true }",
  "{ name: fixed, value: root.batch, create: true }",
])("a quota applies to a leaf that only its namespace uses, under %s", (rules) => {
  const own = pods("p", 3, inGuests, inQueue("training"));
  const cluster = clusterOf(rules, namespace("guests", { quota: 8 }), ...own);
  expect([bound(cluster, "p"), bound(cluster.restart(), "p")]).toEqual([1, 1]);
  expect(cluster.warnings).toEqual([]);
});

test.each(["vision", "training"])("a quota does not limit another namespace in root.%s", (name) => {
  const visitor = (each) => pod(each, make.container(0), inGuests, inQueue(name));
  const guests = namespace("guests", { quota: 8 });
  const cluster = clusterOf(`${provided}, ${byNamespace}`, guests, visitor("first"));
  cluster.add(...pods("p", 2, inVision, inQueue(name))).add(visitor("second"));
  expect(bound(cluster.add(pod("p-2", inVision, inQueue(name))), "p")).toBe(3);
  expect(cluster.warnings).toEqual([
    expect.stringContaining(`quota of the namespace is ignored: queue root.${name} is also used`),
  ]);
});

test("a guarantee applies to no leaf outside the namespace's own queue", () => {
  const guests = namespace("guests", { quota: 8, guaranteed: 8 });
  const cluster = clusterOf(provided, guests, ...inLeaves("p", 1, inGuests));
  expect(cluster.shim.book.partition.queues.get("root.q0").settings.guaranteed).toBeNull();
  expect(cluster.warnings).toEqual([expect.stringContaining("is not the namespace's own")]);
});

test("more leaves multiply neither the quota nor the guarantee of a namespace", () => {
  const guests = namespace("guests", { quota: 16, guaranteed: 8 });
  const cluster = clusterOf(belowNamespace, guests, ...inLeaves("p", 4, inGuests));
  expect([bound(cluster, "p"), cluster.warnings]).toEqual([2, []]);
  const full = clusterOf(belowNamespace, guests, ...inLeaves("other", 4, inVision));
  expect(full.add(...inLeaves("p", 4, inGuests)).wait(120_000).evicted).toHaveLength(1);
  expect(checkInvariants(full.shim.state)).toEqual([]);
});

test("the quota of a dynamic parent outlasts a reload and a snapshot", () => {
  const guests = namespace("guests", { quota: 16 });
  const cluster = clusterOf(belowNamespace, guests, ...inLeaves("p", 4, inGuests));
  cluster.tell({
    kind: "queues",
    request: configureRequest(fileOf(`${belowNamespace}, ${provided}`)),
  });
  expect(bound(cluster.wait(60_000), "p")).toBe(2);
  const [partition] = restore(snapshot(cluster.shim.state)).state.partitions;
  expect(partition.queues.get("root.guests").settings.max).toEqual({ max: { [gpu]: 16 } });
});

test.each([byNamespace, belowNamespace, provided])(
  "a quota that is added, raised or removed applies to a running application, under %s",
  (rules) => {
    const sweep = [inGuests, labelled({ applicationId: "sweep", queue: "q" })];
    const cluster = clusterOf(rules, namespace("guests"), pod("p", ...sweep));
    const boundWith = (amounts, ...more) =>
      bound(cluster.add(namespace("guests", amounts)).add(...more), "p");
    expect(boundWith({ quota: 16 }, ...pods("p", 3, ...sweep))).toBe(2);
    expect([boundWith({ quota: 24 }), boundWith({})]).toEqual([3, 4]);
    expect([...cluster.shim.book.partition.applications.rows()]).toHaveLength(1);
    expect(checkInvariants(cluster.shim.state)).toEqual([]);
  },
);

test("two namespaces can use one queue name without a path, each below its own parent", () => {
  const named = labelled({ "kueue.x-k8s.io/queue-name": "user-queue" });
  const cluster = clusterOf(belowNamespace, pod("p-0", inGuests, named));
  expect(bound(cluster.add(pod("p-1", inVision, named)).wait(3000), "p")).toBe(2);
});

test("a dynamic queue does not make the name of a configured one ambiguous", () => {
  const file = `partitions: [{ name: default,
    placementrules: [{ name: provided }, ${belowNamespace}],
    queues: [{ name: root, submitacl: "*", queues: [{ name: org, queues: [{ name: prod }] }] }] }]`;
  const guest = pod("guest", inGuests, labelled({ queue: "prod" }));
  const cluster = new ObjectCluster([...nodes("a1 a2"), guest], {}, file);
  cluster.add(pod("p", inVision, labelled({ applicationId: "p", "kai.scheduler/queue": "prod" })));
  const { submission } = cluster.shim.book.partition.applications.get("vision/p");
  expect(submission.queue).toBe("root.org.prod");
});

/** Four pods of which two fill the quota, until the annotations change to these. */
function afterEdit(annotations: object, template = "{}", first: object = { quota: 16 }) {
  const file = fileOf(byNamespace).replace('"*"', `"*", childtemplate: ${template}`);
  const objects = [...nodes("a1 a2 a3 a4"), namespace("guests", first), ...pods("p", 4, inGuests)];
  const cluster = new ObjectCluster(objects, {}, file);
  const entries = Object.entries(annotations).map(([key, text]) => [
    `${yunikorn}/namespace.${key}`,
    text,
  ]);
  return cluster.add(object("v1", "Namespace", "guests", annotated(Object.fromEntries(entries))));
}

test.each([gpu, "pods"])("a quota of 0 for %s alone starts no further pod", (resource) => {
  const cluster = afterEdit({ quota: `{"${resource}": "0"}` }).delete("Pod/p-0");
  expect([bound(cluster, "p"), bound(cluster.restart(), "p")]).toEqual([1, 1]);
  expect([cluster.warnings, cluster.evicted]).toEqual([[], []]);
});

test.each([
  [`{"${gpu}": "24", "memory": "64GB"}`, '"64GB" is not a valid quantity'],
  [`{"${gpu}": "24",}`, "expected a map"],
  [`{${gpu}: 24}`, "expected a map"],
  [`{"${gpu}": "-1"}`, "not a valid quantity"],
  ["24", "expected a map"],
  [`{"${gpu}": null, "cpu": "100"}`, "expected a map"],
])("the invalid quota %s starts no pod until it is corrected", (quota, cause) => {
  const cluster = afterEdit({ quota });
  expect(cluster.warnings).toEqual([expect.stringMatching(`${cause}.*start no pod`)]);
  expect([bound(cluster, "p"), bound(cluster.restart(), "p"), cluster.evicted]).toEqual([2, 2, []]);
  expect(bound(cluster.add(namespace("guests", { quota: 24 })), "p")).toBe(3);
});

test("an invalid limit on applications does not raise it", () => {
  const limited = (count) =>
    object("v1", "Namespace", "guests", annotated({ [`${yunikorn}/namespace.maxApps`]: count }));
  const cluster = clusterOf(byNamespace, limited("2"), ...pods("p", 4, inGuests));
  expect(bound(cluster.add(limited("3.0")), "p")).toBe(2);
  expect(cluster.warnings).toEqual([expect.stringContaining("one application at a time")]);
  expect(bound(cluster.add(limited("3")), "p")).toBe(3);
});

test("each annotation replaces only its own value of the template", () => {
  const template = `{ resources: { max: { ${gpu}: 16 }, guaranteed: { ${gpu}: 4 } } }`;
  const boundsWith = (annotations) => {
    const { partition } = afterEdit(annotations, template, {}).shim.book;
    const { max, guaranteed } = partition.queues.get("root.guests").settings;
    return [max.max[gpu], guaranteed.max[gpu]];
  };
  expect(boundsWith({ guaranteed: `{"${gpu}": "8"}` })).toEqual([16, 8]);
  expect(boundsWith({ quota: `{"${gpu}": "8"}` })).toEqual([8, 4]);
  expect(boundsWith({ quota: "{}" })).toEqual([16, 4]);
});

test.each([
  ["reaches a busy namespace", {}, 3],
  ["does not lift an annotation with the old template's value", { quota: `{"${gpu}": "16"}` }, 2],
])("a raised template %s", (_, annotations, expected) => {
  const template = (gpus) => `{ resources: { max: { ${gpu}: ${gpus} } } }`;
  const file = fileOf(byNamespace).replace('"*"', `"*", childtemplate: ${template(24)}`);
  const cluster = afterEdit(annotations, template(16), {});
  cluster.tell({ kind: "queues", request: configureRequest(file) });
  expect(bound(cluster, "p")).toBe(expected);
});

test("a quota on gpu beside nodes with nvidia.com/gpu gives a warning", () => {
  const misnamed = JSON.parse(
    JSON.stringify(namespace("guests", { quota: 8 })).replace("nvidia.com/", ""),
  );
  const cluster = clusterOf(byNamespace, misnamed, pod("p", inGuests));
  expect(cluster.warnings).toEqual([expect.stringContaining('write "nvidia.com/gpu"')]);
});
