// Chains of evictions in which a driver or a placeholder preempts for members that ask later.
import { describe, expect, test } from "vitest";
import { applyRecorded } from "../../../src/core/apply-recorded.js";
import { Scheduler } from "../../../src/host/index.js";
import { checkInvariants, createState } from "../../../src/index.js";
import { restore, snapshot } from "../../../src/protocol/index.js";
import { aNode, ManualClock, MemoryStore } from "../../../src/testing/index.js";
import { slow } from "../../support/tiers.js";
import { hour, minute, second } from "../support/cluster.js";
import { configOf, fence, tenants } from "../support/shared-cluster.js";

const preemptionPolicy = { allowPreemptSelf: true, allowPreemptOther: true };
const withinQueue = { ...fence, "preemption.withinqueue": "enabled" };
const config = configOf(tenants({ a: 4, b: 4 }, withinQueue));
const driver = { vcore: 1 };

/**
 * Endless jobs of one worker on one node. A job may start with a `driver` or a `placeholder` of some
 * size. An evicted member asks again, or its job `resubmits` as a new application.
 */
class Contest {
  clock = new ManualClock(0);
  store = new MemoryStore();
  jobs = new Map();
  evictions = 0;
  keys = 0;

  constructor(queues = config, nodes = ["n1"]) {
    this.open({ config: queues }, { store: this.store, snapshotEvery: 10_000 });
    this.scheduler.submit(
      nodes.map((id) => ({ ...aNode(id, ""), schedulableResource: { gpu: 8, vcore: 16 } })),
    );
  }

  open(start, options = {}) {
    this.scheduler = new Scheduler(start, { clock: this.clock, ...options });
    this.scheduler.on("newAllocation", (each) => this.started(each));
    this.scheduler.on("releasedAllocations", ({ releases }) => {
      for (const [id, own] of Map.groupBy(releases, ({ applicationID }) => applicationID))
        if (this.jobs.has(id)) this.stop(this.jobs.get(id), own);
    });
  }

  restart() {
    const { state } = restore(snapshot(this.scheduler.state));
    this.scheduler.stop();
    this.open(state);
    this.scheduler.tick();
  }

  submit(name, queue, worker, options = {}, id = name) {
    const job = {
      ...options,
      id,
      name,
      queue,
      worker,
      options,
      roles: new Map(),
      working: new Set(),
    };
    this.jobs.set(id, job);
    const minResources = { ...worker, vcore: worker.vcore + driver.vcore };
    const taskGroups = [
      { name: "driver", minMember: 1 },
      { name: "worker", minMember: 0 },
    ];
    const add = {
      kind: "addApplication",
      applicationID: id,
      queueName: `root.${queue}`,
      ugi: { user: "ada" },
      ...(job.driver && { gang: { taskGroups, minResources } }),
      ...(job.placeholder && { placeholderAsk: job.placeholder, gangSchedulingStyle: "Hard" }),
    };
    const first = ["driver", "placeholder", "worker"].find((role) => job[role]);
    this.scheduler.submit([add, this.ask(job, first)]);
    return this;
  }

  ask(job, role) {
    const allocationKey = `${job.id}-${this.keys++}`;
    job.roles.set(allocationKey, role);
    return {
      kind: "ask",
      applicationID: job.id,
      allocationKey,
      resourceAsk: job[role],
      priority: job.priority ?? 0,
      preemptionPolicy,
      placeholder: role === "placeholder",
      originator: role === "driver",
      ...((job.driver || job.placeholder) && {
        taskGroupName: role === "driver" ? role : "worker",
      }),
    };
  }

  later(job, seconds, act) {
    this.clock.after(seconds * second, () => this.jobs.has(job.id) && act());
  }

  started({ applicationID, allocationKey }) {
    const job = this.jobs.get(applicationID);
    if (job.roles.get(allocationKey) === "worker") job.working.add(allocationKey);
    else if (!job.hasAsked)
      this.later(job, 2, () => this.scheduler.submit([this.ask(job, "worker")]));
    job.hasAsked = true;
  }

  stop(job, releases) {
    const confirmations = releases.map((release) => ({ ...release, kind: "releaseAllocation" }));
    for (const { allocationKey } of releases) job.working.delete(allocationKey);
    if (!releases[0].preemption)
      return this.later(job, 1, () => this.scheduler.submit(confirmations));
    this.evictions += 1;
    this.later(job, job.stops ?? 20, () => {
      const { id, name, queue, worker, options, roles } = job;
      if (job.resubmits)
        return this.end(id).submit(name, queue, worker, options, `${name}-${this.keys}`);
      const asks = releases.map(({ allocationKey }) => this.ask(job, roles.get(allocationKey)));
      this.scheduler.submit([...confirmations, ...asks]);
    });
  }

  end(applicationID) {
    this.jobs.delete(applicationID);
    this.scheduler.submit([{ kind: "removeApplication", applicationID }]);
    return this;
  }

  wait(ms) {
    this.clock.moveTo(this.clock.now() + ms);
    return this;
  }

  get running() {
    return [...this.jobs.values()]
      .filter(({ working }) => working.size > 0)
      .map(({ name }) => name);
  }
}

