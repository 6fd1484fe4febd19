import { describe, expect, test } from "vitest";
import { changeProfile } from "../../../../src/core/change-profile.js";
import { removal } from "../queue/world.js";
import { announced, asks, declared, ended, failed, job, Script } from "./script.js";

describe.each([
  ["a gang", {}],
  ["a tree", { minGroups: 1 }],
])("%s that waits", (_, spec) => {
  const pair = job(declared({ p: 2 }, spec));
  const blocked = () => new Script(2).send(asks("x1", 1), pair);

  test.each(["p", "P"])("B-20 reserves in time, although %s3 asks later", (p) => {
    const script = blocked().send(asks(`${p}1 ${p}2`), 300, asks(`${p}3`), 700, asks(`${p}4`));
    expect(script.reservation.madeAt).toBe(600_000);
  });

  test("B-21 reserves for its present members, and only while it is complete", () => {
    const script = new Script(2).send(asks("x1", 2), pair, asks("p1 p2"), 700);
    script.send([asks("p3 p4", 3), ended("p1 p2")]);
    expect(script.reservation).toMatchObject({
      madeAt: 600_000,
      amounts: [{ gpu: 3 }, { gpu: 3 }],
    });
    expect(script.send(asks("x2"), ended("p4")).running).toBe("x1 x2");
  });

  test("B-20 keeps the reservation of a surplus member when another asks", () => {
    const script = new Script(3).send(asks("x1", 1), pair, asks("p1 p2 p3"), 600, 700);
    expect(script.send(asks("p4")).reservation).toMatchObject({
      allocationKey: "p3",
      madeAt: 600_000,
    });
  });

  const owner = () => new Script(2, { a: { guaranteed: { gpu: 12 } } }).send(asks("x1 x2"), pair);

  test("B-12 preempts as soon as it is complete, and keeps the freed nodes", () => {
    const script = owner().send(asks("p1"), 200, asks("p2 p3", 3));
    expect(script.running).toBe("");
    expect(script.send(asks("x3 x4"), "confirm").running).toBe("p1 p2");
  });

  test("B-12 gives up the freed nodes if a member is withdrawn", () => {
    const script = owner().send(asks("p1 p2"), 30, asks("x3 x4"), ended("p2"), "confirm");
    expect(script.running).toBe("x3 x4");
  });

  test("B-12 keeps the node that a surplus member has freed", () => {
    const script = new Script(3, { a: { guaranteed: { gpu: 12 } } });
    script.send(asks("x1"), pair, asks("p1 p2 p3"), 30, asks("x2"), asks("p4"), "confirm");
    expect(script.running).toBe("p1 p2 p3");
  });
});

test.each(["recovered", "requeued"])("B-20 ganger/%s counts only for the first start", (tag) => {
  const script = new Script(2).send(
    job(declared({ p: 2 }), { tags: { [`ganger/${tag}`]: "true" } }),
  );
  script.send(asks("p1 p2"), 700, asks("x1", 1), ended("p1 p2"), asks("p3 p4"), 1400);
  expect(script.reservation.madeAt).toBe(1_300_000);
});

test("B-20 a gang waits anew when a surplus member with a reservation becomes its minimum", () => {
  const script = new Script(2).send(asks("x1 x2", 3), job(declared({ p: 1 })));
  expect(script.send(asks("p1", 1), asks("p2"), 600).reservation.allocationKey).toBe("p2");
  expect(script.send(ended("p1")).reservation).toBeUndefined();
});

test("B-52 the reservation of a group that loses an ask passes to the next group", () => {
  const tree = job(declared({ p: 1, q: 2, r: 2 }, { minGroups: 1 }));
  const script = new Script(3).send(asks("x1"), tree, asks("p1"), asks("q1 q2 r1 r2"), 600);
  expect(script.reservation.choice.group).toBe("q");
  expect(script.send(ended("q2")).reservation.choice.group).toBe("r");
});

