import { expect, test } from "vitest";
import { configureRequest, decodeConfig } from "../../../src/protocol/config/index.js";
import { ObjectCluster } from "../support/object-cluster.js";
import {
  annotated,
  container,
  driver,
  gpu,
  inQueue,
  inVolcano,
  labelled,
  nodes,
  object,
  pod,
  pods,
  runningOn,
  volcanoGroup,
  yunikorn,
} from "../support/objects.js";

function daemon(namespace: string) {
  const owner = { apiVersion: "apps/v1", kind: "DaemonSet", name: "d", uid: "d", controller: true };
  const matchFields = [{ key: "metadata.name", operator: "In", values: ["a1"] }];
  const required = { nodeSelectorTerms: [{ matchFields }] };
  const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: required };
  return pod("daemon", {
    metadata: { namespace, ownerReferences: [owner] },
    spec: { affinity: { nodeAffinity } },
  });
}

test.each([
  ["guests", []],
  ["kube-system", ["owner"]],
  ["agents", ["owner"]],
])("a DaemonSet pod in %s evicts the guaranteed pods %j", (namespace, evicted) => {
  const agents = object("v1", "Namespace", "agents", annotated({ "ganger/privileged": "true" }));
  const cluster = new ObjectCluster([...nodes("a1"), agents, pod("owner", inQueue("org.prod"))]);
  expect(cluster.add(daemon(namespace)).wait(120_000).evicted).toEqual(evicted);
});

test("a waiting DaemonSet pod gets the privilege that its namespace is given", () => {
  const cluster = new ObjectCluster([...nodes("a1"), pod("owner", inQueue("org.prod"))]);
  cluster.add(daemon("agents")).wait(120_000);
  cluster.add(object("v1", "Namespace", "agents", annotated({ "ganger/privileged": "True" })));
  expect(cluster.wait(120_000).evicted).toEqual(["owner"]);
});

test("an unprivileged DaemonSet pod can be preempted for a guarantee", () => {
  const cluster = new ObjectCluster([...nodes("a1"), daemon("guests")]);
  cluster.add(pod("owner", inQueue("org.prod"))).wait(10_000);
  expect(cluster.evicted).toEqual(["daemon"]);
});

test.each([
  ["cannot raise", 2_000_001_000, 0],
  ["can lower", 0, 2000],
  ["cannot turn a system class into", 1_000_000, 2_000_001_000],
])("a PodGroup %s the priority of its pods", (_, value, priority) => {
  const cluster = new ObjectCluster([
    object("scheduling.k8s.io/v1", "PriorityClass", "of-group", { value }),
    volcanoGroup({ minMember: 1, priorityClassName: "of-group" }),
    pod("member", inVolcano, { spec: { priority } }),
    pod("single", { spec: { priority: 1000 } }),
    ...nodes("a1"),
  ]);
  expect([cluster.nodesOf("single"), cluster.nodesOf("member")]).toEqual(["a1", ""]);
});

const inNamespace = (namespace: string) => ({ metadata: { namespace } });
const namespace = (name: string, annotations: object) =>
  object("v1", "Namespace", name, annotated(annotations));
const byNamespace = "{ name: tag, value: namespace, create: true }";
const fileOf = (rules: string, queues: string, root = "") =>
  `partitions: [{ name: default, placementrules: [${rules}],
     queues: [{ name: root, submitacl: "*", ${root} queues: [${queues}] }] }]`;
const oneNode = `resources: { max: { ${gpu}: 8 } }`;
const clusterOf = (file: string, ...objects: object[]) =>
  new ObjectCluster([...nodes("a1 a2 a3 a4"), ...objects], {}, file);
const running = (cluster: ObjectCluster, prefix: string) =>
  cluster.nodesOf(prefix).split(" ").filter(Boolean).length;
const queuesOf = ({ shim }: ObjectCluster) =>
  [...shim.book.partition.applications.rows()].map((app) => app.submission.queue).sort();
