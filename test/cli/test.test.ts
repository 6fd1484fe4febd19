import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";

const folder = new Folder();
const example = join(import.meta.dirname, "../../docs/examples/cluster");

/** A file of expectations about the cluster of the example. */
const expectations = (tests: string) =>
  folder.file(
    "expectations.yaml",
    `queues: ${example}/queues.yaml\nnodes: ${example}/nodes.yaml\ntests:\n${tests}`,
  );

const train = `${example}/train.yaml`;
const never =
  '"lab/Job/train" waits in queue root.research.speech: it cannot start in the cluster as it is now: ' +
  'the limit of user "eve" in queue root.research allows at most 8 ' +
  "nvidia.com/gpu, and its gang needs 16.";

test("a failed expectation shows the actual outcome", () => {
  const file = expectations(`
  - { name: good, submit: ${train}, expect: waits, because: never }
  - { name: bad, submit: ${train}, expect: starts }
  - { name: other, submit: ${train}, expect: waits, because: no-node }
`);
  expect(ganger("test", file)).toEqual({
    code: 1,
    stdout: `ok      good
FAILED  bad
        expected: starts
        found: ${never}
FAILED  other
        expected: waits because of no-node
        found: ${never}
1 passed, 2 failed
`,
    stderr: "",
  });
});

test("earlier manifests consume resources", () => {
  const job = folder.file(
    "whole.yaml",
    `kind: Job
metadata: { generateName: whole- }
spec:
  template:
    metadata: { labels: { queue: root.web } }
    spec: { containers: [{ name: c, resources: { requests: { cpu: 16 } } }] }
`,
  );
  const later = folder.file("later.yaml", readFileSync(job, "utf8").replace("whole-", "later-"));
  const file = expectations(`
  - { submit: ${later}, expect: starts }
  - { submit: ${later}, after: [${job}], expect: waits, because: account-full }
`);
  expect(ganger("test", file)).toMatchObject({ code: 0, stderr: "" });
});

test("a job within its guarantee starts by preemption", () => {
  const resources = { guaranteed: { vcore: 32 } };
  const leaves = [{ name: "prod", resources }, { name: "batch" }];
  const root = { name: "root", submitacl: "*", queues: leaves };
  const queues = folder.file("q.yaml", JSON.stringify({ partitions: [{ queues: [root] }] }));
  const job = (queue: string, replicas: number) =>
    folder.file(
      `${queue}.yaml`,
      `kind: Deployment
metadata: { name: ${queue} }
spec:
  replicas: ${replicas}
  template:
    metadata: { labels: { queue: root.${queue} } }
    spec: { containers: [{ name: c, resources: { requests: { cpu: 16 } } }] }
`,
    );
  const [batch, prod] = [job("batch", 6), job("prod", 2)];
  const file = expectations(`
  - { queues: ${queues}, submit: ${prod}, after: [${batch}], expect: starts }
  - { queues: ${queues}, submit: ${batch}, after: [${prod}], expect: waits }
`);
  expect(ganger("test", file)).toMatchObject({ code: 0, stderr: "" });
});

test("--junit and --json write the results", () => {
  const file = expectations(`
  - { name: "<a> & b", submit: ${train}, expect: accepted }
  - { name: bad, submit: ${train}, expect: refused }
`);
  const junit = join(folder.path, "junit.xml");
  const { code, stdout } = ganger("test", file, "--json", "--junit", junit);
  expect(code).toBe(1);
  const escaped = never.replaceAll('"', "&quot;");
  expect(JSON.parse(stdout).tests).toMatchObject([
    { name: "<a> & b", expected: "accepted", found: never, passed: true },
    { name: "bad", expected: "refused", found: never, passed: false },
  ]);
  const failure = `<failure message="expected: refused">${escaped}</failure>`;
  expect(readFileSync(junit, "utf8")).toBe(`<?xml version="1.0" encoding="UTF-8"?>
<testsuites tests="2" failures="1">
  <testsuite name="${file}" tests="2" failures="1">
    <testcase name="&lt;a&gt; &amp; b" classname="${file}"/>
    <testcase name="bad" classname="${file}">${failure}</testcase>
  </testsuite>
</testsuites>
`);
});

test.each([
  [
    "  - { submit: a.yaml, expect: runs }",
    "line 4: tests.0.expect: must be accepted or refused or",
  ],
  ["  - { submit: a.yaml, expekt: starts }", "line 4: tests.0.expekt: unknown key"],
  ["  - { submit: a.yaml, expect: starts }", "a.yaml: there is no such file"],
])("%j is refused in one line that says where", (tests, message) => {
  const { code, stdout, stderr } = ganger("test", expectations(tests));
  expect({ code, stdout }).toEqual({ code: 2, stdout: "" });
  expect(stderr).toContain(message);
});

test("an unwritable file is an error", () => {
  const file = expectations(`  - { submit: ${train}, expect: waits }`);
  const { code, stderr } = ganger("test", file, "--junit", join(folder.path, "none/x.xml"));
  expect([code, stderr]).toEqual([2, expect.stringContaining("there is no such folder")]);
});

test("a refused job of `after` gives a warning, because the cluster is emptier than intended", () => {
  const small = `${example}/small.yaml`;
  const text = readFileSync(small, "utf8").replace("name: small", "name: filler");
  const filler = folder.file("filler.yaml", text.replace("speech", "renamed"));
  const run = (after: string) =>
    ganger(
      "test",
      expectations(`  - { name: busy, after: [${after}], submit: ${small}, expect: starts }`),
    );
  expect(run(filler).stderr).toMatch(/warning: "busy" ran without .*filler" is rejected/);
  expect(run(train).stderr).toMatch(/ran without .*cannot start in the cluster/);
  expect(run(folder.file("other.yaml", text)).stderr).toBe("");
});
