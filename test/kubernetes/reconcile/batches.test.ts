import { expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import type { ObjectCluster } from "../support/object-cluster.js";
import { container, nodes, pods } from "../support/objects.js";
import { clusterOf, group, inGroup } from "../support/operator-pods.js";
import { urgent, urgentCluster } from "../support/urgent-queue.js";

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

test("the bindings of up to ten calls that only place pods are returned together", () => {
  const cluster = clusterOf("a1 a2 a3");
  const batches = watchBatches(cluster);
  cluster.add(...small(250));
  expect(batches).toMatchObject([
    { calls: 10, binds: 200, isBusy: true },
    { calls: 3, binds: 50 },
  ]);
});

test("the shim pauses after a call that preempts, however many pods that has placed", () => {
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