const events = ({ decisions }: ObjectCluster) => decisions.map(({ event }) => event);

test.each([
  [{}, "single"],
  [{ "ganger/privileged": "true" }, "critical"],
  [{ "ganger/privileged": "True" }, "critical"],
])("with a system priority class that has the annotations %j, %s starts", (annotations, name) => {
  const priorityClassName = "system-node-critical";
  const cluster = new ObjectCluster([
    object("scheduling.k8s.io/v1", "PriorityClass", priorityClassName, annotated(annotations)),
    pod("critical", { spec: { priorityClassName, priority: 2_000_001_000 } }),
    pod("single", { spec: { priority: 1000 } }),
    ...nodes("a1"),
  ]);
  expect(cluster.nodesOf(name)).toBe("a1");
});

const sweep = labelled({ applicationId: "sweep" });

test.each([
  ["a missing queue", inQueue("gone")],
  ["a queue whose ACL refuses it", inQueue("closed")],
  ["an invalid queue", inQueue(".x")],
  ["an invalid user", annotated({ [`${yunikorn}/user.info`]: '{"user": "a b"}' })],
])("a bound pod that names %s is counted, and lets no other pod start", (_, named) => {
  const file = fileOf("{ name: provided }", "{ name: closed, submitacl: ada }").replace(
    '"*"',
    "bob",
  );
  const cluster = clusterOf(
    file,
    pod("first", sweep, named, runningOn("a1")),
    ...pods("more", 3, sweep, named),
  );
  expect(cluster.wait(60_000).nodesOf("more")).toBe("");
  expect(queuesOf(cluster)).toEqual(["root.@recovery@"]);
  expect(cluster.pending("more-0")?.sentence).toMatch(/^no queue accepts its application/);
  expect(events(cluster).filter((event) => event === "recovery-queue")).toHaveLength(1);
  expect(cluster.warnings.join()).toContain("root.@recovery@");
});

test("after a queue is renamed, a new leader starts its pods only once it is back", () => {
  const [before, after] = ["old", "new"].map((name) =>
    fileOf("{ name: provided }", `{ name: ${name}, ${oneNode} }`),
  );
  const { objects } = clusterOf(before, ...pods("job", 4, sweep, inQueue("old")));
  const cluster = new ObjectCluster([...objects.values()], {}, after).wait(60_000);
  expect(running(cluster, "job")).toBe(1);
  cluster.tell({ kind: "queues", request: configureRequest(before.replace(": 8", ": 16")) });
  expect([running(cluster, "job"), queuesOf(cluster)]).toEqual([2, ["root.old"]]);
});

test("a started application moves to the queue that its pending pods name, if it has none", () => {
  const cluster = clusterOf(
    fileOf("{ name: provided }", `{ name: new, ${oneNode} }`),
    pod("first", sweep, inQueue("old"), runningOn("a1")),
  );
  cluster.wait(1000).add(...pods("more", 2, sweep, inQueue("new")));
  expect([running(cluster, "more"), queuesOf(cluster)]).toEqual([0, ["root.new"]]);
  expect(running(cluster.delete("Pod/first"), "more")).toBe(1);
});

test("an application in root.default stays there under a new leader", () => {
  const cluster = clusterOf(
    fileOf("{ name: provided }", `{ name: default, ${oneNode} }`),
    ...pods("job", 3, sweep),
  ).restart();
  expect([running(cluster, "job"), queuesOf(cluster)]).toEqual([1, ["root.default"]]);
});

test("the quota of a namespace sizes only its own queue", () => {
  const quota = (count: number) => ({ [`${yunikorn}/namespace.quota`]: `{"${gpu}": "${count}"}` });
  const cluster = clusterOf(
    fileOf(`{ name: provided }, ${byNamespace}`, ""),
    namespace("vision", quota(24)),
    namespace("guests", quota(1)),
    pod("job-first", sweep, inNamespace("vision")),
  );
  cluster.add(pod("visitor", container(0), inNamespace("guests"), inQueue("vision")));
  expect(running(cluster.add(...pods("job", 3, sweep, inNamespace("vision"))), "job")).toBe(3);
  expect(cluster.decisions[0].warning).toContain("open to every namespace: root;");
});

