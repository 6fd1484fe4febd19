// `SEEDS=3000 npx vitest run merge-nodes` compares more runs.
import { describe, expect, test } from "vitest";
import { orderJobs } from "../../../src/sim/edits/order-jobs.js";
import { type RunRecord, readSwf, simulate, type Workload } from "../../../src/sim/index.js";
import { mergeNodes } from "../../../src/sim/run/merge-nodes.js";
import { defaultSettings } from "../../../src/sim/settings.js";
import { aConfig } from "../../../src/testing/a-config.js";
import { dice, range } from "../../batch/support/cluster.js";
import { ganger, gangerLater } from "../../support/cli.js";
import { Folder } from "../../support/folder.js";
import { fewerInCI, slow, testMany } from "../../support/tiers.js";
import { aJob, aWorkload, minutes } from "./a-workload.js";

/** Each makes the particular nodes matter, or may do so. */
const hazards = {
  priorities: ({ jobs }, { int }) => ({
    jobs: jobs.map((job) => ({ ...job, priority: int(0, 2) })),
  }),
  sortKeys: ({ jobs }, { int }) => ({ jobs: jobs.map((job) => ({ ...job, sortKey: int(0, 9) })) }),
  noLimits: ({ jobs }) => ({ jobs: jobs.map(({ runTimeLimitMs: _, ...job }) => job) }),
  quota: () => ({ config: aConfig("root.a max gpu=6", "root.b", "root.c") }),
  guarantee: () => ({ config: aConfig("root.a guaranteed gpu=4", "root.b", "root.c") }),
  fair: (workload) => orderJobs(workload, "fair"),
  fault: () => ({ faults: [{ nodeID: "n0", at: minutes(120), backAfterMs: minutes(60) }] }),
  largerNode: ({ nodes }) => ({ nodes: [...nodes, { id: "large", capacity: { gpu: 3 } }] }),
};

/** An overload of whole nodes, with everything that a merged run may have. */
function draw(seed: number) {
  const random = dice(seed);
  const { int, pick, oneIn } = random;
  const size = pick({ gpu: 2 }, { gpu: 2, vcore: 8000 });
  const [nodeCount, tickMs] = [pick(3, 4, 8, 12), pick(1000, minutes(1), minutes(8), minutes(60))];
  const queues = pick(["root.a"], ["root.a", "root.b", "root.c"]);
  const overrunTicks = queues.length === 1 || oneIn(8) ? pick(0, 5, 500) : 0;
  const [priority, hasDependencies] = [pick(undefined, 0, 5), oneIn(4)];
  let submitAt = 0;
  const jobs = range(30).map((at) => {
    submitAt += oneIn(5) ? 0 : int(0, 25) * tickMs;
    const limit = 10 * int(1, 12);
    const members = oneIn(3) ? 1 : int(1, nodeCount);
    const follows = hasDependencies && at > 0 && oneIn(4);
    return aJob(`job-${at}`, {
      members,
      gang: members > 1 || oneIn(8),
      size,
      submitAt,
      priority,
      queue: pick(...queues),
      user: pick("ann", "bob", "cy"),
      userGroups: pick(undefined, ["lab"]),
      recordedWaitMs: pick(undefined, tickMs),
      runTimeLimitMs: limit * tickMs,
      runsForMs: (oneIn(4) ? limit + int(0, overrunTicks) : int(1, limit)) * tickMs,
      after: follows ? { jobs: [`job-${int(0, at - 1)}`], thinkMs: pick(0, tickMs) } : undefined,
    });
  });
  const [partition] = aConfig("root.a", "root.b", "root.c").partitions;
  const nodeSort = pick(undefined, { policy: "binpacking", weights: { gpu: 1 } });
  let workload: Workload = aWorkload(jobs, {
    config: { partitions: [{ ...partition, nodeSort }] },
    nodes: range(nodeCount).map((at) => ({
      id: `n${at}`,
      capacity: size,
      attributes: pick(undefined, { "kubernetes.io/hostname": `n${at}` }),
    })),
    windowStartAt: pick(undefined, 50 * tickMs),
    period: pick(undefined, { from: 0, to: submitAt, jobs: jobs.slice(5).map(({ id }) => id) }),
  });
  // Some jobs are then wider than the cluster.
  if (seed % 4 === 2) workload = { ...workload, nodes: workload.nodes.slice(1) };
  if (oneIn(2)) workload = orderJobs(workload, pick("due", "due", "fifo"));
  if (oneIn(8)) workload = { ...workload, ...pick(...Object.values(hazards))(workload, random) };
  const settings = {
    seed,
    maxAttempts: pick(1, 100),
    lostConfirmations: pick(0, 0.5),
    checkpointIntervalMs: pick(undefined, 30 * tickMs),
    ...(oneIn(20) && pick({ memberFailures: 0.1 }, { profile: "modern" }, { startGate: "quota" })),
  };
  return { workload, settings };
}

/** A gang of one competes with a task for backfill. */
const savedSeeds = [621, 1937];

