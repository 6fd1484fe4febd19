// A team's gang holds all nodes, behind a job that ends in ten hours. Another team's job of 100 hours
// waits for the idle ones. The gang's team then submits a job that needs its last application slot.

import { describe, expect, test } from "vitest";
import { day, hour, minute, nodesOf, range } from "../support/cluster.js";
import { SharedCluster } from "../support/shared-cluster.js";

const oneSlot = { maxapplications: 1 };
const brief = { runs: 18 * minute, limit: 30 * minute };

describe.each([
  ["a queue's slot, behind work without a limit", oneSlot, undefined],
  ["a queue's slot, behind work with a limit", oneSlot, 10 * hour],
  ["a user's slot", { limits: [{ limit: "each user", users: ["*"], ...oneSlot }] }, undefined],
])("a holder that needs %s", (_, a, limit) => {
  /** The waits of the gang and of the team's own job, in hours. */
  function waitsWith(submit) {
    const nodes = [...nodesOf(3, 8), ...nodesOf(1, { cpu: 8 })];
    const cluster = new SharedCluster(nodes, { a, b: {}, c: {} });
    cluster.tasks("first", "b", 1, 8, { runs: 10 * hour, limit, user: "bob" });
    cluster.gang("gang", "a", [[3, 8]], { runs: hour });
    cluster.wait(hour);
    cluster.tasks("other", "c", 1, 8, { runs: 100 * hour, user: "cy" });
    cluster.wait(hour);
    submit(cluster);
    cluster.wait(6 * day);
    return ["gang", "own"].map((id) => cluster.waitOf(id) / hour);
  }

  describe.each([
    ["a task", (cluster) => cluster.tasks("own", "a", 1, 1, brief)],
    ["three tasks", (cluster) => cluster.tasks("own", "a", 3, 1, brief)],
    ["a gang", (cluster) => cluster.gang("own", "a", [[2, 1]], brief)],
    [
      "a gang with surplus",
      (cluster) => cluster.gang("own", "a", [[2, 1]], { ...brief, extra: 2 }),
    ],
    [
      "placeholders",
      (cluster) => cluster.gang("own", "a", [[2, 1]], { ...brief, placeholders: true }),
    ],
  ])("keeps its nodes while a short job of %s has the slot", (_, submit) => {
    test("if nothing else happens", () => {
      expect(waitsWith(submit)).toEqual([10, 0]);
    });

    test("if a new node has it planned again", () => {
      const waits = waitsWith((cluster) => {
        submit(cluster);
        cluster.addNodes(nodesOf(1, 1));
      });
      expect(waits).toEqual([10, 0]);
    });
  });

  test("keeps its nodes while more tasks than fit at once run in two waves", () => {
    const waits = waitsWith((cluster) => {
      cluster.tasks("own", "a", 4, 8, { limit: hour });
      cluster.addNodes(nodesOf(1, 1));
      for (const _ of range(2)) {
        expect(cluster.running("own")).toBe(2);
        cluster.wait(30 * minute);
        cluster.succeed("own");
      }
    });
    expect(waits[0]).toBe(10);
  });

  test("gives up its nodes by its start time if the job with the slot never starts its last task", () => {
    waitsWith((cluster) => {
      cluster.gang(
        "own",
        "a",
        [
          [1, 1],
          [1, 9],
        ],
        { plain: true, limit: hour },
      );
      cluster.wait(30 * minute);
      cluster.succeed("own");
      cluster.wait(9 * hour);
      expect(cluster.running("other")).toBe(1);
    });
  });

  test("gives up its nodes at once if a long job that already runs is reported with the slot", () => {
    waitsWith((cluster) => {
      cluster.tasks("own", "a", 1, { cpu: 1 }, { on: [4] });
      expect(cluster.running("other")).toBe(1);
    });
  });

  test("starts before a long job that needs none of its nodes", () => {
    const submit = (cluster) => cluster.tasks("own", "a", 1, { cpu: 1 }, { runs: 30 * hour });
    expect(waitsWith(submit)).toEqual([10, 9]);
  });
});