test.each([
  ["vision", "lab.gpu", "root.lab.gpu"],
  ["guests", "lab.gpu", "root.guests"],
  ["guests", "lab.open", "root.lab.open"],
  ["guests", "speech", "root.guests"],
  ["speech", "speech", "root.speech"],
  ["guests", "other", "root.guests"],
])("a pod of %s that requests %s is charged to %s", (name, queue, expected) => {
  const listing = (names: string) => `properties: { submit.namespaces: "${names}" }`;
  const children = `{ name: gpu }, { name: open, ${listing("*")} }`;
  const lab = `{ name: lab, ${listing("ml, vision")}, queues: [${children}] }`;
  const file = fileOf(
    `{ name: provided, create: true }, ${byNamespace}`,
    `${lab}, { name: speech }`,
    `${listing("$own")},`,
  );
  for (const bound of [{}, runningOn("a1")]) {
    const cluster = clusterOf(file, pod("p", inNamespace(name), inQueue(queue), bound));
    expect(queuesOf(cluster)).toEqual([expected]);
    expect(cluster.decisions[0]).not.toHaveProperty("warning");
  }
});

test.each([
  ["team-*", "is not a namespace"],
  ["", "no namespace may use the queue"],
])("submit.namespaces of %j gives a warning, and opens nothing", (value, warning) => {
  const file = fileOf(
    "{ name: provided }",
    `{ name: lab, properties: { submit.namespaces: "${value}" } }`,
  );
  expect(JSON.stringify(decodeConfig(file).warnings)).toContain(warning);
  expect(clusterOf(file, pod("p", inQueue("lab"))).pending("p")?.sentence).toContain(
    'submit.namespaces does not list namespace "default"',
  );
});

test.each([
  ["guests.x", ["root.guests.x"]],
  ["vision.x", []],
])("a parent rule confines the requested path %s", (queue, expected) => {
  const file = fileOf(`{ name: provided, create: true, parent: ${byNamespace} }`, "");
  expect(queuesOf(clusterOf(file, pod("p", inNamespace("guests"), inQueue(queue))))).toEqual(
    expected,
  );
});

test("a fixed parent rule leaves other full paths usable", () => {
  const rule = "{ name: provided, create: true, parent: { name: fixed, value: root.adhoc } }";
  const file = fileOf(rule, "{ name: adhoc, parent: true }, { name: prod }");
  expect(queuesOf(clusterOf(file, pod("p", inQueue("prod"))))).toEqual(["root.prod"]);
});

const as = (user: string) => ({ [`${yunikorn}/user.info`]: JSON.stringify({ user }) });
test.each([
  ["names no user", "ada", {}, {}, 1],
  ["names no user, and nobody has a limit of its own", "nobody", {}, {}, 3],
  ["names another user", "ada", as("bob"), {}, 3],
  ["names another user than its namespace", "ada", as("bob"), as("ada"), 1],
])("a job that %s", (_, listed, ofPods, ofNamespace, count) => {
  const limit = (users: string, gpus: number) =>
    `{ users: [${users}], maxresources: { ${gpu}: ${gpus} } }`;
  const limits = [limit("ada", 8), limit(listed === "nobody" ? "bob, nobody" : "bob", 24)];
  const cluster = clusterOf(
    fileOf(byNamespace, `{ name: default, limits: [${limits}] }`),
    namespace("default", ofNamespace),
    ...pods("job", 4, sweep, annotated(ofPods)),
  );
  expect(running(cluster, "job")).toBe(count);
});

