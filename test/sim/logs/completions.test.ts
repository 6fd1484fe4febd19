import { describe, expect, test } from "vitest";
import { parseNodes, readManifests, simulate } from "../../../src/sim/index.js";
import { exits } from "../../kubernetes/support/kubelet-statuses.js";
import * as make from "../../kubernetes/support/objects.js";
import { SimulatedCluster } from "../../kubernetes/support/simulated-cluster.js";
import { costly, slow } from "../../support/tiers.js";

const long = { ...slow, timeout: 60_000 };
const minute = 60_000;
const dateOf = (minutes) => new Date(Date.UTC(2026, 0, 1) + minutes * minute).toISOString();

/** A Job in the namespace of its name. */
function job(name, spec = {}, { at = 0, gpus = 1 } = {}) {
  return make.object("batch/v1", "Job", name, {
    metadata: { namespace: name, uid: name, creationTimestamp: dateOf(at) },
    spec: { template: make.container(gpus), ...spec },
  });
}

/** Simulates on one node. Pods run for 10 minutes, and all times are in minutes. */
function run(objects, { gpus = 8, runTime = 10 * minute, settings = {}, faults } = {}) {
  const nodes = parseNodes(`1xvcore=9999,pods=9999,${make.gpu}=${gpus}`);
  const read = readManifests(JSON.stringify({ kind: "List", items: objects }), { nodes, runTime });
  if (!read.ok) throw new Error(read.message);
  const starts = {};
  const onStay = ({ job, from }) => {
    const name = job.id.split("/").at(-1);
    starts[name] ??= [];
    starts[name].push(from / minute);
  };
  const result = simulate(
    { ...read.workload, faults },
    { ...read.settings, ...settings },
    { onStay },
  );
  const jobs = result.jobs.map((it) => ({
    outcome: it.outcome,
    wait: (it.startedAt - it.submittedAt) / minute,
    end: it.endedAt / minute,
    delay: it.delayMs / minute,
    worked: it.worked / minute,
    lost: it.lost / minute,
  }));
  return { jobs, starts };
}

const sweep = (completions, parallelism, more = {}) =>
  job("a", { completions, parallelism, ...more });

describe("each completion waits by itself", () => {
  const { spec: template } = sweep(80, 8);
  const set = { ...sweep(), apiVersion: "jobset.x-k8s.io/v1alpha2", kind: "JobSet" };

  test.each([
    ["a Job", sweep(80, 8)],
    ["an Indexed Job", sweep(80, 8, { completionMode: "Indexed" })],
    [
      "a JobSet",
      { ...set, spec: { replicatedJobs: [{ name: "r", template: { spec: template } }] } },
    ],
  ])("so another namespace starts between those of %s", (_, object) => {
    expect(run([object, job("b", {}, { at: 25 })]).jobs).toMatchObject([
      { wait: 0, end: 110, delay: 10, worked: 800, lost: 0 },
      { wait: 5 },
    ]);
  });

  test.each(["batch", "modern", "classic"])(
    "so a free GPU takes the next one, in %s",
    (profile) => {
      const { jobs } = run([sweep(100, 10)], { gpus: 9, settings: { profile } });
      expect(jobs).toMatchObject([
        { outcome: "done", wait: 10, end: 120, delay: 20, worked: 1000 },
      ]);
    },
  );

  test("but no more than `parallelism` run at a time", () => {
    const { jobs, starts } = run([sweep(5, 4)]);
    expect([starts.a, jobs[0].delay]).toEqual([[0, 0, 0, 0, 10], 0]);
  });

  test("also in a finished JobSet without its pods", () => {
    const conditions = [{ type: "Completed", status: "True", lastTransitionTime: dateOf(100) }];
    const spec = { replicatedJobs: [{ name: "r", template: { spec: template } }] };
    const { jobs } = run([{ ...set, spec, status: { conditions } }, job("b", {}, { at: 25 })]);
    expect(jobs).toMatchObject([{ worked: 800 }, { wait: 5 }]);
  });

  test.each([true, false])("also in a history, with its pods: %s", (hasPods) => {
    const finished = (owner, starts) => {
      const [from, to] = [starts[0], starts.at(-1) + 10].map(dateOf);
      const { name } = owner.metadata;
      const ownerReferences = [{ kind: "Job", name, uid: name, controller: true }];
      const pods = starts.map((at, i) => {
        const terminated = { startedAt: dateOf(at), finishedAt: dateOf(at + 10) };
        return make.pod(`${name}-${i}`, make.container(1), {
          metadata: { namespace: name, ownerReferences },
          status: { phase: "Succeeded", containerStatuses: [{ state: { terminated } }] },
        });
      });
      const status = { startTime: from, completionTime: to, succeeded: starts.length };
      return [{ ...owner, status }, ...(hasPods ? pods : [])];
    };
    const history = [
      ...finished(sweep(8, 2), [0, 0, 10, 10, 20, 20, 30, 30]),
      ...finished(job("b", {}, { at: 5 }), [40]),
    ];
    expect(run(history, { gpus: 2 }).jobs).toMatchObject([{ worked: 80 }, { wait: 5 }]);
  });
});

test.each([
  [8, 100],
  [2, 50],
  [1, 25],
])("on %i GPUs, the deadline ends the running and the pending pods", (gpus, worked) => {
  const { jobs } = run([sweep(100, 4, { activeDeadlineSeconds: 1500 })], { gpus });
  expect(jobs).toMatchObject([{ outcome: "done", wait: expect.any(Number), end: 25, worked }]);
});

