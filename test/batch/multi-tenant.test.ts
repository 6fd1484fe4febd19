import { expect, test } from "vitest";
import { advance, obstacles } from "../../src/index.js";
import { restore, snapshot } from "../../src/protocol/index.js";
import { expectStart } from "./both-forms.js";
import {
  Cluster,
  day,
  dice,
  guaranteed,
  hour,
  inOneRack,
  minute,
  nodesOf,
  range,
  second,
  seeds,
  selecting,
} from "./cluster.js";

const hasSlowVictims = (seed) => seed % 2 === 1;
const textOf = (state) => [...snapshot(state)].join("");

/** Tenants with guarantees, quotas, priorities, topology, node loss and resubmitted victims. */
function randomRun(seed) {
  const { int, pick, oneIn } = dice(seed);
  const node = (i) => ({
    size: { gpu: pick(8, 8, 12), vcore: 16 },
    attributes: { rack: `r${i % 2}` },
  });
  const leaf = () => ({
    applicationSortPolicy: pick("fifo", "due"),
    maxApplications: pick(0, 0, 0, 2),
    properties: { "preemption.withinqueue": pick("enabled", "disabled") },
  });
  const queues = {
    p: {
      max: { gpu: pick(24, 99) },
      queues: { a: { ...leaf(), ...guaranteed(12) }, b: { ...leaf(), max: { gpu: 24 } } },
    },
    c: { ...leaf(), ...guaranteed(16) },
    d: leaf(),
  };
  const cluster = new Cluster(range(6).map(node), queues, {
    constraints: oneIn(2),
    profile: pick("batch", "batch", "batch", "modern"),
    choices: { startGate: "fit" },
  });
  const limitOdds = pick(1, 2, 99);
  for (const i of range(30)) {
    const runs = int(1, 90) * minute;
    const options = {
      runs,
      retry: true,
      // Some releases become overdue.
      ...(hasSlowVictims(seed) && i % 3 === 0 && { stopsAfter: 20 * minute }),
      user: pick("ada", "bob"),
      priority: pick(0, 0, 0, 5),
      limit: oneIn(limitOdds) ? runs * pick(0.5, 1, 3) : 0,
    };
    const size = () => ({ gpu: pick(1, 3, 4, 8, 8), vcore: int(1, 6) });
    const tags = pick(
      undefined,
      undefined,
      undefined,
      selecting({ rack: "r0" }),
      inOneRack(`j${i}`),
    );
    const groups = pick([2], [3], [2, 1]).map((count) => [count, size(), tags]);
    const spec = pick(
      undefined,
      undefined,
      { disruption: "member" },
      { topology: { required: "rack" } },
      { topology: { preferred: "rack" } },
    );
    const [queue, isTask] = [pick("p.a", "p.b", "c", "d"), oneIn(3)];
    const gang = { ...options, spec, extra: pick(0, 0, 2), placeholders: oneIn(3) };
    cluster.later(int(0, 360) * 30 * second, () =>
      isTask
        ? cluster.tasks(`j${i}`, queue, 1, groups[0][1], { ...options, tags })
        : cluster.gang(`j${i}`, queue, groups, gang),
    );
  }
  for (const i of range(3)) {
    const at = int(0, 360) * 30 * second + 2 * second;
    cluster.later(at, () => cluster.loseNode(i + 1));
    cluster.later(at + int(1, 20) * minute, () => cluster.addNodes([node(i)]));
  }
  cluster.later(int(0, 180) * minute, () =>
    cluster.send([{ kind: "configure", config: cluster.config }]),
  );
  return cluster;
}

function liveCount(state, id) {
  const allocations = [...(state.partitions[0].applications.get(id)?.allocations.rows() ?? [])];
  return allocations.filter(({ released }) => released !== "PREEMPTED_BY_SCHEDULER").length;
}

