import { expect, test } from "vitest";
import { parse } from "yaml";
import { listCompletions } from "../../src/playground/editor/completions.js";
import { decodeLink, encodeLink } from "../../src/playground/link.js";
import { applyRemedy } from "../../src/playground/worker/apply-remedy.js";
import { patchYaml } from "../../src/playground/worker/patch-yaml.js";
import { explain } from "../../src/query/explain.js";
import { simulate, stateAt } from "../../src/sim/run/simulate.js";
import type { Stay } from "../../src/sim/run/stay.js";
import { scenarioJsonSchema } from "../../src/sim/scenario/json-schema.js";
import { readScenario } from "../../src/sim/scenario/read-scenario.js";

function runOf(text: string) {
  const stays: Stay[] = [];
  simulate(readScenario(text), {}, { onStay: (stay) => stays.push(stay) });
  return { input: { text }, stays };
}

const schema = scenarioJsonSchema();
const inQueue = "queues:\n  partitions:\n  - queues:\n    - name: root\n      queues:\n      - ";

test.each([
  ["nodes:\n  - name: a\n", "applications"],
  ["nodes:\n  - name: a\n\n# note: {\n    ", "capacity"],
  ["applications:\n  - { size: { gpu: 1 }, user: 'a: {', ", "runTime"],
  ["applications:\n  - groups:\n      - { members: 8, ", "minMember"],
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
    const edited = applyRemedy(runOf(text), changes, now);
    expect(edited?.text).toContain("# mine");
    expect(simulate(readScenario(edited?.text ?? "")).jobs[1]?.startedAt).toBe(now);
  }
});

/** The text after "a-1" is stopped at a time; undefined if there is no such edit. */
function stopped(applications: string, now: number, more = ""): string | undefined {
  const text = `nodes: [{ name: n, count: 2, capacity: { gpu: 1 } }]
defaults: { size: { gpu: 1 }, runTime: 2h }
applications: [${applications}]
${more}`;
  return applyRemedy(runOf(text), [{ kind: "end-application", applicationID: "a-1" }], now)?.text;
}

test.each([
  "{ name: a, count: 2, members: 1 }",
  "{ name: a-1, members: 1 }, { name: b, members: 1, after: a-1 }",
  "{ name: a-1, members: &s 1 }, { name: b, members: *s }",
])("a-1 cannot be removed from %s", (list) => {
  expect(stopped(list, 0)).toBeUndefined();
});

test("the remedy for an elastic gang adds only the nodes that its minimum needs", () => {
  const text = `
nodes: [{ name: n, capacity: { gpu: 8 } }]
defaults: { runTime: 2h, size: { gpu: 1 } }
applications: [{ name: a, members: 8 }, { name: b, members: 32, minMember: 4, at: 1h }]
`;
  const now = 3_600_000;
  const { remedies } = explain(stateAt(readScenario(text), {}, now), { applicationID: "b" });
  const { changes } = remedies.find(({ changes }) => changes[0].kind === "add-nodes");
  expect(changes).toMatchObject([{ count: 4, shape: { gpu: 1 } }]);
  const edited = applyRemedy(runOf(text), changes, now);
  expect(simulate(readScenario(edited.text)).jobs[1].startedAt).toBe(now);
});

test("a job that has not run is removed", () => {
  expect(stopped("{ name: a-1, members: 1 }, { name: b, members: 1 }", 0)).not.toContain("a-1");
});

test.each([
  ["{ name: a-1, members: 1, at: 250ms }", "runTime: 59m59s750ms"],
  ["&job { name: b, members: 1 }, { <<: *job, name: a-1 }", "name: a-1, runTime: 1h }"],
  [
    "{ name: a-1, groups: [{ name: x, members: 1, runTime: 5m }, { name: y, members: 1 }] }",
    "runTime: 5m }, { name: y, members: 1, runTime: 1h }",
  ],
])("stopping a-1 in %s writes %s", (list, edit) => {
  expect(stopped(list, 3_600_000)).toContain(edit);
});

const fault = "faults: [{ node: n, at: 20m, for: 1m }]";

test.each([
  ["that another merges", "&job { name: a-1, members: 1 }, { <<: *job, name: b }", ""],
  [
    "with members yet to run",
    "{ name: b, members: 1 }, { name: a-1, members: 2, gang: false }",
    "",
  ],
  [
    "with a checkpoint",
    "{ name: a-1, members: 2 }",
    `${fault}\nsettings: { checkpointInterval: 15m }`,
  ],
  ["between attempts", "{ name: a-1, members: 2 }", `${fault}\nsettings: { backOff: 2h }`],
])("a job %s cannot be stopped by its run time", (_, list, more) => {
  expect(stopped(list, 3_600_000, more)).toBeUndefined();
});