describe("a lost node", () => {
  const faultAt = (at) => ({ nodeID: "node-1", at: at * minute, backAfterMs: minute });

  test.each([
    [undefined, 7],
    [3 * minute, 1],
  ])("costs only the current completion since its checkpoint: %s", (checkpointIntervalMs, lost) => {
    const options = { faults: [faultAt(27)], settings: { checkpointIntervalMs } };
    expect(run([sweep(5, 1)], options).jobs).toMatchObject([{ worked: 50, lost, end: 51 + lost }]);
  });

  test("uses an attempt of that completion alone", () => {
    const options = { faults: [5, 20, 35].map(faultAt), settings: { maxAttempts: 2 } };
    expect(run([sweep(5, 1)], options).jobs).toMatchObject([{ outcome: "done", worked: 50 }]);
  });

  test("does not undo the earlier completions of a batch", { ...long, ...costly }, () => {
    const { jobs } = run([sweep(100_000, 1)], { faults: [faultAt(1047)] });
    expect(jobs).toMatchObject([{ worked: 1e6, lost: 7, end: 1e6 + 8 }]);
  });
});

describe("a policy", () => {
  test("that returns the waiting jobs changes nothing", () => {
    const objects = [sweep(20, 8), job("b", { completions: 9, parallelism: 3 }, { at: 5 })];
    expect(run(objects, { settings: { policy: ({ waiting }) => waiting } })).toEqual(run(objects));
  });

  test("sees the work of all completions, and a suspension keeps it", () => {
    const seen = [];
    const policy = ({ now, waiting, running, workedMs, suspend, callAt }) => {
      const isPaused = now >= 25 * minute && now < 40 * minute;
      if (now < 40 * minute) callAt((isPaused ? 40 : 25) * minute);
      for (const { job } of isPaused ? running : []) suspend(job, minute);
      for (const job of isPaused ? waiting : []) seen.push(workedMs(job), job.groups[0].runsForMs);
      return isPaused ? [] : waiting;
    };
    const { jobs } = run([sweep(10, 2)], { settings: { policy } });
    expect(jobs).toMatchObject([{ worked: 100, lost: 0, end: 66 }]);
    expect(seen).toEqual([25 * minute, 50 * minute]);
  });

  test("that holds a Job between completions does not stop its deadline", () => {
    const policy = ({ now, waiting }) => (now === 0 ? waiting : []);
    const { jobs } = run([sweep(10, 2, { activeDeadlineSeconds: 1500 })], { settings: { policy } });
    expect(jobs).toMatchObject([{ outcome: "done", worked: 20, end: 25 }]);
  });
});

test.each([8, 200])("a million completions, %i at a time, take few placements", long, (gpus) => {
  const { jobs, starts } = run([sweep(1e6, gpus), job("b", {}, { at: 10_025 })], { gpus });
  expect(jobs).toMatchObject([{ worked: 1e7, end: 1e7 / gpus + 10 }, { wait: 5 }]);
  expect(starts.a.length).toBeLessThan(25_000);
});

test("batches stay short until another sweep has ended", long, () => {
  const other = job("b", { completions: 40, parallelism: 8 }, { at: 1025 });
  const [exact, batched] = [1000, 1e6].map((count) => run([sweep(count, 8), other]).jobs[1]);
  expect(batched).toEqual(exact);
});

describe("the starts are those of the Kubernetes scheduler", () => {
  /** A Job controller that creates a pod a second after one has succeeded. */
  async function startsOn(cluster, objects) {
    const [origin, starts] = [Date.now(), {}];
    const created = new Map();
    const create = (owner) => {
      const { name, namespace } = owner.metadata;
      const { completions = 1, template } = owner.spec;
      const count = created.get(name) ?? 0;
      if (count === completions) return;
      created.set(name, count + 1);
      const ownerReferences = [{ kind: "Job", name, uid: name, controller: true }];
      const metadata = { namespace, ownerReferences };
      cluster.put(
        make.pod(`${name}-${count}`, template, { metadata, status: { phase: "Pending" } }),
      );
    };
    const started = new Set();
    cluster.onChange = (pod) => {
      if (pod.status?.phase !== "Running" || started.has(pod)) return;
      const [{ name }] = pod.metadata.ownerReferences;
      started.add(pod);
      starts[name] ??= [];
      starts[name].push((Date.now() - origin) / minute);
      setTimeout(() => {
        cluster.report(pod, exits(0, "Completed"));
        setTimeout(() => create(objects.find(({ metadata }) => metadata.name === name)), 1000);
      }, 10 * minute);
    };
    for (const owner of objects) {
      const submit = () => {
        cluster.put(owner);
        for (let i = 0; i < (owner.spec.parallelism ?? 1); i++) create(owner);
      };
      setTimeout(submit, Date.parse(owner.metadata.creationTimestamp) - Date.parse(dateOf(0)));
    }
    await cluster.wait(200 * minute);
    return starts;
  }

  const single = job("b", {}, { at: 25 });

  test.each([
    ["a sweep and a single pod", [sweep(48, 8), single]],
    ["both in one queue", [sweep(48, 8), make.merge(single, { metadata: { namespace: "a" } })]],
    ["more parallel pods than GPUs", [sweep(50, 10)]],
    ["two sweeps", [sweep(48, 8), job("b", { completions: 12, parallelism: 6 }, { at: 25 })]],
    [
      "three sweeps",
      [
        sweep(30, 6),
        job("b", { completions: 5, parallelism: 2 }, { at: 13, gpus: 2 }),
        job("c", { completions: 4, parallelism: 2 }, { at: 36 }),
      ],
    ],
  ])("%s", async (_, objects) => {
    const real = await SimulatedCluster.run(1, (cluster) => startsOn(cluster, objects));
    const rounded = Object.entries(real).map(([name, all]) => [name, all.map(Math.round)]);
    expect(run(objects).starts).toEqual(Object.fromEntries(rounded));
  });
});
