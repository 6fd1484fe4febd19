import { describe, expect, test } from "vitest";
import { advance } from "../../../src/core/advance.js";
import { kindOf, type PageData } from "../../../src/report/page/page-data.js";
import { Recorder } from "../../../src/report/page/recorder.js";
import { pageData } from "../../../src/report/page/run-page.js";
import { Follower } from "../../../src/report/recorded/follower.js";
import type { ReportedRun } from "../../../src/report/summary.js";
import type { JobRecord } from "../../../src/sim/run/run-record.js";
import { simulate, startOf } from "../../../src/sim/run/simulate.js";
import { readScenario } from "../../../src/sim/scenario/read-scenario.js";
import { defaultSettings, type SimulationSettings } from "../../../src/sim/settings.js";
import type { Workload } from "../../../src/sim/workload.js";
import { aJob, aWorkload, minutes } from "../../sim/run/a-workload.js";
import { slow, testMany } from "../../support/tiers.js";

/** More than the cluster can hold, with gangs that are held up and time out. */
const crowded = `
queues:
  partitions:
    - name: default
      queues:
        - name: root
          submitacl: "*"
          queues:
            - { name: a, resources: { max: { gpu: 6 } } }
            - name: lab
              resources: { max: { gpu: 6 } }
              queues: [{ name: b }, { name: c, resources: { max: { gpu: 4 } } }]
nodes: [{ name: n, count: 4, capacity: { gpu: 2, vcore: 8 } }]
settings: { backOff: [1m, 20m] }
defaults: { queue: root.a, runTime: 10m, size: { gpu: 1, vcore: 1 }, placeholderTimeout: 3m }
applications:
  - { name: wide, count: 3, members: 5, every: 2m }
  - { name: small, count: 8, members: 1, every: 90s, runTime: 4m }
  - { name: sweep, count: 2, members: 6, every: 5m, runTime: 4m, gang: false }
  - { name: lab, count: 3, members: 4, queue: root.lab.b, at: 1m, every: 3m, style: Soft }
  - { name: lost, members: 1, queue: root.nowhere }
`;

/** What is simulated, and what a follower makes of the calls of its scheduler. */
function playBoth(workload: Workload, settings: SimulationSettings) {
  const recorder = new Recorder(workload);
  let state = startOf(workload, settings);
  const follower = new Follower(state, workload.resource, 0);
  const run = simulate(workload, settings, {
    onStay: recorder.onStay,
    onCall(at, requests) {
      recorder.onCall(at, requests);
      const next = advance(state, { requests, events: true }, at);
      follower.hear({ requests }, next);
      state = next.state;
    },
  });
  const past = follower.record(workload.name, settings.seed);
  return { simulated: seen(run, recorder), followed: seen(past, follower.recorder) };
}

function seen(run: ReportedRun, recorder: Recorder) {
  const data = pageData(run, recorder, []);
  const { awayNode, awayFrom, awayLasts } = data.columns;
  const away = [...awayNode].map((node, i) => {
    return `${data.head.nodes[node]} from ${awayFrom[i]} for ${awayLasts[i]}`;
  });
  return { run, stays: staysIn(data), away };
}

type Seen = ReturnType<typeof seen>;

/** A line for each stay, in an order of its own: those of one instant have none. */
function staysIn({ head, columns }: PageData): string[] {
  return [...columns.barJob]
    .map((job, bar) => {
      const of = (column: Float64Array) => column[bar] ?? -1;
      const who = `${head.jobs[job]} ${of(columns.barMembers)} x kind ${of(columns.barKind)}`;
      const where = `${head.nodes[of(columns.barNode)]} ${of(columns.barAmount)}`;
      const times = [columns.barFrom, columns.barIdle, columns.barLasts].map(of);
      return `${who} on ${where}: ${times.join(" ")}`;
    })
    .sort();
}

const byId = (jobs: readonly JobRecord[]) => Object.fromEntries(jobs.map((job) => [job.id, job]));

/** Pods take their time to go, and gangs start whole. */
const slowly: SimulationSettings = { ...defaultSettings, profile: "classic", startGate: "fit" };

const gates = ["off", "quota", "fit"] as const;
const profiles = ["classic", "modern"] as const;