test.each(seeds(4))("B-02 to B-24 gangs stay whole, start, and stop evicting: seed %i", (seed) => {
  const cluster = randomRun(seed);
  const brokenSince = new Map();
  // A degraded gang also waits for slow releases that can repair it, until they are overdue.
  const brokenLimitMs = (hasSlowVictims(seed) ? 6 + 12 : 6) * minute;
  const isBatch = cluster.state.profile.name === "batch";
  cluster.observe = ([before, input, now, host], { state, response }) => {
    expect(cluster.faults).toEqual([]);
    // A copy of a state has no index, so nothing that was remembered can make a difference.
    const again = advance({ ...before }, input, now, host);
    if (textOf(again.state) !== textOf(state)) expect(textOf(again.state)).toBe(textOf(state));
    expect(again.response.wakeAt).toBe(response.wakeAt);
    for (const { total, allocated } of cluster.partition.nodes.rows())
      if (allocated.gpu > total.gpu) expect.fail("a node is overfilled");
    for (const { settings, allocated } of cluster.partition.queues.rows())
      if (allocated.gpu > settings.max?.max.gpu) expect.fail("a quota is exceeded");
    for (const { id, members, options } of isBatch ? cluster.jobs.values() : []) {
      if (brokenSince.has(id)) expect(now - brokenSince.get(id)).toBeLessThan(brokenLimitMs);
      const live = liveCount(state, id);
      if (live === 0 || live >= members.length) {
        brokenSince.delete(id);
        continue;
      }
      const wasPreempted = response.releasedAllocations.some(
        ({ applicationID }) => applicationID === id,
      );
      if (!wasPreempted) expect(liveCount(before, id), `${id} started in part`).toBeGreaterThan(0);
      if (options.spec?.disruption !== "member") brokenSince.set(id, brokenSince.get(id) ?? now);
    }
    if (state.sequence % 8 !== 0) return;
    expect(textOf(restore(textOf(state)).state)).toBe(textOf(state));
    const pending = [...cluster.partition.applications.rows()]
      .flatMap(({ asks }) => [...asks.rows()])
      .filter(({ claim }) => claim?.kind !== "takeover");
    const explained = obstacles(state, host).map(({ allocationKey }) => allocationKey);
    expect(pending.filter(({ key }) => !explained.includes(key))).toEqual([]);
  };
  cluster.wait(5 * day);
  expect(
    [...cluster.jobs.values()].filter(({ hasEnded }) => !hasEnded).map(({ id }) => id),
  ).toEqual([]);
  expect(cluster.evictions.length).toBeLessThan(150);
});

// The extra seeds have two holders whose nodes or headroom overlap.
test.each([...seeds(8), 48, 85, 96, 258])(
  "B-31 a holder starts no later than its reserved time: seed %i",
  (seed) => {
    const { int, pick } = dice(seed);
    const nodes = range(6).map((i) => ({
      size: { gpu: pick(8, 12), vcore: pick(8, 16) },
      attributes: { rack: `r${i % 2}` },
    }));
    const cluster = new Cluster(
      nodes,
      { a: { max: { gpu: pick(48, 99) } }, b: {} },
      { constraints: true },
    );
    for (const i of range(40)) {
      const runs = int(1, 60) * minute;
      const tags = pick(undefined, undefined, selecting({ rack: "r0" }));
      const groups = pick([1], [1], [3], [2, 1]).map((count) => [
        count,
        { gpu: int(1, 8), vcore: int(1, 8) },
        tags,
      ]);
      const options = {
        runs,
        limit: runs * int(1, 3),
        spec: pick(undefined, { topology: { required: "rack" } }),
      };
      cluster.later(i * minute, () => cluster.gang(`j${i}`, pick("a", "b"), groups, options));
    }
    const promised = new Map();
    cluster.observe = () => {
      for (const { applicationID: id, startAt, nodes: held } of cluster.partition.reservations ??
        []) {
        const [first] = [...cluster.jobs.values()].filter(
          (job) => job.queue === cluster.jobs.get(id).queue && job.startedAt === undefined,
        );
        if (held.length > 0 && first.id === id)
          promised.set(id, Math.min(startAt, promised.get(id) ?? startAt));
      }
    };
    cluster.wait(5 * day);
    expect(promised.size).toBeGreaterThan(0);
    expect([...promised].filter(([id, at]) => !(cluster.jobs.get(id).startedAt <= at))).toEqual([]);
  },
);

test.each(seeds(6))("B-24 a stream of jobs that end starves no gang: seed %i", (seed) => {
  const { int, pick } = dice(seed);
  const queues = {
    p: { max: { gpu: pick(24, 99) }, maxApplications: pick(0, 4), queues: { a: {}, b: {} } },
    c: {},
  };
  const cluster = new Cluster(nodesOf(3, 8), queues, { timing: { gangClaimTimeoutMs: hour } });
  const submit = (i) => {
    cluster.gang(`j${i}`, pick("p.a", "p.b", "c"), [[int(1, 2), int(1, 3)]], {
      runs: pick(5, 20, 200) * minute,
      user: pick("ada", "bob"),
    });
    if (cluster.jobs.get("g")?.startedAt === undefined)
      cluster.later(int(5, 30) * minute, () => submit(i + 1));
  };
  submit(0);
  cluster.wait(3 * hour);
  cluster.gang("g", "p.a", [[3, 8]], { runs: minute });
  expectStart(cluster, "g", day);
});
