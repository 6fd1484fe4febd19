import { createHash } from "node:crypto";
import { expect, test } from "vitest";
import { ApiError } from "../../../src/kubernetes/control/api.js";
import { HistoryStore } from "../../../src/kubernetes/control/history-store.js";
import { historyOf } from "../../../src/kubernetes/reconcile/history.js";
import { ObjectCluster } from "../support/object-cluster.js";
import { inQueue, nodes, pod } from "../support/objects.js";
import { inPhase } from "../support/operator-pods.js";
import { fakeApi } from "./fake-api.js";

const hour = 3_600_000;
const queues = `
partitions:
  - name: default
    queues:
      - name: root
        submitacl: "*"
        properties: { fairshare.halflife: 7d }
        queues: [{ name: blue }, { name: red }]
`;

/** Blue has used the only node for a day. */
function usedCluster(): ObjectCluster {
  const cluster = new ObjectCluster([...nodes("a1"), pod("past", inQueue("blue"))], {}, queues);
  return cluster
    .wait(24 * hour)
    .patch("Pod/past", inPhase("Succeeded"))
    .wait(hour);
}

function storeWith(configMap: object, fail = () => undefined) {
  const notices: string[] = [];
  const api = fakeApi(({ body }) => fail() ?? Object.assign(configMap, body));
  return {
    api,
    notices,
    store: new HistoryStore(api, "ns", "ganger", (text) => notices.push(text)),
  };
}

test.each([
  [true, "red"],
  [false, "blue"],
])("a new leader that has the history (%s) serves %s first", async (hasHistory, first) => {
  const [cluster, configMap] = [usedCluster(), {}];
  const [old, next] = [storeWith(configMap), storeWith(configMap)];
  await old.store.load();
  await old.store.save(cluster.shim.state);
  const saved = historyOf(cluster.shim.state);
  const history = await next.store.load();
  expect([history, saved.runTimes.length, next.notices]).toMatchObject([saved, 1, []]);

  cluster.restart(hasHistory ? history : undefined);
  cluster.add(pod("blue", inQueue("blue")), pod("red", inQueue("red"))).wait(hour);
  expect(cluster.nodesOf(first)).toBe("a1");
});

test("an unchanged history is written once", async () => {
  const [{ state }, { store, api }] = [usedCluster().shim, storeWith({})];
  await store.load();
  await store.save(state);
  await store.save(state);
  expect(api.asked.map(({ method }) => method)).toEqual(["GET", "PATCH"]);
});

test("a damaged history is reported and replaced", async () => {
  const { store, notices, api } = storeWith({ binaryData: { ganger: "AAAA" } });
  expect(await store.load()).toBeUndefined();
  await store.save(usedCluster().shim.state);
  expect([notices.length, api.asked.at(-1).method]).toEqual([1, "PATCH"]);
});

test("a history that could not be fetched is not overwritten", async () => {
  const { store, api } = storeWith({}, () => {
    throw new ApiError(500, "down");
  });
  await store.load();
  await store.save(usedCluster().shim.state);
  expect(api.asked.map(({ method }) => method)).toEqual(["GET"]);
});

test("a history is fetched again after a server error, applied and then saved", async () => {
  const [cluster, configMap] = [usedCluster(), {}];
  const old = storeWith(configMap).store;
  await old.load();
  await old.save(cluster.shim.state);
  let isDown = true;
  const { store, api } = storeWith(configMap, () => {
    if (isDown) throw new ApiError(503, "down");
  });
  cluster.restart(await store.load());
  cluster.add(pod("brief", inQueue("red"))).wait(60_000);
  await store.save(cluster.shim.state);
  isDown = false;
  cluster.shim.history = await store.retryLoad(new AbortController().signal);
  cluster.add(pod("blue", inQueue("blue")), pod("red", inQueue("red")));
  expect(cluster.patch("Pod/brief", inPhase("Succeeded")).nodesOf("red")).toBe("a1");
  await store.save(cluster.shim.state);
  expect(api.asked.map(({ method }) => method)).toEqual(["GET", "GET", "PATCH"]);
});

