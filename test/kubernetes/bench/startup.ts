import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import type { Json } from "../bed/api.js";
import { startGanger } from "../bed/ganger.js";
import { findPorts, openProcesses } from "../bed/processes.js";
import { until } from "../bed/until.js";
import { container, inTaskGroups, node, pod, runningOn } from "../support/objects.js";

const [podCount, nodeCount] = [150_000, 5000];

const uidOf = (text: string) => text.padStart(36, "0");

function jobAt(i: number, jobSize: number): Json {
  const name = `job-${i}`;
  const namespace = `team-${Math.floor((i * jobSize) / 3000)}`;
  const creationTimestamp = "2026-01-01T00:00:00Z";
  return {
    metadata: { name, namespace, uid: uidOf(name), resourceVersion: `${i + 1}`, creationTimestamp },
  };
}

/** A pod of about 5.5 kB. A third are finished, and the last one is pending. */
function podAt(i: number, jobSize: number): Json {
  const job = `job-${Math.floor(i / jobSize)}`;
  const env = Array.from({ length: 48 }, (_, n) => ({
    name: `SETTING_${n}`,
    value: `${i}-${n}`.padEnd(70, "x"),
  }));
  const metadata = {
    namespace: `team-${Math.floor(i / 3000)}`,
    uid: uidOf(`${i}`),
    resourceVersion: `${i + 1}`,
    labels: {
      "job-name": job,
      "controller-uid": uidOf(job),
      "batch.kubernetes.io/job-completion-index": `${i % jobSize}`,
    },
    ownerReferences: [{ kind: "Job", name: job, uid: uidOf(job), controller: true }],
  };
  const gang = jobSize > 1 ? inTaskGroups(job, [{ name: "workers", minMember: jobSize }]) : {};
  const state =
    i === podCount - 1
      ? {}
      : runningOn(`n${i % nodeCount}`, i < podCount / 3 ? "Succeeded" : "Running");
  return pod(`pod-${i}`, container(0, { env }), { metadata }, gang, state);
}

/** Serves lists in pages, watches that stay silent, and the lease. */
class MockServer {
  readonly renewals: number[] = [];
  boundAt: number | undefined;

  constructor(private readonly jobSize: number) {}

  async answer(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { pathname: path, searchParams: query } = new URL(request.url ?? "", "http://127.0.0.1");
    if (query.has("watch")) return response.flushHeaders();
    if (request.method !== "GET") {
      if (path.includes("/leases")) this.renewals.push(performance.now());
      if (path.endsWith("/binding")) this.boundAt = performance.now();
      return response.end(JSON.stringify(await json(request)));
    }
    const { jobSize } = this;
    const list = {
      "/api/v1/pods": { total: podCount, itemAt: (i: number) => podAt(i, jobSize) },
      "/api/v1/nodes": { total: nodeCount, itemAt: (i: number) => node(`n${i}`) },
      "/apis/batch/v1/jobs": {
        total: podCount / jobSize,
        itemAt: (i: number) => jobAt(i, jobSize),
      },
    }[path];
    if (list === undefined && path.startsWith("/apis/")) return response.writeHead(404).end("{}");
    const total = list?.total ?? 0;
    const from = Number(query.get("continue"));
    const to = Math.min(total, from + Number(query.get("limit") ?? total));
    const items = Array.from({ length: to - from }, (_, i) => list?.itemAt(from + i));
    return response.end(
      JSON.stringify({
        metadata: { resourceVersion: "1", continue: to < total ? `${to}` : "" },
        items,
      }),
    );
  }
}

/** Prints the peak memory (Linux only) and the longest gap between lease renewals. */
export async function measureStartup(): Promise<void> {
  for (const jobSize of [10, 1]) {
    const mock = new MockServer(jobSize);
    const [port] = await findPorts(1);
    const server = createServer((...exchange) => mock.answer(...exchange)).listen(
      port,
      "127.0.0.1",
    );
    await once(server, "listening");
    const processes = await openProcesses();
    try {
      const kubeconfig = join(processes.folder, "kubeconfig");
      const cluster = { server: `http://127.0.0.1:${port}`, "insecure-skip-tls-verify": true };
      const contexts = [{ name: "mock", context: { cluster: "mock" } }];
      await writeFile(
        kubeconfig,
        JSON.stringify({
          clusters: [{ name: "mock", cluster }],
          contexts,
          "current-context": "mock",
        }),
      );
      const startedAt = performance.now();
      const { pid } = startGanger({ ...processes, kubeconfig });
      const boundAt = await until(
        async () => mock.boundAt ?? Promise.reject(new Error("no pod was bound")),
        300_000,
      );
      await sleep(10_000);
      const peakKiB = Number(
        /VmHWM:\s*(\d+)/.exec(await readFile(`/proc/${pid}/status`, "utf8"))?.[1],
      );
      const gap = Math.max(
        ...mock.renewals.map((at, i, all) => (all[i + 1] ?? performance.now()) - at),
      );
      console.log(
        `${podCount} pods of ${JSON.stringify(podAt(0, jobSize)).length} bytes`,
        `in jobs of ${jobSize}:`,
        `first binding after ${((boundAt - startedAt) / 1000).toFixed(0)} s,`,
        `peak ${Math.round(peakKiB / 1024)} MiB,`,
        `longest gap between lease renewals ${(gap / 1000).toFixed(1)} s (limit 10 s)`,
      );
    } finally {
      await processes.stop();
      server.closeAllConnections();
      server.close();
    }
  }
}
