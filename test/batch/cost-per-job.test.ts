// Work is counted in function calls and loop iterations of the core.
import { beforeAll, describe, expect, test } from "vitest";
import { loadCountedCore } from "../support/counted-core.js";
import { slow } from "../support/tiers.js";
import {
  affinity,
  Cluster,
  dice,
  guaranteed,
  hour,
  minute,
  nodesOf,
  range,
  seeds,
  selecting,
} from "./support/cluster.js";

let core = null;
beforeAll(async () => {
  core = await loadCountedCore();
});

const teamsOf = (count, settingsOf) =>
  Object.fromEntries(range(count).map((i) => [`q${i}`, settingsOf(i)]));
const eachUser = (gpu) => ({ limits: [{ users: ["*"], maxResources: { gpu } }] });

describe("a budget divides work and does not multiply it", slow, () => {
  /** Teams at their quota have a backlog whose preemption delay ends at one time. */
  function burst(seed, budget) {
    const { int, pick } = dice(seed);
    const [teams, backlog] = [int(20, 60), int(20, 60)];
    const quotaOf = () => ({ ...guaranteed(8), ...pick({ max: { gpu: 8 } }, eachUser(8)) });
    const cluster = new Cluster(nodesOf(teams + int(1, 3), 8), teamsOf(teams + 1, quotaOf), {
      core,
    });
    cluster.together(() => {
      for (const i of range(teams + 1))
        cluster.tasks(`runs${i}`, `q${i}`, 1, 8, { limit: i === teams && hour });
    });
    cluster.together(() => {
      for (const i of range(teams * backlog))
        cluster.gang(`j${i}`, `q${i % teams}`, [[pick(1, 1, 2), pick(1, 2, 4)]], {
          plain: pick(true, false),
        });
    });
    cluster.budget = budget;
    const work = [minute, 10 * minute].map((ms) => core.workOf(() => cluster.wait(ms)));
    return { work, reservations: cluster.partition.reservations };
  }

  describe.each([
    ["Kubernetes", { maxSteps: 20, maxAttempts: 40 }],
    ["the pool", { maxAttempts: 40 }],
    ["forecasts", { maxSteps: 2, maxAttempts: 4 }],
  ])("that of %s", (_, budget) => {
    test.each(seeds(3))("seed %i", (seed) => {
      const [divided, whole] = [burst(seed, budget), burst(seed, {})];
      for (const [i, work] of divided.work.entries()) expect(work / whole.work[i]).toBeLessThan(2);
      expect(divided.reservations).toEqual(whole.reservations);
    });
  });
});

describe("on a full cluster with a backlog", slow, () => {
  /** `isMixed` adds 36 sizes per GPU, three GPU models and run-time limits. `users` is per leaf. */
  function workPerJob({ nodes, leaves, jobs, users = 5, settings = {}, isMixed, hasLaunchers }) {
    const { int, pick, oneIn } = dice(1);
    const machines = range(nodes).map((i) => ({
      size: { gpu: 8, vcore: 96_000, memory: 2 ** 40 },
      attributes: { model: "aabc"[i % 4], name: `n${i}` },
    }));
    const cluster = new Cluster(
      machines,
      teamsOf(leaves, () => settings),
      { core, constraints: isMixed },
    );
    const submit = () => {
      const [id, queue] = [`j${cluster.jobs.size}`, `q${int(0, leaves - 1)}`];
      const [count, gpu] = oneIn(8) ? [pick(2, 2, 4, 8), 8] : [1, pick(1, 1, 1, 1, 2, 4, 8)];
      const [cores, memory] = isMixed ? [int(1, 6), int(1, 6)] : [4, 4];
      const size = { gpu, vcore: 2000 * gpu * cores, memory: 2 ** 34 * gpu * memory };
      const selector = isMixed && oneIn(3) ? { model: pick(..."aabc") } : undefined;
      const groups =
        hasLaunchers && count > 1
          ? [
              [count, size, affinity("podAntiAffinity", id, "name", selector)],
              [1, { vcore: 2000 }],
            ]
          : [[count, size, selector && selecting(selector)]];
      const limit = isMixed && oneIn(2) && int(1, 8) * hour;
      const [user, policy] = [`${queue}-${int(1, users)}`, { allowPreemptOther: false }];
      cluster.gang(id, queue, groups, { plain: count === 1, limit, user, policy });
    };
    const replaceJob = () => {
      cluster.wait(10_000);
      const running = [...cluster.jobs.values()].filter(({ live }) => live.size > 0);
      cluster.together(() => {
        cluster.end(pick(...running).id);
        submit();
      });
    };
    cluster.together(() => range(jobs).forEach(submit));
    cluster.wait(11 * minute);
    range(30).forEach(replaceJob);
    return core.workOf(() => range(80).forEach(replaceJob)) / 80;
  }

  test("a job costs little more in 32 leaves with user limits than in four", () => {
    const workIn = (leaves) =>
      workPerJob({
        nodes: 16 * leaves,
        leaves,
        jobs: 200 * leaves,
        settings: eachUser(256),
        isMixed: true,
      });
    const large = workIn(32);
    expect(large).toBeLessThan(50_000);
    expect(large / workIn(4)).toBeLessThan(2);
  });

  test("guarantees, quotas that bind and gangs with a launcher stay cheap", () => {
    const settings = { ...guaranteed(320), max: { gpu: 800 }, ...eachUser(128) };
    const site = {
      nodes: 500,
      leaves: 10,
      jobs: 7000,
      settings,
      isMixed: true,
      hasLaunchers: true,
    };
    expect(workPerJob(site)).toBeLessThan(100_000);
  });

  test("a release does not wake a backlog of varied sizes", () => {
    expect(workPerJob({ nodes: 64, leaves: 8, jobs: 4200, isMixed: true })).toBeLessThan(80_000);
  });

  test("a limit that binds none of 800 users costs little", () => {
    const site = { nodes: 64, leaves: 1, jobs: 2000, users: 800 };
    expect(workPerJob({ ...site, settings: eachUser(512) }) / workPerJob(site)).toBeLessThan(2);
  });
});

