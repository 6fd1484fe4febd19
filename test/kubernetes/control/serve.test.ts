import { afterEach, describe, expect, test } from "vitest";
import { advance } from "../../../src/core/advance.js";
import { createState } from "../../../src/core/create-state.js";
import type { GaugeSource } from "../../../src/kubernetes/control/gauges.js";
import { Metrics } from "../../../src/kubernetes/control/metrics.js";
import { serve } from "../../../src/kubernetes/control/serve.js";
import {
  aConfig,
  aGang,
  aNode,
  anApplication,
  anAsk,
  aPlaceholder,
} from "../../../src/testing/index.js";
import type { Listening } from "../../../src/watch/status/listen.js";

let listening: Listening | undefined;

afterEach(async () => {
  await listening?.stop();
  listening = undefined;
});

async function start(isReady: boolean, metrics = new Metrics(boundPods)) {
  const address = "127.0.0.1";
  listening = await serve({ address, port: 0, isReady: () => isReady, metrics });
  const { port } = listening;
  return async (path: string, method = "GET") => {
    const response = await fetch(`http://${address}:${port}${path}`, { method });
    return [response.status, await response.text()] as const;
  };
}

function boundPods(): GaugeSource {
  const config = aConfig("root.a max vcore=4500 gpu=0");
  const requests = [
    aNode("n1", "vcore=6000 memory=64"),
    anApplication("app"),
    anAsk("app", "k", "vcore=3000 memory=10"),
    aGang("gang", "vcore=4000"),
    aPlaceholder("gang", "p", "vcore=4000", "tg"),
  ];
  const { state } = advance(createState({ config }), { requests }, 0);
  const full = { queue: "root.a", kind: "account-full" };
  return { state, isLeader: true, waiting: [full, { ...full, kind: "no-node" }, full] };
}

describe("the HTTP endpoint", () => {
  test("healthy, ready", async () => {
    const get = await start(true);
    expect(await get("/healthz")).toEqual([200, "ok\n"]);
    expect(await get("/readyz?verbose")).toEqual([200, "ok\n"]);
  });

  test("not ready, nothing else", async () => {
    const get = await start(false);
    expect(await get("/readyz")).toEqual([503, "not yet\n"]);
    expect(await get("/")).toEqual([404, expect.stringContaining("/metrics")]);
    expect(await get("/healthz", "POST")).toEqual([405, expect.anything()]);
  });

  test("metrics", async () => {
    const metrics = new Metrics(boundPods);
    metrics.bound(2);
    metrics.reacted(0.002);
    metrics.failed(409);
    metrics.failed(null);
    const get = await start(true, metrics);
    await get("/metrics");
    const [status, text] = await get("/metrics");
    expect(status).toBe(200);
    const values = text.split("\n").filter((line) => /^[^#]/.test(line) && !/_bucket/.test(line));
    expect(values.sort()).toEqual([
      'ganger_api_errors_total{status="409"} 1',
      'ganger_api_errors_total{status="none"} 1',
      "ganger_binding_seconds_count 1",
      "ganger_binding_seconds_sum 2",
      'ganger_gangs_waiting{queue="root.a"} 1',
      "ganger_leader 1",
      'ganger_pods_pending{queue="root.a",obstacle="account-full"} 2',
      'ganger_pods_pending{queue="root.a",obstacle="no-node"} 1',
      'ganger_queue_max{queue="root",resource="memory"} 64',
      'ganger_queue_max{queue="root",resource="vcore"} 6',
      'ganger_queue_max{queue="root.a",resource="gpu"} 0',
      'ganger_queue_max{queue="root.a",resource="vcore"} 4.5',
      'ganger_queue_used{queue="root",resource="memory"} 10',
      'ganger_queue_used{queue="root",resource="vcore"} 3',
      'ganger_queue_used{queue="root.a",resource="memory"} 10',
      'ganger_queue_used{queue="root.a",resource="vcore"} 3',
      "ganger_queues_rejected 0",
      "ganger_reaction_seconds_count 1",
      "ganger_reaction_seconds_sum 0.002",
      "ganger_recording_stopped 0",
      'ganger_scale_up_timeouts_total{queue="root.a"} 0',
    ]);
  });

  test("an error during a scrape gives status 500", async () => {
    const broken = new Metrics(() => {
      throw new RangeError("no state");
    });
    const get = await start(true, broken);
    expect(await get("/metrics")).toEqual([500, "RangeError: no state\n"]);
  });
});
