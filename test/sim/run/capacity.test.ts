import { readFileSync } from "node:fs";
import { join } from "node:path";
import { assert, describe, expect, test } from "vitest";
import { Scheduler } from "../../../src/host/index.js";
import { advance, explain, hash } from "../../../src/index.js";
import { Recorder, summarize } from "../../../src/report/index.js";
import { Follower } from "../../../src/report/recorded/follower.js";
import { scaleQuotas } from "../../../src/sim/edits/scale-quotas.js";
import { readScenario, simulate, startOf, stateAt } from "../../../src/sim/index.js";
import { sqliteStore } from "../../../src/sqlite/index.js";
import { queueTree } from "../../../src/watch/index.js";
import { queueResources } from "../../../src/watch/metrics/state-samples.js";
import { ganger } from "../../support/cli.js";
import { Folder } from "../../support/folder.js";
import { slow } from "../../support/tiers.js";

const hour = 3_600_000;
const folder = new Folder();
const size = { gpu: 8 };
const job = (name: string, runTime: string, more = {}) => ({
  name,
  members: 1,
  size,
  runTime,
  runTimeLimit: runTime,
  ...more,
});

describe("an announced fault", () => {
  const run = (fault: object, ...applications: object[]) => {
    const nodes = [{ name: "n", count: 2, capacity: size }];
    const faults = [{ node: "n", at: "4h", for: "2h", ...fault }];
    const { jobs } = simulate(readScenario({ nodes, faults, applications }));
    return jobs.map(({ startedAt, broken }) => `start ${Number(startedAt) / hour}, lost ${broken}`);
  };

  test("spares a job that ends exactly then, and holds back a longer one", () => {
    expect(run({ notice: "9h" }, job("a", "4h"), job("b", "5h"))).toEqual([
      "start 0, lost 0",
      "start 6, lost 0",
    ]);
  });

  test("keeps a gang's reservation while its node is down, but adds no capacity to reports", () => {
    const outage = readScenario({
      nodes: [
        { name: "up", capacity: size },
        { name: "down", capacity: size },
      ],
      faults: [{ node: "down", at: "4h", for: "2h", notice: "4h" }],
      applications: [job("gang", "5h", { members: 2 }), job("late", "9h", { at: "5h" })],
    });
    assert(outage.ok);
    expect(
      explain(stateAt(outage, {}, 5 * hour), { applicationID: "gang" })?.obstacle,
    ).toMatchObject({ kind: "window", opensAt: 6 * hour });
    let state = startOf(outage, {});
    const [recorder, follower] = [new Recorder(outage.workload), new Follower(state, "gpu", 0)];
    const onCall = (at, requests) => {
      const next = advance(state, { requests, events: true }, at);
      recorder.onCall(at, requests);
      follower.hear({ requests }, next);
      state = next.state;
    };
    const { jobs } = simulate(outage, {}, { onCall });
    expect(jobs.map(({ startedAt }) => Number(startedAt) / hour)).toEqual([6, 11]);
    for (const { nodes } of [recorder, follower.recorder])
      expect([...nodes.columns().awayLasts]).toEqual([2 * hour]);
    expect(follower.samples.find(({ at }) => at === 5 * hour)?.capacity).toBe(8);
  });

  test("is unknown before its notice", () => {
    expect(run({ notice: "1h" }, job("b", "5h"))).toEqual(["start 0, lost 1"]);
  });

  test("may repeat more often than a node has windows", slow, () => {
    expect(run({ notice: "200h", every: "6h", times: 20 }, job("b", "5h"))).toEqual([
      "start 120, lost 0",
    ]);
  });
});

const models = ["fast", "slow"];
const queues = [{ name: "owner", resources: { guaranteed: { "gpu@fast": 8 } } }, { name: "guest" }];
const partition = {
  flavorresources: ["gpu"],
  flavors: models.map((name) => ({ name, nodelabels: { model: name } })),
  queues: [{ name: "root", submitacl: "*", queues }],
};
const scenario = {
  settings: { checkpointInterval: "1h", confirmDelay: 0 },
  queues: { partitions: [partition] },
  nodes: models.map((name) => ({ name, capacity: size, attributes: { model: name } })),
  faults: [{ node: "slow", at: "20h", notice: "20h" }],
  defaults: { queue: "root.owner" },
  applications: [
    job("a", "4h", { queue: "root.guest", flavors: ["slow", "fast"] }),
    job("b", "3h", { queue: "root.guest" }),
    job("c", "1h", { at: "1h", constraints: { nodeSelector: { model: "slow" } } }),
    job("d", "1h", { at: "2h", count: 2, flavors: ["fast"] }),
  ],
};
const read = readScenario(scenario);