describe.each(["gpu", "vcore"])(
  "an owner of whole nodes of 8 %s, which are full of tasks",
  slow,
  (type) => {
    function reclaim({ nodes, teams, members, borrowed }) {
      const sizeOf = (amount) => ({ [type]: amount, memory: amount });
      const queues = {
        ...teamsOf(teams, () => guaranteed({ [type]: (8 * nodes) / teams - borrowed })),
        owner: guaranteed({ [type]: 8 * members }),
      };
      const cluster = new Cluster(nodesOf(nodes, { [type]: 8, memory: 16 }), queues, { core });
      cluster.together(() => {
        for (const node of range(nodes))
          for (const [i, size] of [1, 4, 2, 1].entries())
            cluster.tasks(`j${node}-${i}`, `q${node % teams}`, 1, sizeOf(size), { on: [node + 1] });
      });
      cluster.gang("owner", "owner", [[members, sizeOf(8)]]);
      return { cluster, workPerTask: core.workOf(() => cluster.wait(minute)) / (4 * nodes) };
    }

    test.each([
      { nodes: 20, teams: 1, members: 1 },
      { nodes: 104, teams: 8, members: 2 },
      { nodes: 504, teams: 8, members: 1 },
    ])("searches no node if each team borrows too little: %o", (site) => {
      const { cluster, workPerTask } = reclaim({ ...site, borrowed: 4 });
      expect(cluster.evicted).toEqual([]);
      expect(workPerTask).toBeLessThan(1000);
    });

    test("starts if a team borrows just enough", () => {
      const { cluster } = reclaim({ nodes: 20, teams: 1, members: 1, borrowed: 5 });
      expect(cluster.running("owner")).toBe(1);
    });
  },
);

describe("the backlog is not planned on the nodes of a gang that cannot move", slow, () => {
  /** 32 nodes in racks of four. `hoursOf` gives the limit of the job on each; 0: it is free. */
  function clusterWith(hoursOf) {
    const machines = range(32).map((i) => ({
      size: { gpu: 8, memory: 4096 },
      attributes: { name: `n${i}`, rack: `r${i >> 2}`, model: i < 24 ? "a" : "b" },
    }));
    const cluster = new Cluster(machines, { q: {}, other: {} }, { core, constraints: true });
    for (const i of range(32).filter(hoursOf))
      cluster.tasks(`runs${i}`, "q", 1, 8, { on: [i + 1], limit: hoursOf(i) * hour });
    return cluster;
  }

  function addBacklog(cluster, count) {
    cluster.wait(minute);
    cluster.together(() => {
      for (const i of range(count)) {
        const group = [1, { gpu: 1, memory: 2048 + i }, selecting({ rack: "r0" })];
        cluster.gang(`j${i}`, "other", [group], { plain: true, limit: 5 * hour });
      }
    });
    cluster.wait(11 * minute);
  }

  function workToEnd(cluster, ...nodes) {
    return core.workOf(() => cluster.together(() => nodes.map((i) => cluster.end(`runs${i}`))));
  }

  test("no other rack holds it", () => {
    const cluster = clusterWith((i) => (i < 4 || i % 4 === 0 ? 1 : 9));
    cluster.gang("wide", "q", [[4, 8, undefined, { required: "rack" }]]);
    addBacklog(cluster, 1000);
    cluster.end("runs0");
    expect(workToEnd(cluster, 1, 2)).toBeLessThan(100_000);
    cluster.end("runs3");
    expect(cluster.running("wide")).toBe(4);
  });

  test("it has an anti-affinity, and another holder could use the other nodes", () => {
    const cluster = clusterWith((i) => [1, 1, 1, 1, 0, 0, 0][i] ?? 9);
    cluster.gang("wide", "q", [
      [4, 8, affinity("podAntiAffinity", "wide", "name", { model: "a" })],
    ]);
    cluster.gang("wider", "q", [[8, 8]]);
    addBacklog(cluster, 1000);
    expect(workToEnd(cluster, 0, 1, 2, 3)).toBeLessThan(100_000);
    expect(cluster.running("wide")).toBe(4);
  });
});

test("the forecast for a waiting gang is linear in its width", slow, () => {
  const [narrow, wide] = [512, 4096].map((nodes) => {
    const cluster = new Cluster(nodesOf(nodes, 8), { a: {} }, { core });
    const limitOf = (i) => hour + ((i * 37) % 64) * 10_000;
    cluster.together(() => {
      for (const i of range(64))
        cluster.gang(`r${i}`, "a", [[nodes / 64, 8]], { limit: limitOf(i) });
    });
    cluster.gang("wide", "a", [[(nodes * 3) / 4, 8]], { limit: hour });
    const longest = range(64).sort((a, b) => limitOf(b) - limitOf(a))[0];
    return core.workOf(() => cluster.end(`r${longest}`)) / nodes;
  });
  expect(wide / narrow).toBeLessThan(1.5);
});
