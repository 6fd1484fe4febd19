// Jobs that wait for their own limit hide no other job, and cost little while nothing changes for them.

import { describe, expect, test, vi } from "vitest";
import * as classes from "../../../src/core/flow/cycle/try-ask-class.js";
import * as groups from "../../../src/core/flow/reservation/behind-holders.js";
import * as scans from "../../../src/core/flow/reservation/failed-scan.js";
import * as planner from "../../../src/core/flow/reservation/plan-reservation.js";
import { fewerInCI, slow } from "../../support/tiers.js";
import { guaranteed, hour, minute, nodesOf, range } from "../support/cluster.js";
import { SharedCluster } from "../support/shared-cluster.js";

const eachUser = (limit) => ({ limits: [{ limit: "each user", users: ["*"], ...limit }] });
const eightGpus = eachUser({ maxresources: { gpu: 8 } });
const lasting = (runs, user) => ({ runs, limit: runs, user });

function count(act) {
  const spies = [
    vi.spyOn(classes, "tryAskClass"),
    vi.spyOn(groups, "isBehindHolders"),
    vi.spyOn(planner, "planReservation"),
  ];
  act();
  const [tries, tests, plans] = spies.map(({ mock }) => mock.calls.length);
  for (const spy of spies) spy.mockRestore();
  return { tries, tests, plans };
}

describe.each([
  ["GPUs", eightGpus],
  ["applications", eachUser({ maxapplications: 1 })],
])("behind users at their limit of %s", (_, limit) => {
  const mixed = [
    [1, 4],
    [2, 2],
  ];
  const backlogs = [
    ["tasks", [[1, 8]], { plain: true }],
    ["tasks of several sizes", mixed, { plain: true }],
    ["gangs", mixed, {}],
    ["trees with a choice", mixed, { spec: { minGroups: 1 } }],
  ];

  function waitBehind(users, groups, options) {
    const cluster = new SharedCluster(nodesOf(users + 1, 8), { a: limit });
    cluster.together(() => {
      for (const i of range(users))
        cluster.tasks(`runs${i}`, "a", 1, 8, lasting(8 * hour, `u${i}`));
    });
    cluster.together(() => {
      for (const i of range(3 * users))
        cluster.gang(`waits${i}`, "a", groups, { ...options, ...lasting(hour, `u${i % users}`) });
    });
    for (const i of range(6)) {
      if (i === 2) cluster.tasks("job", "a", 1, 8, lasting(hour, "new"));
      cluster.tasks(`small${i}`, "a", 1, 2, lasting(hour, `light${i}`));
      cluster.wait(30 * minute);
    }
    return cluster.waitOf("job");
  }

  test.each(backlogs)("a job reserves although 12 wait with %s", (_, groups, options) => {
    expect(waitBehind(12, groups, options)).toBe(30 * minute);
  });

  test.each(fewerInCI(backlogs))(
    "a job reserves although 200 wait with %s",
    { tags: "slow" },
    (_, groups, options) => {
      expect(waitBehind(200, groups, options)).toBe(30 * minute);
    },
  );
});

describe("an idle call skips a leaf, and one that has to scan it", () => {
  /** Four users run 7 GPUs each. `jobOf` describes the waiting jobs, which arrive one by one. */
  function idle(queue, backlog, jobOf) {
    const cluster = new SharedCluster(nodesOf(4, { gpu: 8, memory: 1000 }), { a: queue });
    for (const i of range(4)) cluster.tasks(`runs${i}`, "a", 1, 7, lasting(9 * hour, `u${i}`));
    for (const i of range(backlog)) {
      const { size, priority } = jobOf(i);
      cluster.tasks(`waits${i}`, "a", 1, size, { ...lasting(20 * hour, `u${i % 4}`), priority });
    }
    cluster.wait(hour);
    cluster.send([]);
    expect(count(() => cluster.send([]))).toEqual({ tries: 0, tests: 0, plans: 0 });
    const skip = vi.spyOn(scans, "wouldFailAgain").mockReturnValue(false);
    const counts = count(() => cluster.send([]));
    skip.mockRestore();
    return counts;
  }
  const varied = (i) => ({ size: { gpu: 8 - (i % 5), memory: 1 + (i % 7) } });

  test("costs the same with a max that is never reached", slow, () => {
    expect(idle({ max: { gpu: 99 } }, 100, varied)).toEqual({ tries: 0, tests: 1, plans: 0 });
    expect(idle({}, 100, varied)).toEqual({ tries: 0, tests: 1, plans: 0 });
  });

  test("tests the backlog of each user at their limit once", slow, () => {
    expect(idle(eightGpus, 200, varied)).toEqual({ tries: 0, tests: 4, plans: 0 });
  });

  test("does not try the jobs that fit in a reserved limit", slow, () => {
    const small = (i) => ({ size: { gpu: i < 4 ? 8 : 1, memory: 1 + i } });
    expect(idle(eightGpus, 100, small)).toEqual({ tries: 0, tests: 4, plans: 0 });
  });

  test("also groups jobs that arrive in reverse order", slow, () => {
    expect(idle({}, 100, (i) => ({ size: 8, priority: i })).tests).toBeLessThan(5);
  });
});

const flavors = ["x", "y"].map((name) => ({ name, nodelabels: { model: name } }));

test.each([
  ["without", {}],
  ["with", { flavorresources: ["gpu"], flavors }],
])(
  "%s flavors, an eviction renews no reservation of a limit in another queue",
  slow,
  (_, partition) => {
    const plansBeside = (waiting) => {
      const queues = { a: { ...guaranteed(56), ...eightGpus }, owner: guaranteed(8), b: {} };
      const cluster = new SharedCluster(
        [...nodesOf(5, 8, { model: "x" }), ...nodesOf(4, 8, { model: "y" })],
        queues,
        { partition },
      );
      for (const i of range(7 + waiting))
        cluster.tasks(`a${i}`, "a", 1, 8, lasting(9 * hour, `u${i % 7}`));
      cluster.tasks("borrower", "b", 16, 1, lasting(hour, "bob"));
      cluster.wait(20 * minute);
      const { plans } = count(() => {
        cluster.tasks("owner", "owner", 8, 1, lasting(hour, "ada"));
        cluster.wait(2 * minute);
      });
      expect(cluster.running("owner")).toBe(8);
      expect(plans).toBeGreaterThan(0);
      return plans;
    };
    // Each is planned once more in its life, as its first plan counted on run-time limits alone.
    expect(plansBeside(7) - plansBeside(0)).toBeLessThanOrEqual(
      7 * (partition.flavors?.length ?? 1),
    );
  },
);