/** Each small job fits its guarantee, and no two jobs fit the node together. */
function contest(optionsOf, common = {}) {
  const cluster = new Contest();
  for (const [queue, gpu, vcore] of [
    ["a", 2, 12],
    ["b", 3, 11],
  ]) {
    const options = { ...common, ...optionsOf({ gpu, vcore }, queue) };
    const worker = { gpu, vcore: vcore - (options.driver?.vcore ?? 0) };
    cluster.submit(`${queue}-small`, queue, worker, options).wait(10 * second);
    cluster
      .submit(`${queue}-urgent`, queue, { gpu: 6, vcore: 7 }, { ...common, priority: 1 })
      .wait(10 * second);
  }
  return cluster;
}

function expectRest(cluster) {
  const { evictions } = cluster.wait(30 * minute);
  expect(cluster.wait(hour).evictions).toBe(evictions);
  expect(evictions).toBeGreaterThan(2);
  expect(cluster.running).not.toEqual([]);
  expect(checkInvariants(cluster.scheduler.state)).toEqual([]);
}

const withDrivers = () => ({ driver });
const tooSmall = ({ gpu, vcore }) => ({ placeholder: { gpu, vcore: vcore - 1 } });

describe("B-59 a chain ends", () => {
  test.each([
    ["if urgent jobs take the places that drivers have reclaimed", withDrivers, {}],
    [
      "if they evict the workers that have taken those places",
      withDrivers,
      { resubmits: true, stops: 1 },
    ],
    ["if jobs with drivers return as new applications", withDrivers, { resubmits: true }],
    ["if only one job has a driver", (_, queue) => queue === "a" && { driver }, {}],
    ["if members are larger than their placeholders", tooSmall, { resubmits: true }],
    [
      "if placeholders have the right size",
      (placeholder) => ({ placeholder }),
      { resubmits: true },
    ],
    ["without drivers or placeholders", () => ({}), {}],
  ])("%s", (_, optionsOf, common) => expectRest(contest(optionsOf, common)));

  test.each([
    ["a core", 3, { vcore: 1 }],
    ["a GPU", 3, { gpu: 1 }],
    ["a core, and the member needs the whole guarantee", 4, { vcore: 1 }],
  ])("if a member takes the held place of a placeholder that lacks %s", (_, gpu, lacks) => {
    const cluster = new Contest();
    const resubmits = true;
    for (const [queue, vcore] of Object.entries({ a: 10, b: 12 })) {
      const placeholder = { gpu: gpu - (lacks.gpu ?? 0), vcore: vcore - (lacks.vcore ?? 0) };
      cluster
        .submit(`${queue}-small`, queue, { gpu, vcore }, { placeholder, resubmits })
        .wait(10 * second)
        .submit(`${queue}-urgent`, queue, { gpu: 5, vcore: 8 }, { priority: 1, resubmits })
        .wait(10 * second);
    }
    expectRest(cluster);
  });

  test("if the state is restored every 45 s", slow, () => {
    const cluster = contest(withDrivers);
    for (let i = 0; i < 120; i++) cluster.clock.after(45 * i * second, () => cluster.restart());
    expectRest(cluster);
  });
});

test("B-59 the recorded decisions pass on the chain of a placeholder that is too small", () => {
  const { store, scheduler } = contest(tooSmall, { resubmits: true }).wait(30 * minute);
  let state = createState({ config });
  for (const call of store.load().calls) state = applyRecorded(state, call).state;
  const lengthsIn = ({ partitions: [{ applications }] }) =>
    [...applications.rows()].flatMap(({ allocations }) =>
      [...allocations.rows()].map(({ chainLength }) => chainLength),
    );
  expect(lengthsIn(scheduler.state).at(-1)).toBe(4);
  expect(lengthsIn(state)).toEqual(lengthsIn(scheduler.state));
});

describe("B-59 after a single reclaim by a driver", () => {
  const urgent = { priority: 1 };

  test("an urgent job still takes the place that is held for its worker", () => {
    const cluster = new Contest().submit("borrower", "b", { gpu: 8, vcore: 16 }, { stops: 90 });
    cluster
      .wait(minute)
      .submit("spark", "a", { gpu: 4, vcore: 8 }, { driver })
      .wait(40 * second);
    cluster.submit("urgent", "a", { gpu: 7, vcore: 7 }, urgent).wait(minute).end("borrower");
    expect(cluster.wait(minute).running).toEqual(["urgent"]);
  });

  test("its job yields to an owner once its queue borrows", () => {
    const whole = { gpu: 8, vcore: 1 };
    const cluster = new Contest(configOf(tenants({ a: 8, b: 8, lab: 0 }, withinQueue)), [
      "n1",
      "n2",
    ]);
    cluster.submit("one", "lab", whole).submit("two", "lab", whole).wait(minute);
    cluster
      .submit("spark", "a", whole, { driver })
      .wait(2 * minute)
      .end("one")
      .end("two");
    cluster.submit("more", "a", whole, urgent).wait(minute).submit("owner", "b", whole);
    expect(cluster.wait(3 * minute).running).toEqual(["more", "owner"]);
  });
});
