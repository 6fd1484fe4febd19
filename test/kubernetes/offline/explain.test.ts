import { gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { ganger } from "../../support/cli.js";
import { Folder } from "../../support/folder.js";
import type { Json } from "../bed/api.js";
import { kai, objectsOf, pairs } from "../support/group-trees.js";
import {
  annotated,
  claim,
  driver,
  inPodGroup,
  inQueue,
  labelled,
  merge,
  nodes,
  object,
  pod,
  podGroup,
  pods,
  queueFile,
  runningOn,
  yunikorn,
} from "../support/objects.js";

const folder = new Folder();
const binaryData = { "queues.yaml.gz": gzipSync(queueFile).toString("base64") };

const explain = (...items: readonly Json[]) => query(["explain"], items);

function query(args: readonly string[], items: readonly Json[]) {
  const files = {
    nodes: { kind: "List", items: nodes("a1 b1") },
    pods: { kind: "List", items },
    queues: object("v1", "ConfigMap", "yunikorn-configs", { binaryData }),
  };
  return ganger(
    ...args,
    ...Object.entries(files).flatMap(([name, content]) => [
      `--${name}`,
      folder.file(name, JSON.stringify(content)),
    ]),
  );
}

test("the quotas of a compressed ConfigMap apply", () => {
  expect(explain(...pods("x", 2, inQueue("small"))).stdout).toMatch(
    /x-1" waits in queue root.small/,
  );
});

test("a gang with a gated extra member starts, and ignored fields are reported", () => {
  const gated = pod("extra", inPodGroup("g"), { spec: { schedulingGates: [{ name: "wait" }] } });
  const { stdout, stderr } = explain(
    podGroup("g", 2, { future: 1 }),
    ...pods("x", 2, inPodGroup("g")),
    gated,
  );
  expect(stdout).toMatch(/starts .*: x-0 on a1, x-1 on b1\./);
  expect(stderr).toContain("spec.future is not supported");
});

test("an invalid storage object is a usage error that names the field", () => {
  const { code, stderr } = explain(claim("data", "", { spec: { accessModes: "all" } }));
  expect([code, stderr]).toEqual([2, expect.stringMatching(/data.*spec.accessModes/)]);
});

test("a known kind in the wrong case is rejected instead of skipped", () => {
  expect(explain(object("storage.k8s.io/v1", "Storageclass", "disk")).stderr).toContain(
    'not "Storageclass"',
  );
});

test("an export without its PodGroups says how to add them", () => {
  expect(explain(pod("x", inPodGroup("g"))).stderr).toContain(
    "kubectl get pods,jobs,podgroups.scheduling.k8s.io --all-namespaces",
  );
});

test("the warnings on PodGroups and on claims do not replace each other's kinds", () => {
  const resourceClaims = [{ name: "gpu", resourceClaimName: "gpu" }];
  const { stderr } = explain(pod("x", inPodGroup("g"), { spec: { resourceClaims } }));
  for (const kind of ["podgroups", "deviceclasses"])
    expect(stderr).toContain(`add to its kinds, as in: kubectl get pods,jobs,${kind}`);
});

test("PodGroups may be exported with the nodes, so that a field selector applies only to pods", () => {
  const list = (name: string, items: Json[]) =>
    folder.file(name, JSON.stringify({ kind: "List", items }));
  const { stdout, stderr } = ganger(
    "explain",
    ...["--nodes", list("nodes", [...nodes("a1 b1"), podGroup("g", 2)])],
    ...["--pods", list("pods", pods("x", 2, inPodGroup("g")))],
    ...["--queues", folder.file("queues", queueFile)],
  );
  expect([stdout, stderr]).toEqual([expect.stringContaining("starts at once"), ""]);
});

test("a JobSet is expected to wait if one of its Jobs waits", () => {
  const replicatedJobs = [{ name: "a", replicas: 2, template: { spec: { template: pod("p") } } }];
  const expectations = {
    queues: folder.file("queues.yaml", queueFile),
    nodes: folder.file("node.json", JSON.stringify(nodes("a1")[0])),
    tests: ["waits", "starts"].map((name) => ({ name, expect: name, submit: "set.json" })),
  };
  folder.file("set.json", JSON.stringify({ kind: "JobSet", spec: { replicatedJobs } }));
  expect(ganger("test", folder.file("tests.yaml", JSON.stringify(expectations))).stdout).toMatch(
    /ok +waits\nFAILED +starts/,
  );
});

test("an exported executor takes the node of its placeholder", () => {
  const member = merge(
    labelled({ [`${yunikorn}/app-id`]: "etl" }),
    annotated({ [`${yunikorn}/task-group-name`]: "workers" }),
  );
  const placeholder = merge(annotated({ [`internal.${yunikorn}/placeholder`]: "true" }), {
    metadata: { ownerReferences: [{ kind: "Pod", name: "etl-driver" }] },
  });
  const { stdout } = explain(
    driver("etl", 1, runningOn("a1")),
    pod("tg-0", member, placeholder, runningOn("b1")),
    pod("executor", member),
  );
  expect(stdout).toMatch(/starts at once .*executor on b1/);
});

test.each([
  ["pods", "", "is empty"],
  ["pods", "kind: LIST\nitems: []", 'not "LIST"'],
  ["pods", "```yaml\nkind: List\n```", "remove the Markdown fence"],
  ["pods", "apiVersion:\u00a0v1\nkind: List", "replace the no-break spaces"],
  ["queues", "kind: Configmap\ndata: {}", 'not "Configmap"'],
])("--%s with %j reports: %s", (option, text, message) => {
  const files = {
    nodes: JSON.stringify(nodes("a1")[0]),
    pods: "{ kind: List, items: [] }",
    queues: queueFile,
    [option]: text,
  };
  const options = Object.entries(files).flatMap(([name, content]) => [
    `--${name}`,
    folder.file(name, content),
  ]);
  expect(ganger("explain", ...options).stderr).toContain(message);
});

test("the name of a PodGroup also selects its optional subgroups", () => {
  const { stdout } = query(
    ["explain", "train"],
    objectsOf(kai, { minimum: 1, children: pairs("pq") }),
  );
  expect(stdout).toMatch(/^Ask "q-0" .* is pending.*Placed: 2 of 4 pods/);
});

test.each([
  [/left out: group "g" has 2 of 3 members/, [podGroup("g", 3), ...pods("x", 2, inPodGroup("g"))]],
  [/preemptable is not supported/, [pod("x", annotated({ "volcano.sh/preemptable": "false" }))]],
  [/^Rejected: PLACEHOLDER_ASK_OVER_QUOTA.*\n$/, [driver("spark", 2, inQueue("small"))]],
])("what-if --job reports %s", (expected, items) => {
  const { stdout, stderr } = query(
    ["what-if", "--job", folder.file("job", JSON.stringify({ kind: "List", items }))],
    [],
  );
  expect(stderr + stdout).toMatch(expected);
});
