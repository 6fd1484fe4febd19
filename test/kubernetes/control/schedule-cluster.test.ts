import { Readable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import type { Action } from "../../../src/kubernetes/cache/action.js";
import { ApiError } from "../../../src/kubernetes/control/api.js";
import { scheduleCluster } from "../../../src/kubernetes/control/schedule-cluster.js";
import { Shim } from "../../../src/kubernetes/reconcile/shim.js";
import { defaultConfig } from "../../../src/protocol/config/index.js";
import { leafFile } from "../../support/queue-files.js";
import { slow } from "../../support/tiers.js";
import type { Json } from "../bed/api.js";
import { type Asked, fakeApi } from "./fake-api.js";

const settings = { schedulerName: "ganger", gatherMs: 0, startGate: "fit" } as const;

/** A cluster with one node and these pods; anything else is up to the test. */
function aCluster(
  pods: number,
  answer: (asked: Asked) => unknown,
  watches = new Map<string, Readable>(),
) {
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
    async (path, { signal } = {}) => {
      const stream = new Readable({ read: () => {} });
      signal?.addEventListener("abort", () => stream.destroy(new Error("stopped")));
      watches.set(path.replace(/\?.*/, ""), stream);
      return stream;
    },
  );
}

test(
  "when the lease is lost nothing more is sent, and what is under way ends first",
  slow,
  async () => {
    const held: (() => void)[] = [];
    const api = aCluster(100, ({ path }) =>
      path.endsWith("/binding")
        ? new Promise((resolve) => held.push(() => resolve({})))
        : undefined,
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
  },
);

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

test("a pod is preempted to reclaim a guarantee", slow, async () => {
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

/** Schedules a cluster until the test ends. */
function running(pods: number, answer: (asked: Asked) => unknown = () => undefined) {
  const watches = new Map<string, Readable>();
  const api = aCluster(pods, answer, watches);
  const stop = new AbortController();
  const reports: string[] = [];
  const ended = scheduleCluster(api, new Shim(settings, defaultConfig()), {
    queues: { namespace: "ganger", names: [] },
    mayAct: () => true,
    signal: stop.signal,
    onReport: (reason) => reports.push(reason),
  });
  onTestFinished(() => {
    stop.abort();
    return ended;
  });
  const posted = (suffix: string): Json[] =>
    api.asked.filter(({ path }) => path.endsWith(suffix)).map(({ body }) => body);
  const send = (type: string, name: string, schedulerName: string, cpu: number): void => {
    const spec = {
      schedulerName,
      nodeName: "n1",
      containers: [{ resources: { requests: { cpu } } }],
    };
    const object = { metadata: { namespace: "lab", name, uid: name }, spec };
    watches.get("/api/v1/pods")?.push(`${JSON.stringify({ type, object })}\n`);
  };
  return { posted, reports, send, watches };
}

const patiently = { timeout: 10_000 };

test("Scheduled events are written once no binding is under way", async () => {
  let finish = (): void => {};
  const slow = new Promise((resolve) => {
    finish = () => resolve({});
  });
  const { posted } = running(3, ({ path }) => (path.endsWith("p2/binding") ? slow : undefined));
  await expect.poll(() => posted("/binding"), patiently).toHaveLength(3);
  await sleep(100);
  const early = posted("/events");
  finish();
  expect(early).toEqual([]);
  await expect.poll(() => posted("/namespaces/lab/events"), patiently).toHaveLength(3);
  expect(posted("/events")[0]).toMatchObject({
    type: "Normal",
    reason: "Scheduled",
    message: "Assigned lab/p0 to n1",
    involvedObject: { kind: "Pod", namespace: "lab", name: "p0", uid: "uid-0" },
  });
});

test("a binding is not retried while another scheduler has filled the node", slow, async () => {
  const { posted, send } = running(1, ({ path }) => {
    if (!path.endsWith("/binding") || posted("/binding").length > 1) return undefined;
    send("ADDED", "intruder", "default-scheduler", 1000);
    throw new ApiError(429, "later", 200);
  });
  await expect.poll(() => posted("/binding"), patiently).toHaveLength(1);
  await sleep(800);
  expect(posted("/binding")).toHaveLength(1);
  send("DELETED", "intruder", "default-scheduler", 1000);
  await expect.poll(() => posted("/binding"), patiently).toHaveLength(2);
});

test("a node is reported each time that it becomes overcommitted", async () => {
  const { posted, reports, send, watches } = running(0);
  await expect.poll(() => watches.has("/api/v1/pods"), patiently).toBe(true);
  send("ADDED", "ours", "ganger", 1000);
  send("ADDED", "theirs", "default-scheduler", 500);
  await expect.poll(() => posted("/namespaces/default/events"), patiently).toHaveLength(1);
  send("MODIFIED", "theirs", "default-scheduler", 600);
  await sleep(300);
  expect(reports).toEqual([
    expect.stringContaining('node "n1" is overcommitted: its pods request 1500 of 1000 vcore'),
  ]);
  expect(posted("/events")).toMatchObject([
    { reason: "Overcommitted", message: reports[0], involvedObject: { kind: "Node", name: "n1" } },
  ]);
  send("DELETED", "theirs", "default-scheduler", 600);
  await sleep(300);
  send("ADDED", "next", "default-scheduler", 1);
  await expect.poll(() => reports, patiently).toHaveLength(2);
});

test("the warnings of the queues are logged once, also that of a quota on gpu", async () => {
  const leaf = { resources: { max: { gpu: 2 } }, properties: { "preemption.polcy": "disabled" } };
  const data = { "queues.yaml": JSON.stringify(leafFile(leaf)) };
  const node = { metadata: { name: "n1" }, status: { allocatable: { "nvidia.com/gpu": "8" } } };
  const api = aCluster(0, ({ path }) => {
    if (path.includes("/configmaps")) return { items: [{ metadata: { name: "queues" }, data }] };
    return path.startsWith("/api/v1/nodes") ? { items: [node] } : undefined;
  });
  const stop = new AbortController();
  const notices: string[] = [];
  const running = scheduleCluster(api, new Shim(settings, defaultConfig()), {
    queues: { namespace: "ganger", names: ["queues"] },
    mayAct: () => true,
    signal: stop.signal,
    onNotice: (message) => notices.push(message),
  });
  onTestFinished(() => {
    stop.abort();
    return running;
  });
  await expect
    .poll(() => notices)
    .toEqual([
      expect.stringContaining("did you mean preemption.policy? (WARN_PROPERTY_NAME, line 1)"),
      expect.stringContaining('write "nvidia.com/gpu" in the queues'),
    ]);
});