test("B-52 an optional group gives up the freed nodes if a member is withdrawn", () => {
  const script = new Script(3, { a: { guaranteed: { gpu: 12 } } }).send(asks("x1 x2"));
  script.send(job(declared({ p: 1, q: 2 }, { minGroups: 1 })), asks("p1 q1 q2"), 30);
  expect(script.running).toBe("p1");
  expect(script.send(asks("x3 x4"), ended("q2"), "confirm").running).toBe("p1 x3 x4");
});

test("B-20 a placeholder ask does not prolong the wait for a restart", () => {
  const script = new Script(2).send(job(announced(8)), asks("P1 P2 p1 p2"), "confirm");
  script.send(asks("x1"), ended("p1 p2"), asks("p3 p4"), 300, asks("P3"), 1000);
  expect(script.reservation.madeAt).toBe(600_000);
});

test("B-12 a gang at the start gate gives up the freed nodes if it becomes incomplete", () => {
  const script = new Script(2, { a: { guaranteed: { gpu: 8 } } }).send(asks("x1 x2"));
  script.send(job(announced(8)), asks("P1 P2"), 30, asks("x3 x4"), asks("P2", 1), "confirm");
  expect(script.running).toBe("x3 x4");
});

test("C-63 a member keeps its required node when it can only start with its gang", () => {
  const tags = { "yunikorn.apache.org/requiredNode": "n1" };
  const script = new Script(2, { profile: "modern" }).send(asks("x1"), job(declared({ p: 1 })));
  script.send(asks("p1 x2"), asks("p2", 4, { tags }), 1, asks("x3"));
  expect(script.send(ended("p1")).app("job").asks.get("p2").claim).toMatchObject({ nodeID: "n1" });
});

test("a waiting gang starts one by one once the start gate is turned off", () => {
  const script = new Script(2, { profile: "modern", choices: { startGate: "fit" } });
  script.send(asks("x1"), job(announced(8)), asks("P1 P2"), 100);
  script.state = changeProfile(script.state, { choices: { startGate: "off" } });
  expect(script.send([]).running).toBe("P1 x1");
});

describe("L-13 a gang starts without the announced asks that never came", () => {
  test.each([
    ["a withdrawal", [job(announced(12)), asks("P1 P2"), 20, ended("P2")]],
    [
      "a reused id",
      [job(announced(8)), asks("Q1 Q2"), [removal("job"), job(announced(8)), asks("P1")]],
    ],
  ])("after %s", (_, steps) => {
    expect(new Script(3).send(...steps, 900).running).toContain("P1");
  });
});

test("L-13 so does a gang that has lost its placeholders and is at the start gate again", () => {
  const script = new Script(3).send(job(announced(12)), asks("P1 P2"), 900, ended("P1 P2"));
  expect(script.send(asks("P3 d1"), 1800).app("job").state).not.toBe("Failing");
});

describe("L-13 the wait for lost placeholders", () => {
  const three = [job(announced(12)), asks("P1 P2 P3")];
  const tree = job(announced(12), declared({ p: 3 }, { minGroups: 1 }));
  const two = job(announced(12));
  test.each([
    [
      "is not prolonged by an ask",
      [...three, ended("P1 P2 P3"), asks("p1"), 600, asks("p2")],
      "Failed",
    ],
    [
      "does not apply to a tree",
      [tree, asks("P1 P2 P3"), ended("P1 P2 P3"), asks("d1")],
      "Running",
    ],
    [
      "begins when no place is held",
      [...three, failed("P1"), ended("P2 P3"), asks("p1")],
      "Running",
    ],
    [
      "needs a lost one",
      [job(announced(8)), asks("D1 P1 d1 p1"), "confirm", ended("d1 p1"), asks("d2")],
      "Running",
    ],
    [
      "ignores other groups",
      [two, asks("P1 P2 Q1"), asks("p1 p2"), ended("P2"), "confirm", ended("Q1 p1 p2"), asks("q1")],
      "Running",
    ],
  ])("%s", (_, steps, state) => {
    const { partition } = new Script(3).send(...steps, 1000);
    expect(partition.applications.get("job")?.state ?? "Failed").toBe(state);
  });
});
