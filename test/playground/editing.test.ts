import { expect, test } from "vitest";
import { listCompletions } from "../../src/playground/editor/completions.js";
import { decodeLink, encodeLink } from "../../src/playground/link.js";
import { applyRemedy } from "../../src/playground/worker/apply-remedy.js";
import { explain } from "../../src/query/explain.js";
import { simulate, stateAt } from "../../src/sim/run/simulate.js";
import { scenarioJsonSchema } from "../../src/sim/scenario/json-schema.js";
import { readScenario } from "../../src/sim/scenario/read-scenario.js";

const schema = scenarioJsonSchema();
const inQueue = "queues:\n  partitions:\n  - queues:\n    - name: root\n      queues:\n      - ";

test.each([
  ["nodes:\n  - name: a\n", "applications"],
  ["nodes:\n  - name: a\n\n# note: {\n    ", "capacity"],
  ["applications:\n  - { size: { gpu: 1 }, user: 'a: {', ", "runTime"],
  ["settings: { profile: ", "batch"],
  ["defaults:\n  gang: ", "false"],
  [`${inQueue}resources: { `, "guaranteed"],
  [`${inQueue}properties:\n          `, "preemption.delay"],
])("after %j, completion offers %s", (before, label) => {
  expect(listCompletions(schema, before).map((each) => each.label)).toContain(label);
});

test.each(["# ", "unknown:\n  ", "constructor: { "])("after %j it offers nothing", (before) => {
  expect(listCompletions(schema, before)).toEqual([]);
});

test.each([
  "resources: { max: { vcore: 2 } }",
  "resources: { max: { memory: 2Gi } }",
  "maxapplications: 1",
  "limits: [{ users: [ada], maxresources: { vcore: 2 } }]",
  "limits: [{ users: ['*'], maxapplications: 1 }]",
  "limits: [{ groups: [staff], maxresources: { memory: 2Gi } }]",
])("each remedy against %s starts the job and keeps comments", (bound) => {
  const text = `# mine
settings: { profile: batch }
nodes: [{ name: n, capacity: { vcore: 8, memory: 8Gi } }]
users: { ada: { groups: [staff] } }
defaults: { queue: root.lab, user: ada, runTime: 2h, size: { vcore: 1250m, memory: 1300Mi } }
applications: [{ name: a, members: 1 }, { name: b, members: 1, at: 1h1m1s }]
queues: { partitions: [{ name: default, queues: [{ name: Lab, submitacl: "*", ${bound} }] }] }
`;
  const [read, now] = [readScenario(text), 3_661_000];
  const remedies = explain(stateAt(read, {}, now), { applicationID: "b" })?.remedies ?? [];
  expect(remedies).toHaveLength(2);
  for (const { changes } of remedies) {
    const edited = applyRemedy({ input: { text }, jobs: simulate(read).jobs }, changes, now);
    expect(edited?.text).toContain("# mine");
    expect(simulate(readScenario(edited?.text ?? "")).jobs[1]?.startedAt).toBe(now);
  }
});

test.each([
  "[{ name: a, count: 2 }]",
  "[{ name: a-1 }, { name: b, after: a-1 }]",
  "[{ name: a-1, size: &s { gpu: 1 } }, { name: b, size: *s }]",
])("a-1 cannot be removed from %s", (list) => {
  const run = { input: { text: `applications: ${list}` }, jobs: [] };
  expect(applyRemedy(run, [{ kind: "end-application", applicationID: "a-1" }], 0)).toBeUndefined();
});

test("a link holds any scenario, but no pasted log", () => {
  const link = { preset: undefined, text: "applications: # 100% &=+ é\n", job: "a&b", at: 0 };
  expect(decodeLink(encodeLink(link) ?? "")).toEqual(link);
  expect(encodeLink({ ...link, text: "submit,run,gpu\n0,60,8\n" })).toBeUndefined();
  expect(decodeLink("#preset=%E0%&at=soon")).toEqual(decodeLink("#preset=deadlock"));
});
