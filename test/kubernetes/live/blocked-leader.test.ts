import { expect, onTestFinished, test } from "vitest";
// A thread cannot load the TypeScript sources.
import { openConfig, runScheduler } from "../../../dist/kubernetes/index.js";
import { startBed } from "../bed/start-bed.js";
import { until } from "../bed/until.js";

test("a leader keeps its lease while its event loop is blocked beyond the deadline", async () => {
  const bed = await startBed();
  onTestFinished(() => bed.stop());
  const { config } = await openConfig(bed.kubeconfig);
  const settings = {
    schedulerName: "ganger",
    gatherMs: 0,
    startGate: "fit",
    queues: { namespace: "default", names: [] },
    lease: { namespace: "default", name: "ganger" },
    identity: "a",
    listen: { address: "127.0.0.1", port: 0 },
  } as const;
  const log: string[] = [];
  const listener = { onReady: () => log.push("ready"), onNotice: (text: string) => log.push(text) };
  const stop = new AbortController();
  onTestFinished(() => stop.abort());
  const running = runScheduler(config, settings, listener, stop.signal);
  await until(async () => expect(log).toContain("ready"));
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 13_000);
  const resumedAt = Date.now();
  const path = "/apis/coordination.k8s.io/v1/namespaces/default/leases/ganger";
  await until(async () =>
    expect(Date.parse((await bed.api.get(path)).spec.renewTime)).toBeGreaterThanOrEqual(resumedAt),
  );
  stop.abort();
  await running;
  expect(log.filter((line) => line.includes("the lease"))).toEqual([]);
});