describe("a run with flavors, windows and checkpoints", () => {
  const file = () => folder.file("scenario.yaml", JSON.stringify(scenario));

  test("counts usage per flavor, and only the wait within a flavor's guarantee", () => {
    const record = simulate(read);
    expect(record.guaranteeWaits?.["root.owner"]?.totalMs).toBe(30_000);
    expect(summarize(record).flavors).toMatchObject([
      { name: "fast", capacity: 8, queues: { "root.owner": 16 } },
      { name: "slow", capacity: 8, queues: { "root.owner": 8 } },
    ]);
  });

  test("shows its checkpoints to the scheduler, and its charges to monitoring", () => {
    const state = stateAt(read, {}, 1.5 * hour);
    expect(state.partitions[0]?.applications.get("a")?.submission.checkpointAt).toBe(hour);
    expect(queueTree(state)?.allocatedResource).toEqual({ gpu: 16, "gpu@fast": 8, "gpu@slow": 8 });
    const labels = { queue: "root.guest", state: "allocated", resource: "gpu@fast" };
    expect(queueResources(state)).toContainEqual({ labels, value: 8 });
  });

  test("replays from its trace", () => {
    const trace = join(folder.path, "trace.jsonl");
    const { stdout, stderr } = ganger("simulate", file(), "--trace", trace);
    expect(stdout).toMatch(/gpu hours by flavor +fast +slow/);
    expect(stderr).not.toContain("never applies");
    for (const field of ["flavorResources", "flavor", "windows", "checkpointAt"])
      expect(readFileSync(trace, "utf8")).toContain(`"${field}":`);
    expect(ganger("replay", trace)).toMatchObject({ code: 0, stderr: "" });
  });

  test("has the same usage per flavor in the report of its calls", slow, () => {
    let state = startOf(read, {});
    const follower = new Follower(state, "gpu", 0);
    const onCall = (at, requests) => {
      const next = advance(state, { requests, events: true }, at);
      follower.hear({ requests }, next);
      state = next.state;
    };
    const { flavors } = simulate(read, {}, { onCall });
    expect(follower.record("", null).flavors).toEqual(flavors);
  });

  test("is recovered from a store after every call", slow, () => {
    let now = 0;
    const path = join(folder.path, "store.db");
    const open = () =>
      new Scheduler(startOf(read, {}), {
        clock: { now: () => now },
        store: sqliteStore(path),
        snapshotEvery: 4,
      });
    let scheduler = open();
    simulate(
      read,
      {},
      {
        onCall(at, requests) {
          now = at;
          scheduler.submit(requests);
          const before = hash(scheduler.state);
          scheduler.stop();
          scheduler = open();
          expect(hash(scheduler.state)).toBe(before);
        },
      },
    );
    expect(scheduler.state.partitions[0]?.nodes.get("slow")?.windows).toEqual([
      { startAt: 20 * hour },
    ]);
    scheduler.stop();
  });

  test("takes its flavors from --queues too", () => {
    const { queues: own, faults: _, ...plain } = scenario;
    const [rest, queueFile] = [plain, own].map((each, i) =>
      folder.file(`${i}.yaml`, JSON.stringify(each)),
    );
    expect(ganger("simulate", `${rest}`, `--queues=${queueFile}`).stdout).toContain("5 done");
  });

  test("warns of a flavor or flavor resource that no node has", () => {
    const queues = { partitions: [{ ...partition, flavorresources: ["gpu", "tpu"] }] };
    const nodes = [{ name: "unlabelled", capacity: size }, ...scenario.nodes.slice(1)];
    const text = JSON.stringify({ ...scenario, queues, nodes });
    const { stdout, stderr } = ganger("simulate", folder.file("unused.yaml", text));
    expect((stdout + stderr).match(/no node has the flavor[^"]*"\w+"/g)).toEqual([
      'no node has the flavor resource "tpu"',
      'no node has the flavor "fast"',
    ]);
  });

  test("is refused under another profile", () => {
    expect(ganger("simulate", file(), "--profile", "modern")).toMatchObject({
      code: 2,
      stderr: expect.stringContaining("need the profile batch"),
    });
  });

  test("scales a quota with the nodes of its flavor", () => {
    assert(read.ok);
    const { nodes } = read.workload;
    const { config } = scaleQuotas(
      { ...read.workload, nodes: [...nodes, ...nodes.slice(0, 1)] },
      nodes,
    );
    expect(config.partitions[0]?.root.queues?.[0]?.guaranteed).toEqual({ "gpu@fast": 16 });
  });
});
