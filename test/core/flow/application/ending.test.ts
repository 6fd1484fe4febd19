import { describe, expect, test } from "vitest";
import { aConfig } from "../../../../src/testing/index.js";
import { removal, World } from "../queue/world.js";
import { announced, asks, ended, failed, job, reported, Script } from "./script.js";

describe("the state of a gang in modern", () => {
  const partial = [job(announced(12, "Soft")), asks("P1 P2")];
  const idle = [job(announced(8)), asks("P1 P2 p1"), "confirm", ended("p1")];
  const task = asks("t1", 4, { taskGroupName: "" });
  test.each([
    [
      "G-40 one replacement and a loss",
      [...partial, asks("p1"), "confirm", ended("P2")],
      "Accepted",
    ],
    ["A-04 a member is placed while it resumes", [...partial, 900, task, "confirm"], "Running"],
    ["G-60 all is released while it resumes", [...partial, 900, ended("")], "Completing"],
    ["G-65 all is released while it is idle", [...idle, ended("")], "Completed"],
  ])("%s", (_, steps, state) => {
    const { partition } = new Script(3, { profile: "modern" }).send(...steps);
    expect((partition.applications.get("job") ?? partition.finished.get("job-0")).state).toBe(
      state,
    );
  });
});

test("G-63 the end of a held place does not complete an idle application early", () => {
  const script = new Script(2).send(job(announced(8)), asks("P1 P2 p1"), "confirm", failed("P2"));
  script.send(ended("p1"), ended("P2", { replacementExpected: false }));
  expect(script.app("job").state).toBe("Completing");
});

test("G-66 applications with one id that end in the same second each have a record", () => {
  const script = new Script(0, { profile: "classic" });
  expect(script.send(job(), removal("job"), job(), removal("job")).partition.finished.size).toBe(2);
});

test("G-96 the timers of all partitions fire in order", () => {
  const [first] = aConfig("root.a").partitions;
  const world = new World({ partitions: [first, { ...first, name: "second" }] });
  for (const [i, partitionName] of ["default", "second"].entries())
    world.at(0, job({ partitionName, startDeadlineMilliSeconds: 1000 * (i + 1) }));
  expect(world.response.wakeAt).toBe(1000);
});

test.each([
  ["fifo", undefined],
  ["due", 60_000],
])("B-32 with the sort policy %s, a job with a limit is predicted to run %s ms", (policy, ms) => {
  const script = new Script(1, { a: { applicationSortPolicy: policy } });
  const limited = job({ runTimeLimitMs: 3_600_000 });
  script.send(limited, asks("p1"), 60, removal("job"), limited);
  expect(script.app("job").submission.predictedRunTimeMs).toBe(ms);
});

describe("B-31 the history of run times", () => {
  const gang = [job(announced(8)), asks("P1 P2 p1"), "confirm", 60];
  test.each([
    [
      "has a member that was stopping",
      [...gang, reported("p1", "n1", { stopsAt: 90_000 }), ended("p1")],
      1,
    ],
    ["has no placeholder", [...gang, ended("P2")], 0],
    ["has no victim", [job(), asks("p1 p2"), asks("x1 x2"), 30, removal("job")], 0],
  ])("%s", (_, steps, count) => {
    const { partition } = new Script(2, { b: { guaranteed: { gpu: 8 } } }).send(...steps);
    expect(partition.runTimes?.get("u")?.runs.length ?? 0).toBe(count);
  });
});
