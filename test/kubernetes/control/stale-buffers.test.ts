import { Readable } from "node:stream";
import { expect, onTestFinished, test, vi } from "vitest";
import { Forecaster } from "../../../src/host/forecaster.js";
import { Replica } from "../../../src/kubernetes/control/replica.js";
import { ScaleUps } from "../../../src/kubernetes/reconcile/scale-up/scale-ups.js";
import { inGang, merge, nodes, pods } from "../support/objects.js";
import { fakeApi } from "./fake-api.js";

const timeout = 30_000;

test("a plan from before a gang's start does not request its nodes again", {
  timeout,
}, async () => {
  const creationTimestamp = new Date().toISOString();
  const gang = pods("g", 2, inGang("g", 2)).map((pod, i) =>
    merge(pod, { metadata: { uid: `u${i}`, namespace: "default", creationTimestamp } }),
  );
  const replicas: number[] = [];
  const watches = new Map<string, Readable>();
  const kindOf = (path: string) => path.replace(/.*\/|\?.*/g, "");
  let buffer = null;
  const api = fakeApi(
    ({ method, path, body }) => {
      if (!path.includes("capacitybuffers"))
        return { metadata: {}, items: kindOf(path) === "pods" ? gang : [] };
      if (method === "GET") return { items: buffer ? [buffer] : [] };
      if (method === "PATCH") replicas.push(body.spec.replicas);
      buffer = merge(buffer ?? { metadata: { namespace: "default" }, status: {} }, body);
      return buffer;
    },
    async (path, { signal } = {}) => {
      const stream = new Readable({ read: () => {} });
      signal?.addEventListener("abort", () => stream.destroy(new Error("stopped")));
      watches.set(kindOf(path), stream);
      return stream;
    },
  );
  const [plan, prepare] = [
    vi.spyOn(ScaleUps.prototype, "plan"),
    vi.spyOn(Forecaster.prototype, "prepare"),
  ];
  const queues = { namespace: "ganger", names: [] };
  const settings = {
    schedulerName: "ganger",
    gatherMs: 0,
    startGate: "fit",
    queues,
    autoscaling: {},
  };
  const stop = new AbortController();
  const leading = new Replica(api, settings, {}).lead(() => true, stop.signal);
  let endForecast = null;
  onTestFinished(() => {
    vi.restoreAllMocks();
    stop.abort();
    endForecast?.();
    return leading;
  });
  const until = (isDone) => expect.poll(isDone, { timeout }).toBeTruthy();
  await until(() => replicas.length > 0);

  // The nodes arrive while the next plan waits for a forecast.
  prepare.mockImplementationOnce(() => {
    plan.mockClear();
    return new Promise((resolve) => {
      endForecast = resolve;
    });
  });
  await until(() => endForecast && plan.mock.calls.length > 0);
  for (const object of nodes("a1 a2"))
    watches.get("nodes").push(`${JSON.stringify({ type: "ADDED", object })}\n`);
  await until(() => api.asked.some(({ path }) => kindOf(path) === "binding"));
  endForecast();
  await until(() => plan.mock.calls.length > 1);
  expect(replicas).toEqual([2, 0]);
});