test("a link holds any scenario, but no pasted log", () => {
  const link = { preset: undefined, text: "applications: # 100% &=+ é\n", job: "a&b", at: 0 };
  expect(decodeLink(encodeLink(link) ?? "")).toEqual(link);
  expect(encodeLink({ ...link, text: "submit,run,gpu\n0,60,8\n" })).toBeUndefined();
  expect(decodeLink("#preset=Deadlock&at=soon")).toEqual(decodeLink(""));
  expect(decodeLink("#preset=%E0%").error).toContain("names no preset");
});

test.each([
  "users: ['*']",
  "users: [bob, ann]",
  "users: [ann, bob, '*']",
  "groups: [anns, bobs]",
  "users: [ann], groups: [bobs]",
])("a limit for %s is raised for one of them", (subjects) => {
  const text = `nodes: [{ name: n, count: 4, capacity: { gpu: 8 } }]
users: { ann: { groups: [anns] }, bob: { groups: [bobs] } }
defaults: { size: { gpu: 8 }, runTime: 1h, queue: root.lab }
applications:
  - { name: bob, user: bob, members: 1, count: 2 }
  - { name: first, user: ann, members: 1 }
  - { name: second, user: ann, members: 1, at: 5m }
queues:
  partitions:
    - name: default
      queues: [{ name: lab, submitacl: "*", limits: [{ ${subjects}, maxresources: { gpu: 8 } }] }]`;
  const raiseIn = (scenario: string) =>
    explain(stateAt(readScenario(scenario), {}, 300_000), {
      applicationID: "second",
    }).remedies.find(({ changes }) => changes[0].kind === "raise-max");
  const edited = applyRemedy(runOf(text), raiseIn(text).changes, 300_000);
  const starts = simulate(readScenario(edited.text)).jobs.map(({ startedAt }) => startedAt);
  expect(starts.map((at) => Math.floor(at / 60_000))).toEqual([0, 60, 0, 5]);
  // With the shared limit raised, the other user's older job would take the last node.
  expect(raiseIn(text.replace("count: 4", "count: 3")).isEnough).toBe(true);
});

const typed = `nodes:
-   name: n      # one kind
    capacity: {gpu: 8}
defaults: {size: {gpu: 8}, runTime: 1h, queue: root.lab}
applications:
- {name: first, members: 1}            # fills the quota
- name: second                         # waits
  members: 1
  at: 5m
queues:
    partitions:
    - name: default
      queues:
      - name: lab
        submitacl: '*'
        resources:
            max: {gpu: 8}   # one node
`;

test.each([
  [
    { kind: "raise-max", at: { kind: "queue", path: "root.lab" }, resource: "gpu", to: 16 },
    "max: {gpu: 8}",
    "max: {gpu: 16}",
  ],
  [
    { kind: "add-nodes", count: 1, shape: { gpu: 8 } },
    "defaults:",
    "- { name: added, count: 1, capacity: { gpu: 8 } }\ndefaults:",
  ],
  [
    { kind: "set-property", paths: ["root.lab"], name: "preemption.delay", value: "1s" },
    "# one node",
    "# one node\n        properties: { preemption.delay: 1s }",
  ],
  [{ kind: "end-application", applicationID: "first" }, "members: 1}", "members: 1, runTime: 5m}"],
  [{ kind: "end-application", applicationID: "second" }, /- name: second.*5m\n/s, ""],
])("the remedy %j leaves all else as it was typed", (change, from, to) => {
  expect(applyRemedy(runOf(typed), [change], 300_000)?.text).toBe(typed.replace(from, to));
});

test.each([
  ["a: [x,  y,  z]", "a: [y,  z]"],
  ["a: [x,  y,  z]", "a: [x]"],
  ["a:\n- x # 1\n- y # 2\n# end\nb:  1", "a:\n- y # 2\n# end\nb:  1"],
  ["a:\n  - b:  1 # 1\n  - c:  1", "a:\n  - b:  2 # 1\n  - { b: 1 }\n  - c:  1"],
  ["a:\n   b:  1\n# on c\nc:  {}", "a:\n   b:  1\n   d: 2\n# on c\nc:  { e: 3 }"],
  ["a:  &x {b: 1}\nc:  *x", "a:  &x {b: 1}\nc:  { b: 2 }"],
  ["a:  1\r\nb:  2\r\n", "a:  3\r\nb:  2\r\n"],
])("%j is patched to %j", (text, patched) => {
  expect(patchYaml(text, parse(patched))).toBe(patched);
});
