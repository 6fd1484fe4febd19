import { gzipSync } from "node:zlib";
import { expect, test } from "vitest";
import { ganger } from "../../support/cli.js";
import { Folder } from "../../support/folder.js";
import type { Json } from "../bed/api.js";
import {
  claim,
  inPodGroup,
  inQueue,
  nodes,
  object,
  pod,
  podGroup,
  pods,
  queueFile,
} from "../support/objects.js";

const folder = new Folder();
const binaryData = { "queues.yaml.gz": gzipSync(queueFile).toString("base64") };

function explain(...items: readonly Json[]) {
  const files = {
    nodes: { kind: "List", items: nodes("a1 b1") },
    pods: { kind: "List", items },
    queues: object("v1", "ConfigMap", "yunikorn-configs", { binaryData }),
  };
  return ganger(
    "explain",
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
    "kubectl get pods,podgroups.scheduling.k8s.io --all-namespaces",
  );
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
