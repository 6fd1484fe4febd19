import { describe, expect, test } from "vitest";
import { announced, asks, declared, ended, failed, job, lost, reported, Script } from "./script.js";

const led = (gpu, minimums = { d: 1, w: 0 }, more = {}) =>
  declared(minimums, { minResources: { gpu }, disruption: "member", ...more });

// Asks of 5 GPUs fit on no node.
describe("B-05 the members within minResources", () => {
  const started = [job(led(12)), asks("d1"), 1];
  const z = job(led(8, { z: 1, w: 0 }));
  test.each([
    ["include no further driver", [...started, asks("d2", 5)], "d1"],
    [
      "begin with those that run",
      [job(led(9, { z: 1, w: 0 })), asks("z1"), 1, asks("w1"), asks("z2", 5)],
      "z1 w1",
    ],
    ["use some of the total", [...started, asks("w1", 0, { resourceAsk: { vcore: 1 } })], "d1"],
    ["begin with declared ones", [z, asks("z1"), 1, asks("w1 w2")], "z1 w1"],
    [
      "leave out a large ask",
      [job(led(10)), asks("d1"), 1, asks("w1", 10), asks("w2", 5)],
      "d1 w1",
    ],
    [
      "are charged for running surplus",
      [job(led(10)), asks("d1"), 1, asks("w1 w2"), asks("w3", 2)],
      "d1 w1",
    ],
    [
      "stay while a lost driver is repaired",
      [...started, asks("w1", 3), asks("w2", 5), lost("n1")],
      "d1 w2",
    ],
    ["end with the last that runs", [...started, asks("w1", 5), failed("d1")], "d1"],
    [
      "follow a restarted leader",
      [z, asks("z1"), 1, ended("z1"), asks("z2"), 2, asks("w1")],
      "z1 w1",
    ],
    [
      "follow a leader, not its placeholder",
      [z, asks("Z1"), 1, asks("z1"), "confirm", 2, asks("w1")],
      "z1 w1",
    ],
    [
      "do not join a tree",
      [job(led(8, { d: 1, w: 0 }, { minGroups: 2 })), asks("d1"), 1, asks("w1")],
      "d1",
    ],
  ])("%s", (_, steps, expected) => {
    expect(minimumsOf(new Script(3).send(...steps))).toBe(expected);
  });

  test("stay missing after a preemption, until the driver ends", () => {
    const script = new Script(3, { b: { guaranteed: { gpu: 4 } } });
    script.send(job(led(12)), asks("d1"), 1, asks("w1 w2"), asks("x1"), 40, "confirm");
    expect(minimumsOf(script)).toBe("d1 w2");
    expect(minimumsOf(script.send(ended("d1")))).toBe("d1");
  });
});

function minimumsOf(script) {
  const { gang, submission } = script.app("job");
  const groups = (gang?.minimums ?? submission.gang.taskGroups).filter((one) => one.minMember > 0);
  return groups.map(({ name, minMember }) => name + minMember).join(" ");
}

describe("B-05 the capacity that is held for later members", () => {
  const leader = [job(led(8)), asks("d1"), asks("x1 x2")];
  const cancelled = [asks("P1 P2", 3), asks("x1 x2"), asks("p1")];
  const pair = job(announced(6), declared({ p: 2 }));
  const broken = [
    job(declared({ p: 3 })),
    asks("P1 P2 P3", 2),
    asks("x1"),
    failed("P2"),
    lost("n2"),
  ];
  test.each([
    ["is freed when the leader ends", [...leader, ended("d1")], "x1 x2"],

    ["stays for a leader that is replaced", [...leader, failed("d1")], ""],
    ["stays if all placeholders were too small", [job(announced(6)), ...cancelled], "p1"],
    ["is freed if the large ask is withdrawn", [pair, ...cancelled, ended("p1")], "x1 x2"],
    ["is freed with a gang that stayed degraded", [...broken, asks("t1", 5), 300], "x1"],
  ])("%s", (_, steps, running) => {
    expect(new Script(2).send(...steps, "confirm").running).toBe(running);
  });
});

test("B-05 a member that asks after the placeholder timeout is surplus", () => {
  const script = new Script(2).send(job(announced(8)), asks("P1 P2"), 600, asks("p1"), "confirm");
  expect(script.send(asks("x1"), 900, "confirm", asks("p2"), 2000).running).toBe("p1 x1");
});

describe("B-06, B-53 the grace period", () => {
  const tree = job(declared({ p: 2, q: 1 }, { minGroups: 1 }));
  const whole = [tree, reported("p1", "n1"), reported("p2", "n2"), reported("q1", "n3")];
  const grown = declared({ p: 1, q: 2 }, { minGroups: 2, growsTogether: true });
  const growing = [
    job(declared({ p: 1 })),
    asks("p1 p2"),
    { kind: "updateGang", applicationID: "job", ...grown },
  ];
  const pair = [job(declared({ p: 2 })), asks("p1 p2")];
  test.each([
    ["does not start by recovery", [tree, reported("p1", "n1"), reported("q1", "n3")], "p1 q1"],
    ["outlasts a withdrawn replacement", [...whole, lost("n2"), asks("p3"), ended("p3")], "q1"],
    ["starts again after a repair", [...whole, failed("p2"), asks("p3"), lost("n2")], "q1"],
    ["ends with the repair", [...whole, failed("p2"), 100, asks("p3")], "p1 p3 q1"],
    [
      "does not start if a growing tree loses surplus",
      [...growing, lost("n3"), asks("q1 q2"), ended("p2")],
      "p1",
    ],
    [
      "starts if a stopping member loses its node",
      [...pair, reported("p2", "n2", { stopsAt: 60_000 }), lost("n2")],
      "",
    ],
    [
      "ends with the application",
      [...pair, lost("n2"), { kind: "removeApplication", applicationID: "job" }],
      "",
    ],
  ])("%s", (_, steps, running) => {
    expect(new Script(3).send(...steps, 1000).running).toBe(running);
  });

  test("of a second gang is extended by five minutes at most", () => {
    const script = new Script(4).send(...pair, job(declared({ y: 2 }), { applicationID: "y" }));
    script.send(asks("y1 y2", 4, { terminationGracePeriodMs: 900_000 }));
    script.send(lost("n2"), lost("n4"), 10, asks("p3 y3"), 599);
    expect([script.running, script.response.wakeAt]).toEqual(["p1", 600_000]);
  });
});

test("B-05 a victim whose node is lost still counts as preempted", () => {
  const script = new Script(3, { b: { guaranteed: { gpu: 4 } } });
  script.send(job(declared({ p: 3 }, { disruption: "member" })), asks("p1 p2 p3"), asks("x1"), 30);
  expect(script.running).toBe("p1 p2");
  expect(script.send([lost("n3"), ended("x1")]).app("job").gang.lostTo).toBe("preemption");
});
