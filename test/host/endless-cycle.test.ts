// What each shim does if a bug makes two rules of the core undo each other.
import { describe, expect, onTestFinished, test, vi } from "vitest";
import * as gangs from "../../src/core/flow/application/reconcile-gangs.js";
import { LoopGuard } from "../../src/core/flow/cycle/loop-guard.js";
import { endNominations } from "../../src/core/ledger/claims.js";
import { jobRequests, machineRequest, Scheduler } from "../../src/host/index.js";
import { checkInvariants } from "../../src/index.js";
import { readScenario, simulate } from "../../src/sim/index.js";
import { ManualClock } from "../../src/testing/index.js";
import { Cluster, guaranteed, minute, nodesOf, range, second } from "../batch/support/cluster.js";
import { configOf } from "../batch/support/shared-cluster.js";
import * as make from "../kubernetes/support/objects.js";
import { urgent, urgentCluster } from "../kubernetes/support/urgent-queue.js";
import { open } from "../pool/machines.js";
import { slow } from "../support/tiers.js";

/** Ends each nomination as soon as it is made, so that the preemptor is nominated again. */
function plantLoop() {
  const { reconcileGangs } = gangs;
  const spies = [
    vi.spyOn(LoopGuard.prototype, "check").mockImplementation(LoopGuard.prototype.lenientCheck),
    vi.spyOn(gangs, "reconcileGangs").mockImplementation((view, partition) => {
      reconcileGangs(view, partition);
      endNominations([...partition.preemptionQueue.nominees]);
    }),
  ];
  onTestFinished(() => {
    for (const spy of spies) spy.mockRestore();
  });
}

const diagnosis = /cycle was ended .* "nominate" for application ".*owner.*"; this is a bug/;
const queues = [{ name: "a" }, { name: "b", resources: guaranteed({ gpu: 8, vcore: 8 }) }];
const queueFile = { partitions: [{ queues: [{ name: "root", submitacl: "*", queues }] }] };
const job = (id, queue, each = { gpu: 8 }) => ({ id, queue: `root.${queue}`, each });

describe("with a planted loop", () => {
  test("a Scheduler warns once, and starts the preemptor when its victim has stopped", () => {
    plantLoop();
    const [clock, warnings, started] = [new ManualClock(0), [], []];
    const start = { profile: "batch", config: configOf({ a: {}, b: guaranteed(8) }) };
    const scheduler = new Scheduler(start, { clock, warn: (text) => warnings.push(text) });
    const releases = [];
    scheduler.on("releasedAllocations", (effect) => releases.push(...effect.releases));
    scheduler.on("newAllocation", ({ applicationID }) => started.push(applicationID));
    const machine = machineRequest({ name: "n1", capacity: { gpu: 8 } });
    scheduler.submit([machine, ...jobRequests(job("borrower", "a"))]);
    scheduler.submit(jobRequests(job("owner", "b")));
    clock.moveTo(minute);
    scheduler.tick();
    expect(warnings).toEqual([expect.stringMatching(diagnosis)]);
    expect(checkInvariants(scheduler.state)).toEqual([]);
    const [{ applicationID, allocationKey, terminationType }] = releases;
    scheduler.submit([
      { kind: "releaseAllocation", applicationID, allocationKey, terminationType },
    ]);
    expect(started).toEqual(["borrower", "owner"]);
  });

  test("a simulation stops with the diagnosis", () => {
    plantLoop();
    const applications = [
      { name: "borrower", queue: "root.a", members: 1, size: { gpu: 8 }, runTime: "10h" },
      { name: "owner", queue: "root.b", members: 1, size: { gpu: 8 }, runTime: "1h", at: "1m" },
    ];
    const nodes = [{ name: "n", capacity: { gpu: 8 } }];
    const scenario = { settings: { profile: "batch" }, queues: queueFile, nodes, applications };
    expect(() => simulate(readScenario(JSON.stringify(scenario)))).toThrow(diagnosis);
  });

  test("a pool warns once, accepts other jobs, and recovers", async () => {
    plantLoop();
    const [started, stops] = [[], []];
    const start = ({ job }) =>
      new Promise((_, reject) => {
        started.push(job);
        stops.push(() => reject(new Error("stopped")));
      });
    const machines = [{ name: "m", capacity: { gpu: 8, vcore: 8 } }];
    const { pool, clock, warnings } = await open({ machines, queues: queueFile, start });
    await pool.submit(job("borrower", "a"));
    await pool.submit(job("owner", "b"));
    await clock.runTo(clock.now() + 31 * second);
    await pool.submit(job("bystander", "b", { vcore: 1 }));
    await clock.runTo(clock.now() + second);
    expect(warnings).toEqual([expect.stringMatching(diagnosis)]);
    stops[0]();
    await clock.runTo(clock.now() + second);
    expect(started).toEqual(["borrower", "bystander", "owner"]);
  });

  test("the Kubernetes scheduler warns once, binds other pods, and recovers", () => {
    plantLoop();
    const warnings = [];
    const cluster = urgentCluster(...make.nodes("a1"), make.pod("low", urgent(0)));
    cluster.shim.onWarning = (text) => warnings.push(text);
    cluster.isSlow = ({ kind }) => kind === "evict";
    cluster.add(make.pod("owner", urgent(9))).wait(5 * second);
    cluster.add(make.pod("bystander", make.container(0))).wait(5 * second);
    expect(warnings).toEqual([expect.stringMatching(diagnosis)]);
    expect([cluster.nodesOf("bystander"), cluster.nodesOf("owner")]).toEqual(["a1", ""]);
    expect(cluster.delete("Pod/low").wait(second).nodesOf("owner")).toBe("a1");
  });
});

test.each([
  ["modern", {}],
  ["batch", { maxSteps: 1, maxAttempts: 1 }],
])("%s: a thousand decisions without an effect are no loop", slow, (profile, budget) => {
  const cluster = new Cluster(nodesOf(1000, 8), { a: {}, b: guaranteed(8000) }, { profile });
  cluster.together(() => {
    for (const i of range(1000))
      cluster.tasks(`a${i}`, "a", 1, 5, { on: [i + 1], policy: { neverPreempt: true } });
    for (const i of range(1000)) cluster.tasks(`b${i}`, "b", 1, 8);
  });
  const outputs = [];
  cluster.observe = (_, { response }) =>
    outputs.push(...response.effects, ...(response.warnings ?? []));
  Object.assign(cluster, { budget, now: 31 * second }).send([]);
  const asks = range(1000).map((i) =>
    cluster.partition.applications.get(`b${i}`).asks.get(`b${i}-0`),
  );
  expect(outputs).toEqual([]);
  expect(asks.filter(({ claim, soughtAt }) => (claim ?? soughtAt) !== null)).toHaveLength(1000);
});
