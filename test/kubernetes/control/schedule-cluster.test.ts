import { Readable } from "node:stream";
import { expect, test } from "vitest";
import type { Action } from "../../../src/kubernetes/cache/action.js";
import { ApiError } from "../../../src/kubernetes/control/api.js";
import { scheduleCluster } from "../../../src/kubernetes/control/schedule-cluster.js";
import { Shim } from "../../../src/kubernetes/reconcile/shim.js";
import { defaultConfig } from "../../../src/protocol/config/index.js";
import { type Asked, fakeApi } from "./fake-api.js";

const settings = { schedulerName: "ganger", gatherMs: 0, startGate: "fit" } as const;

/** A cluster with one node and these pods; anything else is up to the test. */
function aCluster(pods: number, answer: (asked: Asked) => unknown) {
  const container = { name: "main", resources: { requests: { cpu: "1" } } };
  const lists: Readonly<Record<string, object[]>> = {
    "/api/v1/nodes": [
      { metadata: { name: "n1" }, status: { allocatable: { cpu: "1000", pods: "1000" } } },
    ],
    "/api/v1/pods": Array.from({ length: pods }, (_, i) => ({
      metadata: { namespace: "lab", name: `p${i}`, uid: `uid-${i}` },
      spec: { schedulerName: "ganger", containers: [container] },
    })),
  };
  return fakeApi(
    (asked) => answer(asked) ?? { items: lists[asked.path.replace(/\?.*/, "")] ?? [] },
    async (_, { signal } = {}) => {
      const stream = new Readable({ read: () => {} });
      signal?.addEventListener("abort", () => stream.destroy(new Error("stopped")));
      return stream;
    },
  );
}

test("when the lease is lost nothing more is sent, and what is under way ends first", async () => {
  const held: (() => void)[] = [];
  const api = aCluster(100, ({ path }) =>
    path.endsWith("/binding") ? new Promise((resolve) => held.push(() => resolve({}))) : undefined,
  );
  const stop = new AbortController();
  let mayAct = true;
  let hasEnded = false;
  const running = scheduleCluster(api, new Shim(settings, defaultConfig()), {
    queues: { namespace: "ganger", names: [] },
    mayAct: () => mayAct,
    signal: stop.signal,
  }).then(() => {
    hasEnded = true;
  });
  await expect.poll(() => held.length).toBeGreaterThan(0);
  const sent = held.length;
  mayAct = false;
  stop.abort();
  await new Promise((resolve) => setTimeout(resolve, 50));
  expect(hasEnded).toBe(false);
  for (const answer of held) answer();
  await running;
  expect(held.length).toBe(sent);
  expect(sent).toBeLessThan(100);
});

test("a server that fails at the start is asked again", async () => {
  const failures = [new ApiError(503, "not yet"), new ApiError(null, "hung up")];
  const api = aCluster(1, ({ path }) => {
    const failure = path.startsWith("/apis/scheduling") ? failures.shift() : undefined;
    if (failure !== undefined) throw failure;
  });
  const stop = new AbortController();
  const faults: string[] = [];
  await scheduleCluster(api, new Shim(settings, defaultConfig()), {
    queues: { namespace: "ganger", names: [] },
    mayAct: () => true,
    signal: stop.signal,
    onFault: ({ message }) => faults.push(message),
    onDone: () => stop.abort(),
  });
  expect(faults).toEqual(["not yet", "hung up"]);
});

test("a pod is preempted to reclaim a guarantee", async () => {
  const podIn = (queue: string, name: string, nodeName?: string) => ({
    metadata: { namespace: "lab", name, uid: name, labels: { queue: `root.${queue}` } },
    spec: {
      schedulerName: "ganger",
      nodeName,
      containers: [{ name: "main", resources: { requests: { cpu: "1000" } } }],
    },
  });
  const queues = [{ name: "lab" }, { name: "prod", resources: { guaranteed: { vcore: 1000 } } }];
  const root = { name: "root", submitacl: "*", queues };
  const file = { partitions: [{ name: "default", queues: [root] }] };
  const map = { metadata: { name: "q" }, data: { "queues.yaml": JSON.stringify(file) } };
  const api = aCluster(0, ({ method, path }) => {
    if (path.startsWith("/api/v1/pods?"))
      return { items: [podIn("lab", "a", "n1"), podIn("prod", "b")] };
    if (path.includes("configmaps")) return { items: [map] };
    return method === "GET" ? undefined : {};
  });
  const stop = new AbortController();
  const done: Action[] = [];
  await scheduleCluster(api, new Shim(settings, defaultConfig()), {
    queues: { namespace: "ganger", names: ["q"] },
    mayAct: () => true,
    signal: stop.signal,
    onDone: (action) => {
      done.push(action);
      stop.abort();
    },
  });
  expect(done).toMatchObject([{ kind: "evict", pod: { name: "a" }, cause: "Preempted" }]);
  const deleted = api.asked.filter(({ method }) => method === "DELETE");
  expect(deleted).toMatchObject([{ path: "/api/v1/namespaces/lab/pods/a" }]);
});