test.each([
  ["another user's ban", 0, 16, 2],
  ["a ban of all but one user", 16, 0, 0],
  ["a personal limit", 8, 16, 1],
])("beside %s, pods without a user get the right limit and its reason", (_, ada, all, count) => {
  const limit = (user: string, gpus: number) =>
    `{ users: ["${user}"], maxresources: { ${gpu}: ${gpus}, vcore: 64 } }`;
  const file = fileOf(
    byNamespace,
    `{ name: default, limits: [${limit("ada", ada)}, ${limit("*", all)}] }`,
  );
  const cluster = clusterOf(file, ...pods("job", 4, sweep));
  expect(running(cluster, "job")).toBe(count);
  expect(cluster.pending("job-3")?.sentence).toContain("pods without a user share the tightest");
});

test("equal application IDs of two namespaces do not share a queue", () => {
  const forged = labelled({ [`${yunikorn}/app-id`]: "vision/sweep" });
  const cluster = clusterOf(
    fileOf(byNamespace, ""),
    pod("own", sweep, inNamespace("vision")),
    pod("other", forged, inNamespace("guests")),
    pod("plain", forged),
  );
  expect(queuesOf(cluster)).toEqual(["root.default", "root.guests", "root.vision"]);
});

test("a pod with the name and marker of a placeholder does not get its node", () => {
  const quota = object("v1", "ResourceQuota", "q", { spec: { hard: { pods: "9" } } });
  const cluster = clusterOf(fileOf(byNamespace, ""), quota, driver("spark", 1)).wait(5000);
  const [name] = cluster.shim.book.applications.get("spark").submission.placeholders.keys();
  const ownerReferences = [{ apiVersion: "v1", kind: "Pod", name: "spark-driver", uid: "x" }];
  const marker = {
    [`internal.${yunikorn}/placeholder`]: "true",
    [`${yunikorn}/task-group-name`]: "workers",
  };
  cluster.add(
    pod(name, labelled({ applicationId: "spark" }), annotated(marker), {
      metadata: { ownerReferences },
    }),
  );
  expect(cluster.nodesOf(name)).toBe("");
});

const personalLimits = `partitions: [{ name: default, queues: [{ name: root, submitacl: "*",
  queues: [{ name: default, limits: [{ users: [ada], maxresources: { ${gpu}: 8 } },
    { users: [bob], maxresources: { ${gpu}: 4 } }] }] }] }]`;
const namespaceOfAda = object(
  "v1",
  "Namespace",
  "default",
  annotated({ [`${yunikorn}/user.info`]: '{"user": "ada"}' }),
);

test("a waiting pod gets the user that its namespace is given", () => {
  const cluster = new ObjectCluster([...nodes("a1"), pod("p")], {}, personalLimits);
  expect(cluster.pending("p").sentence).toContain(`set the annotation ${yunikorn}/user.info`);
  expect(cluster.add(namespaceOfAda).nodesOf("p")).toBe("a1");
});

test("a reason names the terminating pod that uses the limit of its namespace's user", () => {
  const cluster = new ObjectCluster(
    [...nodes("a1 a2"), namespaceOfAda, pod("old")],
    {},
    personalLimits,
  );
  cluster.patch("Pod/old", { metadata: { deletionTimestamp: new Date(30_000).toISOString() } });
  expect(cluster.add(pod("new")).pending("new").sentence).toContain(
    'terminating pod "default/old"',
  );
});

test.each([
  ["v1", "Namespace"],
  ["scheduling.k8s.io/v1", "PriorityClass"],
])("a privilege that is neither true nor false gives a warning: %s %s", (apiVersion, kind) => {
  const marked = ["True", "false", "yes"].map((value, i) =>
    object(apiVersion, kind, `o${i}`, annotated({ "ganger/privileged": value })),
  );
  expect(new ObjectCluster(marked).warnings).toEqual([
    'ganger/privileged: expected "true" or "false".',
  ]);
});