const resultOf = ({ placements: _, requests: __, calls: ___, ...result }: RunRecord) => result;

testMany([...savedSeeds, ...fewerInCI(range(Number(process.env["SEEDS"] ?? 100)))])(
  "a run gives the record of the real nodes, seed %i",
  (seed) => {
    const { workload, settings } = draw(seed);
    const real = simulate(workload, settings, { onStay: () => undefined });
    expect(resultOf(simulate(workload, settings))).toEqual(resultOf(real));
  },
);

test("most of those runs are merged", slow, () => {
  const merged = range(40).filter((seed) => {
    const { workload, settings } = draw(seed);
    const { placements, jobs } = simulate({ ...workload, period: undefined }, settings);
    return placements === jobs.filter(({ outcome }) => outcome === "done").length;
  });
  expect(merged.length).toBeGreaterThan(24);
});

describe("the nodes stay real", () => {
  const job = aJob("a", { members: 2, size: { gpu: 2 }, runTimeLimitMs: minutes(10) });
  const plain = aWorkload([job]);
  const [partition] = plain.config.partitions;
  const later = { addedLater: 1 };

  test("for an observer", () => {
    expect(simulate(plain).placements).toBe(1);
    const nodes: string[] = [];
    simulate(plain, {}, { onStay: ({ nodeID }) => nodes.push(nodeID) });
    expect(nodes.sort()).toEqual(["n1", "n2"]);
  });

  test("once a holder is passed, for which the run starts again", () => {
    const { workload, settings } = draw(37);
    expect(mergeNodes(workload, { ...defaultSettings, ...settings })).toBeDefined();
    expect(simulate(workload, settings)).toEqual(simulate(workload, settings, {}));
  });

  test.each([
    ["the settings", {}, later],
    ["the settings, as null", {}, { addedLater: null }],
    ["the workload", later],
    ["the period", { period: { from: 0, to: 1, jobs: [], ...later } }],
    ["a dependency", { jobs: [{ ...job, after: { jobs: [], thinkMs: 0, ...later } }] }],
    [
      "the node order",
      { config: { partitions: [{ ...partition, nodeSort: { policy: "fair", ...later } }] } },
    ],
    ["a node", { nodes: plain.nodes.map((node) => ({ ...node, ...later })) }],
    ["a job", { jobs: [{ ...job, ...later }] }],
    ["a group", { jobs: [{ ...job, groups: [{ ...job.groups[0], ...later }] }] }],
    ["a partition", { config: { partitions: [{ ...partition, ...later }] } }],
    [
      "a queue",
      { config: { partitions: [{ ...partition, root: { ...partition.root, ...later } }] } },
    ],
  ])("with an unknown field in %s", (_, change, settings = {}) => {
    expect(
      mergeNodes({ ...plain, ...change }, { ...defaultSettings, ...settings }),
    ).toBeUndefined();
  });
});

test("a merged run strands no capacity", slow, async () => {
  const rows = [1, 2].map((id) => `${id} ${id} -1 50 3 -1 -1 3 60 -1 1 1 1 -1 1 -1 -1 -1\n`);
  const path = new Folder().file("log.swf", `; MaxProcs: 4\n${rows.join("")}`);
  const options = ["--workload", path, "--seeds", "1", "--threads", "1", "--json"];
  const { stdout } = await gangerLater("compare", "as-is", "sort=due", ...options);
  expect(stdout.match(/(?<="stranded": )[\d.]+/g)).toEqual(["0", "0"]);
});

describe("a log of over 10,000,000 whole nodes", () => {
  const rows = range(600).map(
    (at) => `${at + 1} ${60 * at} -1 50 20000 -1 -1 20000 60 -1 1 1 1 -1 1 -1 -1 -1`,
  );
  const text = `; MaxProcs: 20000\n${rows.join("\n")}\n`;
  const folder = new Folder();
  const path = folder.file("wide.swf", text);

  test("runs from code, and in simulate and compare", slow, async () => {
    expect(simulate(readSwf(text)).jobs[0]).toMatchObject({ members: 20_000, gang: true });
    expect(JSON.parse(ganger("simulate", path, "--json").stdout).done).toBe(600);
    const options = ["--workload", path, "--seeds", "1", "--threads", "1"];
    const compared = await gangerLater("compare", "sort=due", "add-nodes=1", ...options);
    expect(compared.code).toBe(0);
  });

  test("runs although its jobs are wider than the cluster", slow, () => {
    const { workload } = readSwf(text);
    const { jobs } = simulate({ ...workload, nodes: workload.nodes.slice(1) });
    expect(jobs[0].reason).toMatch(
      /placed: 20000 of 20000; it cannot start in the cluster.*its gang needs/,
    );
  });

  test("is refused in one line where the real nodes are needed", slow, () => {
    const { code, stderr } = ganger("simulate", path, "--report", `${path}.html`);
    expect(code).toBe(2);
    expect(stderr).toMatch(/^ganger: the jobs have 12000000 members in all.*\n$/);
  });
});
