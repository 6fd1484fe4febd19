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
