import { Readable } from "node:stream";
import { gzipSync } from "node:zlib";
import { afterEach, expect, onTestFinished, test, vi } from "vitest";
import { Replica } from "../../../src/kubernetes/control/replica.js";
import { historyOf } from "../../../src/kubernetes/reconcile/history.js";
import * as waitingPods from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import { Forecast } from "../../../src/query/forecast.js";
import { slow } from "../../support/tiers.js";
import type { Json } from "../bed/api.js";
import { ObjectCluster } from "../support/object-cluster.js";
import { merge, nodes, pod, runningOn } from "../support/objects.js";
import { inPhase } from "../support/operator-pods.js";
import { fakeApi } from "./fake-api.js";

const hour = 3_600_000;

afterEach(() => void vi.restoreAllMocks());

/** The ConfigMap of a previous leader, which has seen three runs of an hour. */
function savedHistory(): Json {
  const cluster = new ObjectCluster(nodes("a1"));
  for (const name of ["p1", "p2", "p3"])
    cluster.add(pod(name)).wait(hour).patch(`Pod/${name}`, inPhase("Succeeded"));
  const text = JSON.stringify({ format: 1, ...historyOf(cluster.shim.state) });
  return { binaryData: { ganger: gzipSync(text).toString("base64") } };
}

/** Leads a cluster in which a pod has just started and another waits. Returns the latter's messages. */
function lead(): { messages: string[]; replica: Replica; finish: () => void } {
  const since = new Date().toISOString();
  const now = (uid: string) => ({
    metadata: { uid, namespace: "default", creationTimestamp: since },
  });
  const running = pod("running", now("1"), runningOn("a1"), { status: { startTime: since } });
  const lists: Json = { nodes: nodes("a1"), pods: [running, pod("next", now("2"))] };
  const [history, messages] = [savedHistory(), [] as string[]];
  let podWatch: Readable | undefined;
  const api = fakeApi(
    ({ path, body }: Json) => {
      if (path.endsWith("/next/status")) messages.push(body.status.conditions[0].message);
      if (path.endsWith("/ganger-history")) return history;
      return { items: lists[path.replace(/^\/api\/v1\/|\?.*/g, "")] ?? [] };
    },
    async (path, { signal } = {}) => {
      const stream = new Readable({ read: () => {} });
      if (path.startsWith("/api/v1/pods")) podWatch = stream;
      signal?.addEventListener("abort", () => stream.destroy(new Error("stopped")));
      return stream;
    },
  );
  const queues = { namespace: "ganger", names: [] };
  const settings = { schedulerName: "ganger", gatherMs: 0, startGate: "fit", queues } as const;
  const stop = new AbortController();
  const replica = new Replica(api, settings, {});
  const leading = replica.lead(() => true, stop.signal);
  onTestFinished(() => {
    stop.abort();
    return leading;
  });
  const finished = { type: "MODIFIED", object: merge(running, inPhase("Succeeded")) };
  return { messages, replica, finish: () => podWatch?.push(`${JSON.stringify(finished)}\n`) };
}

const timeout = 20_000;

test("a new leader writes a likely start from the saved run history", { timeout }, async () => {
  const begunAt = Date.now();
  const { messages } = lead();
  await expect.poll(() => messages, { timeout }).toHaveLength(1);
  const [, time] = /position 1 in queue \S+, likely to start at (.*?) UTC/.exec(messages[0]) ?? [];
  expect((Date.parse(`${time}Z`) - begunAt) / hour).toBeCloseTo(1, 1);
});

test("the metrics count a job that a new leader sees finish", { timeout }, async () => {
  const { messages, replica, finish } = lead();
  await expect.poll(() => messages, { timeout }).toHaveLength(1);
  finish();
  await expect
    .poll(() => replica.metrics.render(), { timeout })
    .toContain('yunikorn_scheduler_application_total{state="completed"} 1');
});

test("a forecast does not wait for the pending reasons of a long backlog", {
  timeout,
}, async () => {
  vi.spyOn(waitingPods, "causesInSteps").mockImplementation(function* (shim) {
    const hasAsks = [...(shim.book.partition?.applications.rows() ?? [])].some((a) => a.asks.size);
    while (hasAsks) yield [];
  });
  const run = vi.spyOn(Forecast.prototype, "run");
  const { messages } = lead();
  await expect.poll(() => run.mock.calls.length, { timeout }).toBeGreaterThan(0);
  expect(messages).toEqual([]);
});

test("reasons that took long to compute are written before the next are due", {
  ...slow,
  timeout,
}, async () => {
  const [explain, now] = [waitingPods.explainPods, performance.now.bind(performance)];
  let costlyPasses = 0;
  vi.spyOn(performance, "now").mockImplementation(() => now() + costlyPasses * 60_000);
  vi.spyOn(waitingPods, "explainPods").mockImplementation((...args) => {
    const pods = explain(...args);
    if (pods.length > 0) costlyPasses++;
    return pods;
  });
  const { messages } = lead();
  await expect.poll(() => messages, { timeout }).toHaveLength(1);
  expect(costlyPasses).toBe(1);
});

test("an earlier reason is not written after a binding, a deletion or another nomination", () => {
  const cluster = new ObjectCluster([])
    .add(pod("bound"))
    .wait(1000)
    .add(pod("deleted"), pod("waits"));
  const before = waitingPods.waitingPods(cluster.shim, cluster.now);
  expect(before).toHaveLength(3);
  cluster.add(...nodes("a1")).delete("Pod/deleted");
  const holds = (each) => waitingPods.isStillWaiting(cluster.shim.book, each);
  expect(before.filter(holds).map(({ name }) => name)).toEqual(["waits"]);
  expect(before.some((each) => holds({ ...each, nominatedNodeName: "a1" }))).toBe(false);
});
