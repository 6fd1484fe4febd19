import { expect, test } from "vitest";
import { readItems } from "../../../src/kubernetes/offline/read-objects.js";
import { kai } from "../support/group-trees.js";
import { labelled } from "../support/objects.js";
import * as make from "../support/operator-pods.js";

const { bound, clusterOf, group, inGroup, inPhase, job, jobSetPod } = make;

/** A Job of a JobSet whose pods have all succeeded. */
function finishedJob(name: string, succeeded: number, ...parts: object[]) {
  const { metadata, spec } = jobSetPod(name, name, ...parts);
  const template = {
    metadata: { labels: metadata.labels, annotations: metadata.annotations },
    spec,
  };
  const conditions = [{ type: "Complete", status: "True" }];
  const status = { succeeded, conditions };
  return job(name, succeeded, { spec: { completions: succeeded, template }, status });
}

const tree = kai.declare({ children: [{ name: "a", size: 3 }] });

test.each([
  ["a gang", false, [group("g", 3)], [inGroup("g")]],
  ["a gang", true, [group("g", 3)], [inGroup("g")]],
  ["a subgroup", false, tree, kai.member("a")],
  ["a subgroup", true, tree, kai.member("a")],
])("a Job without pods lowers the minimum of %s (new leader: %s)", (_, restarts, groups, parts) => {
  const done = ["x", "y"].map((name) => jobSetPod(name, "first", ...parts));
  const cluster = clusterOf("a1 a2 a3", [...groups, ...done, jobSetPod("z", "last", ...parts)]);
  for (const key of ["Pod/x", "Pod/y"]) cluster.patch(key, inPhase("Succeeded"));
  cluster.add(finishedJob("first", 2, ...parts)).delete("Pod/x", "Pod/y");
  if (restarts) cluster.restart();
  expect(cluster.wait(30 * 60_000).evicted).toEqual([]);
  cluster.patch("Pod/z", inPhase("Failed")).wait(10_000);
  expect(bound(cluster.add(jobSetPod("retry", "last", ...parts)).wait(3000), "retry")).toBe(1);
});

const attempt = (number: string) => labelled({ "jobset.sigs.k8s.io/restart-attempt": number });

test.each([
  ["is in the gang", 1, 2, [inGroup("g"), attempt("1")]],
  ["has 2,000,000,000 successes", 1, 2e9, [inGroup("g"), attempt("1")]],
  ["has too few successes", 0, 1, [inGroup("g"), attempt("1")]],
  ["is outside the gang", 0, 2, [attempt("1")]],
  ["is of an earlier attempt", 0, 2, [inGroup("g"), attempt("0")]],
])("beside a finished Job that %s, %i pod of a gang of 3 starts", (_, count, successes, parts) => {
  const last = jobSetPod("z", "last", inGroup("g"), attempt("1"));
  const first = finishedJob("first", successes, ...parts);
  expect(bound(clusterOf("a1", [group("g", 3), first, last]), "z")).toBe(count);
});

test("a finished Job in a file is refused if its template is malformed", () => {
  const first = finishedJob("first", 1);
  first.spec.template.spec = { containers: 5 };
  expect(readItems([first]).message).toContain("spec.template.spec.containers must be a list");
});