test("the holder of a reservation is saved until it has none", async () => {
  const cluster = new ObjectCluster([...nodes("a1"), pod("first"), pod("next")]).wait(hour);
  const configMap = {};
  const { store } = storeWith(configMap);
  await store.load();
  const saved = async () => {
    await store.save(cluster.shim.state);
    return (await storeWith(configMap).store.load()).holders;
  };
  expect(await saved()).toEqual(["default/Pod/next/next-0"]);
  cluster.delete("Pod/next");
  expect(await saved()).toBeUndefined();
});

test("the next leader reads a saved turn, and clears it even if it has no other history", async () => {
  const [{ state }, configMap] = [new ObjectCluster(nodes("a1")).shim, {}];
  const turns = [
    {
      id: "a/train",
      leaf: "root.a",
      submittedAt: 0,
      workloads: ["uid"],
      total: { pods: 2 },
      isOutranked: false,
    },
  ];
  const [old, next] = [storeWith(configMap).store, storeWith(configMap).store];
  await old.load();
  await old.save(state, turns);
  expect((await next.load()).turns).toEqual(turns);
  await next.save(state);
  expect((await next.load()).turns).toBeUndefined();
});

/** Queues whose names cannot be compressed. */
function manyQueues(count: number) {
  const nameOf = (i: number) => `q${createHash("sha256").update(`${i}`).digest("hex").slice(4)}`;
  const list = Array.from({ length: count }, (_, i) => ({ name: nameOf(i) }));
  const config = { partitions: [{ name: "default", root: { name: "root", queues: list } }] };
  return { config, checksum: "sum" };
}

test.each([
  ["5,000 queues are saved", 5000, Infinity, true],
  ["queues above 1 MiB are left out", 36_000, Infinity, false],
  ["so are queues that another scheduler's key leaves no space for", 5000, 50_000, false],
])("%s", async (_, count, freeBytes, fits) => {
  const [{ state }, configMap, notices] = [usedCluster().shim, {}, []];
  const api = fakeApi(({ body }) => {
    if (JSON.stringify(body ?? "").length > freeBytes) throw new ApiError(422, "Too long");
    return Object.assign(configMap, body);
  });
  const store = new HistoryStore(api, "ns", "ganger", (text) => notices.push(text));
  await store.load();
  for (let i = 0; i < 2; i++) await store.save(state, [], manyQueues(count));
  const history = await store.load();
  expect(history).toMatchObject(historyOf(state));
  expect(history.queues?.checksum).toBe(fits ? "sum" : undefined);
  expect(notices).toHaveLength(fits ? 0 : 1);
});

test("the leaves of the applications are left out before the queues", async () => {
  const [{ state }, configMap, notices] = [usedCluster().shim, {}, []];
  const api = fakeApi(({ body }) => {
    if (JSON.stringify(body ?? "").length > 10_000) throw new ApiError(422, "Too long");
    return Object.assign(configMap, body);
  });
  const store = new HistoryStore(api, "ns", "ganger", (text) => notices.push(text));
  const leafOf = (_, i) => ({ id: `a/${i}`, path: "root.a", isDynamic: false, workloads: [i] });
  await store.load();
  for (const [count, kept] of [
    [10, 10],
    [5000, 0],
  ]) {
    await store.save(state, [], {
      ...manyQueues(1),
      leaves: Array.from({ length: count }, leafOf),
    });
    expect((await store.load()).queues.leaves).toHaveLength(kept);
  }
  expect(notices).toEqual([expect.stringContaining("by the present rules")]);
});

test("saved queues that are invalid cost no other part of the history", async () => {
  const [{ state }, { store }] = [usedCluster().shim, storeWith({})];
  await store.load();
  await store.save(state, [], { config: { partitions: [{}] }, checksum: null });
  expect(await store.load()).toEqual({ format: 1, ...historyOf(state) });
});

test("a save that waits for an earlier one is dropped if the lease is lost meanwhile", async () => {
  const { state } = usedCluster().shim;
  let writes = 0;
  const api = fakeApi(({ method }) => {
    if (method === "PATCH") writes++;
    return {};
  });
  const store = new HistoryStore(api, "ns", "ganger", expect.unreachable, () => writes === 0);
  await store.load();
  await Promise.all([store.save(state), store.save(state, [], manyQueues(1))]);
  expect(writes).toBe(1);
});
