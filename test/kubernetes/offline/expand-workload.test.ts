import { expect, test } from "vitest";
import { expandWorkload } from "../../../src/kubernetes/offline/expand-workload.js";
import { readObjects } from "../../../src/kubernetes/offline/read-objects.js";

const defaults = {
  schedulerName: "ganger",
  createdAt: "2026-12-17T09:00:00Z",
  priorities: new Map([["urgent", 100]]),
};

function podsOf(text: string) {
  const read = readObjects(text);
  const [object] = read.ok ? read.objects : [];
  if (object === undefined) throw new Error("no object");
  const pods = expandWorkload(object, defaults);
  if (!pods.ok) throw new Error(pods.message);
  return pods.pods;
}

const template = "template: { spec: { containers: [{ name: c }] } }";

const job = "kind: Job\nmetadata: { name: j }\nspec:";

test.each([
  ["kind: Pod\nmetadata: { name: p }\nspec: { containers: [] }", ["p"]],
  [`${job} { ${template} }`, ["j-0"]],
  [
    `kind: Job\nmetadata: { generateName: j- }\nspec: { parallelism: 2, ${template} }`,
    ["j-0", "j-1"],
  ],
  [`${job} { parallelism: 9, completions: 1, ${template} }`, ["j-0"]],
  [`kind: Deployment\nmetadata: { name: d }\nspec: { replicas: 2, ${template} }`, ["d-0", "d-1"]],
  [
    `kind: PyTorchJob\nmetadata: { name: t }\nspec:
  pytorchReplicaSpecs:
    Master: { replicas: 1, ${template} }
    Worker: { replicas: 2, ${template} }`,
    ["t-0", "t-1", "t-2"],
  ],
  [
    `kind: JobSet\nmetadata: { name: s }\nspec:
  replicatedJobs:
    - { name: a, replicas: 2, template: { spec: { parallelism: 2, ${template} } } }`,
    ["s-0", "s-1", "s-2", "s-3"],
  ],
])("%j makes %j", (text, names) => {
  expect(podsOf(text).map(({ metadata }) => metadata?.name)).toEqual(names);
});

test("what the API server would add is added: requests for limits, and the priority", () => {
  const [pod] = podsOf(`
kind: Pod
metadata: { name: p, creationTimestamp: null }
spec:
  priorityClassName: urgent
  containers:
    - name: c
      resources: { limits: { cpu: 2, memory: 1Gi }, requests: { cpu: 1 } }
`);
  expect(pod).toMatchObject({
    metadata: { namespace: "default", creationTimestamp: defaults.createdAt },
    spec: {
      schedulerName: "ganger",
      priority: 100,
      containers: [{ resources: { requests: { cpu: 1, memory: "1Gi" } } }],
    },
  });
});

test("a workload with too many pods is rejected", () => {
  const inner = `{ replicas: 1e9, ${template} }`;
  const text = `kind: X\nmetadata: { name: x }\nspec: { a: { replicas: 1e9, b: ${inner} } }`;
  expect(() => podsOf(text)).toThrow("X x makes more than 10000 pods");
});

test("YAML merge keys are resolved, however many there are", () => {
  const copies = Array.from({ length: 40 }, (_, i) => `W${i}: { <<: *first, replicas: 2 }`);
  const text = `kind: TFJob\nspec: { tfReplicaSpecs: { PS: &first { ${template} }, ${copies} } }`;
  expect(podsOf(text)).toHaveLength(81);
});

test("aliases cannot expand without bound", () => {
  const levels = Array.from({ length: 40 }, (_, i) => `a${i + 1}: &a${i + 1} [*a${i}, *a${i}]`);
  const text = [`a0: &a0 ${"x".repeat(100)}`, ...levels].join("\n");
  expect(readObjects(text)).toEqual({
    ok: false,
    message: "its aliases expand to too many values",
  });
});