testMany(gates.flatMap((startGate) => profiles.map((profile) => ({ startGate, profile }))))(
  "of a crowded cluster the calls tell what was simulated: $startGate, $profile",
  slow,
  (choice) => {
    const read = readScenario(crowded);
    if (!read.ok) throw new Error(read.message);
    const settings = { ...defaultSettings, ...read.settings, ...choice, maxAttempts: 20 };
    const { simulated, followed } = playBoth(read.workload, settings);
    expectSame(simulated, followed);
    const sum = (figure: "timeouts" | "attempts") =>
      followed.run.jobs.reduce((all, job) => all + job[figure], 0);
    expect(sum("timeouts") > 0).toBe(choice.startGate !== "fit");
    expect(sum("attempts")).toBeGreaterThanOrEqual(followed.run.jobs.length);
  },
);

describe("in hard times", () => {
  const queue = (name: string) => ({ name, guaranteed: { gpu: 2 } });
  const root = { name: "root", submitAcl: "*", queues: [queue("a"), queue("b")] };
  const config = { partitions: [{ name: "default", root }] };

  test("who was evicted is told apart from who has ended", () => {
    const jobs = [
      aJob("greedy", { queue: "root.a", members: 4, gang: false, runsForMs: minutes(60) }),
      aJob("owed", { queue: "root.b", submitAt: minutes(20) }),
    ];
    const { simulated, followed } = playBoth(aWorkload(jobs, { config }), slowly);
    expect(followed.run.jobs.map(({ broken }) => broken)).toEqual([1, 0]);
    expectSame(simulated, followed);
  });

  test.each([
    ["batch", 4],
    ["modern", 2],
  ] as const)("every victim of a gang counts as preempted: %s", (profile, victims) => {
    const jobs = [
      aJob("greedy", { queue: "root.a", members: 4, runsForMs: minutes(60) }),
      aJob("owed", { queue: "root.b", members: 2, gang: false, submitAt: minutes(20) }),
    ];
    const { simulated, followed } = playBoth(aWorkload(jobs, { config }), { ...slowly, profile });
    const marked = simulated.stays.filter((stay) =>
      stay.includes(`kind ${kindOf("evicted", false)} `),
    );
    expect(marked.reduce((sum, stay) => sum + Number(stay.split(" ")[1]), 0)).toBe(victims);
    expect(simulated.run.jobs[0]).toMatchObject({ broken: victims, evictions: 1 });
    expect(followed.run.jobs[0]).toMatchObject({ broken: victims, evictions: 1 });
    expect(followed.stays).toEqual(simulated.stays);
  });

  test.each(["batch", "classic"] as const)(
    "an elastic gang starts with its minimum: %s",
    (profile) => {
      const gang = aJob("elastic", { members: 6, runsForMs: minutes(60) });
      const jobs = [
        { ...gang, groups: [{ ...gang.groups[0], minMember: 2 }] },
        aJob("owed", { queue: "root.b", members: 2, gang: false, submitAt: minutes(20) }),
      ];
      const { simulated, followed } = playBoth(aWorkload(jobs, { config }), { ...slowly, profile });
      expect(followed.run.jobs[0].startedAt).toBeLessThan(minutes(1));
      expect(followed.run.jobs[0]).toMatchObject({ attempts: 1, evictions: 2 });
      expectSame(simulated, followed);
    },
  );

  test("nodes that come and go are away in between, with all that stood there", () => {
    const autoscaler = {
      name: "extra",
      capacity: { gpu: 2 },
      most: 3,
      startUpMs: minutes(2),
      idleMs: minutes(5),
    };
    const jobs = [
      aJob("gang", { members: 4 }),
      aJob("wide", { members: 8, submitAt: minutes(40) }),
      aJob("tasks", { members: 5, gang: false, submitAt: minutes(70) }),
    ];
    const faults = [5, 75].map((at) => {
      return { nodeID: "n1", at: minutes(at), backAfterMs: minutes(1) };
    });
    const { simulated, followed } = playBoth(aWorkload(jobs, { faults, autoscaler }), slowly);
    expect(followed.run.jobs.map(({ broken }) => broken)).toEqual([2, 0, 2]);
    expect(followed.away.length).toBeGreaterThan(3);
    expectSame(simulated, followed);
  });
});

function expectSame(simulated: Seen, followed: Seen): void {
  expect(byId(followed.run.jobs)).toEqual(byId(simulated.run.jobs));
  expect(followed.stays).toEqual(simulated.stays);
  expect(followed.away).toEqual(simulated.away);
  const { jobs, nodes, capacity, ...rest } = followed.run;
  expect(simulated.run).toMatchObject(rest);
}
