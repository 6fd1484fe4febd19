import { expect, test } from "vitest";
import { advance } from "../../../src/core/advance.js";
import {
  causesInSteps,
  explainPods,
} from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import { listSegments, readSegment } from "../../../src/kubernetes/recording/read-segment.js";
import { aConfig } from "../../../src/testing/index.js";
import { Folder } from "../../support/folder.js";
import { costly, slow } from "../../support/tiers.js";
import type { Json } from "../bed/api.js";
import { aPod, FakeKubernetes, gangPods } from "../support/fake-kubernetes.js";
import type { ObjectCluster } from "../support/object-cluster.js";
import { container, nodes, pod, pods } from "../support/objects.js";
import { clusterOf, group, inGroup } from "../support/operator-pods.js";
import { record } from "../support/recording.js";
import { urgent, urgentCluster } from "../support/urgent-queue.js";

const folder = new Folder();

/** Counts the calls of the core and the actions of each `react` that binds or evicts. */
function watchBatches({ shim }: ObjectCluster) {
  const batches: { calls: number; binds: number; evictions: number; isBusy: boolean }[] = [];
  let calls = 0;
  shim.onCall = () => void calls++;
  const react = shim.react.bind(shim);
  shim.react = (...args) => {
    calls = 0;
    const actions = react(...args);
    const count = (wanted: string) => actions.filter(({ kind }) => kind === wanted).length;
    const [binds, evictions] = [count("bind"), count("evict")];
    if (binds + evictions > 0) batches.push({ calls, binds, evictions, isBusy: shim.isBusy });
    return actions;
  };
  return batches;
}

const small = (count: number, ...more: Json[]) =>
  pods("small", count, container(0, { resources: {} }), ...more);

test("the bindings of up to ten calls that only place pods are returned together", slow, () => {
  const cluster = clusterOf("a1 a2 a3");
  const batches = watchBatches(cluster);
  cluster.add(...small(250));
  expect(batches).toMatchObject([
    { calls: 10, binds: 200, isBusy: true },
    { calls: 3, binds: 50 },
  ]);
});

test("the shim pauses after a call that preempts, however many pods that has placed", slow, () => {
  const victims = pods("victim", 32, container(1), urgent(0));
  const cluster = urgentCluster(...nodes("a1 a2 a3 a4"), ...victims).wait(60_000);
  cluster.add(...pods("urgent", 30, container(1), urgent(10))).wait(999);
  const batches = watchBatches(cluster);
  cluster.unseen(() => cluster.add(group("gang", 25), ...small(25, inGroup("gang")))).wait(0);
  expect(batches).toMatchObject([
    { calls: 1, binds: 25, evictions: 19, isBusy: true },
    { calls: 1, binds: 0, evictions: 11 },
  ]);
});

test(
  "failed searches for victims are spread over several calls, as in their replay",
  slow,
  async () => {
    const running = [0, 1000].map((level) => pod(`running-${level}`, container(4), urgent(level)));
    const cluster = urgentCluster(...nodes("a1"), ...running).wait(60_000);
    const { flush } = record(cluster, folder.path);
    cluster.add(...Array.from({ length: 100 }, (_, i) => pod(`p${i}`, urgent(1 + i)))).wait(1000);
    await flush();
    const segment = readSegment(listSegments(folder.path)[0].path, Infinity);
    let { state } = segment;
    let endedEarly = 0;
    for (const call of segment.calls) {
      const next = advance(state, call, call.at, segment.cluster.host);
      expect(next.response.effects).toEqual(call.effects);
      if (next.response.more && call.effects.length === 0) endedEarly++;
      state = next.state;
    }
    expect(endedEarly).toBeGreaterThan(1);
    expect(cluster.evicted).toEqual([]);
  },
);

const singles = (prefix: string, count: number, queueName = "root.a") =>
  Array.from({ length: count }, (_, i) => aPod(`${prefix}${i}`, "gpu=1", { queueName }));

/** Adds a pod of high priority some time after the first bindings, and tells whether it runs. */
function overtakes(cluster: FakeKubernetes, afterMs: number): boolean {
  const { shim } = cluster;
  const react = shim.react.bind(shim);
  shim.react = (changes, now) => react(changes, now, () => true);
  const step = () => {
    for (const action of cluster.react()) cluster.execute(action);
  };
  while (cluster.log.length === 0) step();
  cluster.now += afterMs;
  cluster.put(aPod("urgent", "gpu=1", { priority: 10 }));
  while ((shim.wakeAt ?? Infinity) <= cluster.now) step();
  expect(cluster.log).toHaveLength(300);
  return cluster.log.includes("urgent to n1");
}

test.each([
  [999, false],
  [1000, true],
])("a reaction that has lasted %i ms makes way for new changes: %s", slow, (ms, expected) => {
  const cluster = new FakeKubernetes(aConfig("root.a"));
  cluster.addNode("n1", "gpu=300");
  cluster.put(...singles("p", 300));
  expect(overtakes(cluster, ms)).toBe(expected);
});

test("no new pod overtakes the unbound members of started gangs", costly, () => {
  const cluster = new FakeKubernetes(aConfig("root.a"));
  cluster.addNode("n1", "gpu=600");
  for (let i = 0; i < 300; i++) {
    const [bound, unbound] = gangPods(`g${i}`, 2, "gpu=1");
    cluster.put({ ...bound, nodeName: "n1" }, unbound);
  }
  expect(overtakes(cluster, 1000)).toBe(false);
});

test("pending reasons are computed in steps, between which pods can start", slow, () => {
  const cluster = new FakeKubernetes(aConfig("root.a", "root.b"));
  cluster.put(...singles("a", 500), ...singles("b", 500, "root.b"));
  cluster.settle();
  const steps = [];
  for (const step of causesInSteps(cluster.shim)) {
    if (step.length === 0) continue;
    cluster.addNode(`n${steps.push(step)}`, "gpu=10");
    cluster.settle();
  }
  expect(steps).toHaveLength(2);
  expect(explainPods(cluster.shim, 0, new Map(steps.flat()))).toHaveLength(980);
});

test("the call that reloads the queues leaves scheduling to the next", () => {
  const cluster = new FakeKubernetes(aConfig("root.a"));
  cluster.addNode("n1", "gpu=1");
  cluster.settle();
  const placed: number[] = [];
  cluster.shim.onCall = ({ response }) => void placed.push(response.newAllocations.length);
  cluster.configure(aConfig("root.a", "root.b"));
  cluster.put(...singles("p", 1));
  cluster.react();
  expect(placed).toEqual([0, 1]);
});
