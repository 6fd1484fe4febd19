// What preemption, retries and services do to a job and to those beside it.
import { once } from "node:events";
import { expect, test } from "vitest";
import { jobRequests } from "../../src/host/index.js";
import { SchedulerMetrics } from "../../src/watch/index.js";
import { each, machinesOf, minute, open, queuesOf, quiet } from "./machines.js";

const teams = queuesOf({ name: "lab" }, { name: "owner", resources: { guaranteed: { vcore: 4 } } });

test.each([1, 2])("a preempted job of %i that saves and returns runs again", async (members) => {
  const start = async ({ job, attempt, signal }) =>
    job === "train" && attempt === 1 && once(signal, "abort");
  const { pool, clock } = await open({ queues: teams, machines: machinesOf(members), start });
  const train = await pool.submit({ id: "train", queue: "root.lab", members, each });
  await pool.submit({ queue: "root.owner", each });
  await clock.runTo(clock.now() + 20 * minute);
  expect(train.state).toBe("succeeded");
  expect(train.attempts.map(({ stoppedBy, state }) => stoppedBy ?? state)).toEqual([
    ...Array(members).fill("preempted"),
    ...Array(members).fill("succeeded"),
  ]);
});

const within = queuesOf({ name: "lab", properties: { "preemption.withinqueue": "enabled" } });

const bugs = [
  ["a guarantee", teams, { queue: "root.owner" }],
  ["a guarantee for a gang", teams, { queue: "root.owner", members: 2 }],
  ["a guarantee for a gang of one", teams, { queue: "root.owner", gang: true }],
  ["a priority", within, { queue: "root.lab", priority: 9 }],
] as const;

test.each(bugs.flatMap((bug) => [0, 20].map((backlog) => [backlog, ...bug] as const)))(
  "before %i waiting jobs, one with a bug and %s evicts at most one",
  async (backlog, _, queues, options) => {
    const { pool, machines, clock } = await open({ queues, machines: machinesOf(8) });
    for (let i = options.members ?? 1; i < 8; i++) await pool.submit({ queue: "root.lab", each });
    const bug = await pool.submit({ id: "bug", each, retries: 14, ...options });
    for (let i = 0; i < backlog; i++) await pool.submit({ queue: "root.lab", each });
    for (let step = 0; step < 200 && !bug.isOver; step++) {
      await clock.runTo(clock.now() + 30_000);
      if (bug.state === "running") await machines.end("bug", "crash");
    }
    const evicted = pool.jobs
      .flatMap(({ attempts }) => attempts)
      .filter((it) => it.stoppedBy === "preempted");
    expect(bug.state).toBe("failed");
    expect(evicted.length).toBeLessThanOrEqual(1);
  },
);

test("members that restart alone and crash together keep both their machines", async () => {
  const { pool, machines, clock } = await open({ queues: teams, machines: machinesOf(8) });
  const options = { queue: "root.owner", members: 2, restart: "member", retries: 7 };
  const bug = await pool.submit({ id: "bug", each, ...options });
  for (let i = 0; i < 12; i++) await pool.submit({ queue: "root.lab", each });
  for (let step = 0; step < 200 && !bug.isOver; step++) {
    await clock.runTo(clock.now() + 30_000);
    for (const { state } of bug.attempts)
      if (state === "running") await machines.end("bug", "crash");
  }
  const attempts = pool.jobs.flatMap((job) => job.attempts);
  expect(bug.state).toBe("failed");
  expect(attempts.filter((it) => it.stoppedBy === "preempted").length).toBeLessThanOrEqual(1);
});

/** A job that has preempted on a full pool, where `broken` machines fail every member at once. */
async function openAfterEviction(options: object) {
  const broken = new Set<string>();
  const running = new Map<string, () => void>();
  const start = ({ job, machine, signal }) =>
    new Promise((resolve, reject) => {
      const crash = () => reject(new Error("crash"));
      signal.addEventListener("abort", resolve);
      if (job !== "job") return;
      if (broken.has(machine)) crash();
      else running.set(machine, crash);
    });
  const machines = machinesOf(6);
  const { pool, clock } = await open({ queues: teams, machines, start, quarantine: false });
  for (const _ of machines) await pool.submit({ queue: "root.lab", each });
  const job = await pool.submit({ id: "job", queue: "root.owner", each, retries: 6, ...options });
  await clock.runTo(clock.now() + 5 * minute);
  const crash = async (isBroken: boolean) => {
    const { machine } = job.attempts.findLast(({ state }) => state === "running");
    if (isBroken) broken.add(machine);
    running.get(machine)();
    await clock.runTo(clock.now() + 5 * minute);
  };
  return { job, clock, crash };
}

test.each(
  [{}, { members: 2 }, { members: 2, restart: "member" }, { members: 2, gang: false }].flatMap(
    (options) => [0, 24].map((hours) => [options, hours] as const),
  ),
)("a job (%j) leaves a machine that breaks %i hours after a crash", async (options, hours) => {
  const { job, clock, crash } = await openAfterEviction(options);
  await clock.runTo(clock.now() + 24 * 60 * minute);
  await crash(false);
  await clock.runTo(clock.now() + hours * 60 * minute);
  await crash(true);
  await clock.runTo(clock.now() + 30 * minute);
  expect(job.state).toBe("running");
});

test("independent members wait for others than the one machine on which they fail", async () => {
  const start = ({ job, machine, signal }) =>
    job === "job" && machine === "m3" ? Promise.reject(new Error("crash")) : once(signal, "abort");
  const machines = machinesOf(2);
  const { pool, clock } = await open({ queues: teams, machines, start, quarantine: false });
  for (const _ of machines) await pool.submit({ queue: "root.lab", each });
  const options = { queue: "root.owner", members: 4, gang: false, retries: 3 };
  const job = await pool.submit({ id: "job", each, ...options });
  await clock.runTo(clock.now() + 5 * minute);
  for (const other of pool.jobs) if (other !== job) await other.cancel();
  await pool.setMachine(machinesOf(3)[2]);
  await clock.runTo(clock.now() + 2 * minute);
  expect(job.state).toBe("running");
});

test("a gang that crashes once a day keeps its machines", async () => {
  const { pool, machines, clock } = await open();
  const gang = await pool.submit({ id: "gang", members: 2, each, retries: 20 });
  const other = await pool.submit({ each });
  for (let day = 0; day < 10; day++) {
    await clock.runTo(clock.now() + 24 * 60 * minute);
    await machines.end("gang", "crash");
    await quiet();
    expect([gang.state, other.state], `day ${day}`).toEqual(["running", "waiting"]);
  }
});

test("a long run that ends with its machine resets the backoff too", async () => {
  const { pool, machines, clock } = await open({ machines: machinesOf(1), quarantine: false });
  const job = await pool.submit({ id: "job", each, retries: 9, retryDelay: "1m" });
  await quiet();
  await machines.end("job", "crash");
  await clock.runTo(clock.now() + 10 * minute);
  await pool.removeMachine("m1");
  await pool.setMachine(machinesOf(1)[0]);
  await quiet();
  await machines.end("job", "crash");
  expect(job.state).toBe("running");
  await machines.end("job", "crash");
  expect(job.why).toContain("next retry in 1m");
});

test.each([
  [true, "running"],
  [false, "waiting"],
])(
  "with service: %s, a job behind a gang that needs every machine is %s",
  async (service, state) => {
    const { pool, clock } = await open({ machines: machinesOf(4) });
    await pool.submit({ each, service });
    await pool.submit({ each, members: 4 });
    await clock.runTo(clock.now() + 20 * minute);
    const small = await pool.submit({ each });
    await quiet();
    expect(small.state).toBe(state);
  },
);

test("under a maximum run time, a service must state its limit", async () => {
  const { pool } = await open({ maxRunTime: "8h" });
  await expect(pool.submit({ each, service: true })).rejects.toThrow("ends every job after 8h");
  expect((await pool.submit({ each, service: true, runTimeLimit: "8h" })).state).toBe("running");
});

test("jobRequests marks a service, and checks the option", () => {
  expect(jobRequests({ id: "a", each, service: true })[0].tags).toEqual({
    "ganger/service": "true",
  });
  expect(() => jobRequests({ id: "a", each, service: "no" })).toThrow(
    "service must be true or false",
  );
});

test("the metrics count each finished job once, whatever its retries", async () => {
  const { pool, machines, clock } = await open({ machines: machinesOf(3) });
  const metrics = new SchedulerMetrics(pool.scheduler);
  for (const id of ["good", "retried"])
    await pool.submit({ id, each, retries: 2, retryDelay: "2m" });
  await pool.submit({ id: "bad", each });
  await (await pool.submit({ each })).cancel();
  await quiet();
  for (const id of ["bad", "retried", "retried"]) await machines.end(id, "crash");
  await clock.runTo(clock.now() + 10 * minute);
  for (const id of ["good", "retried"]) await machines.end(id);
  expect(metrics.render().match(/^.*app.*"(completed|failed)".*/gm)).toEqual([
    'yunikorn_scheduler_application_total{state="completed"} 2',
    'yunikorn_scheduler_application_total{state="failed"} 1',
    'yunikorn_queue_app_total{queue="root.jobs",state="completed"} 2',
    'yunikorn_queue_app_total{queue="root.jobs",state="failed"} 1',
  ]);
});
