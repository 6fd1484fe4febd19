import type { ChildProcess } from "node:child_process";
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { createServer, type IncomingMessage, type ServerResponse } from "node:http";
import { join } from "node:path";
import { json } from "node:stream/consumers";
import { setTimeout as sleep } from "node:timers/promises";
import type { Json } from "../bed/api.js";
import { findPorts, openProcesses } from "../bed/processes.js";
import { plain } from "./sides.js";

/** The objects of a list. */
export interface Collection {
  readonly total: number;
  /** One object as JSON. The scheduler waits meanwhile. */
  readonly textAt: (i: number) => string;
}

/** The contents of a mock API server. */
export interface MockCluster {
  /** Undefined: the collection is empty, or its API group is not installed. */
  findCollection(path: string, query: URLSearchParams): Collection | undefined;
  /** Receives each write request, all of which succeed. */
  write(method: string, path: string, body: Json): void;
  /** Receives each watch; its events are lines written to `stream`. */
  watch?(path: string, query: URLSearchParams, stream: ServerResponse): void;
}

/** What was observed of a scheduler on a mock server. */
export interface MockRun {
  readonly startedAt: number;
  /** Linux only. */
  readonly peakMiB: number;
  readonly cpuSeconds: number;
  readonly longestLeaseGapMs: number;
  readonly log: string;
}

/** Runs `ganger kubernetes` on a loopback mock until `isOver`, which is polled. */
export async function runOnMock(
  cluster: MockCluster,
  isOver: (scheduler: ChildProcess) => boolean,
  side = plain,
): Promise<MockRun> {
  const mock = new MockServer(cluster);
  const [port] = await findPorts(1);
  const server = createServer((request, response) =>
    mock.answer(request, response).catch((error) => {
      // The scheduler aborts requests when it loses its lease.
      if (!request.readableAborted) throw error;
    }),
  );
  // A busy scheduler would notice too late that an idle connection was closed.
  server.keepAliveTimeout = 0;
  await once(server.listen(port, "127.0.0.1"), "listening");
  const processes = await openProcesses();
  try {
    const kubeconfig = join(processes.folder, "kubeconfig");
    await writeFile(kubeconfig, kubeconfigOf(`http://127.0.0.1:${port}`));
    const startedAt = performance.now();
    const scheduler = await side.start({ ...processes, kubeconfig });
    const readLog = () => readFile(join(processes.folder, "ganger.log"), "utf8");
    while (!isOver(scheduler)) {
      await sleep(200);
      if (scheduler.exitCode === null && scheduler.signalCode === null) continue;
      throw new Error(`the scheduler has exited:\n${(await readLog()).slice(-2000)}`);
    }
    const status = await readFile(`/proc/${scheduler.pid}/status`, "utf8");
    const peakMiB = Math.round(Number(/VmHWM:\s*(\d+)/.exec(status)?.[1]) / 1024);
    const gaps = mock.renewals.map((at, i, all) => (all[i + 1] ?? performance.now()) - at);
    return {
      startedAt,
      peakMiB,
      cpuSeconds: cpuSecondsOf(scheduler),
      longestLeaseGapMs: Math.max(...gaps),
      log: await readLog(),
    };
  } finally {
    await processes.stop();
    server.closeAllConnections();
    server.close();
  }
}

/** The CPU time that all threads of a running process have used. Linux only. */
export function cpuSecondsOf({ pid }: ChildProcess): number {
  const stat = readFileSync(`/proc/${pid}/stat`, "utf8").split(" ");
  // User and system time, in hundredths of a second.
  return (Number(stat[13]) + Number(stat[14])) / 100;
}

/** The peak memory and the longest gap between lease renewals, as text. */
export function renderRun({ peakMiB, longestLeaseGapMs }: MockRun): string {
  const gap = (longestLeaseGapMs / 1000).toFixed(1);
  return `peak ${peakMiB} MiB, longest gap between lease renewals ${gap} s (limit 10 s)`;
}

function kubeconfigOf(server: string): string {
  return JSON.stringify({
    clusters: [{ name: "mock", cluster: { server, "insecure-skip-tls-verify": true } }],
    contexts: [{ name: "mock", context: { cluster: "mock" } }],
    "current-context": "mock",
  });
}

/** Serves lists in pages, watches and the lease. */
class MockServer {
  readonly renewals: number[] = [];
  private lease: Json | undefined;

  constructor(private readonly cluster: MockCluster) {}

  async answer(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    const { pathname: path, searchParams: query } = new URL(request.url ?? "", "http://127.0.0.1");
    if (query.has("watch")) {
      response.flushHeaders();
      return this.cluster.watch?.(path, query, response);
    }
    if (path.includes("/leases")) return this.answerLease(request, response);
    if (request.method !== "GET") {
      const body = await json(request);
      if (!query.has("dryRun")) this.cluster.write(request.method ?? "", path, body);
      return response.end(JSON.stringify(body));
    }
    const list = this.cluster.findCollection(path, query);
    if (list === undefined && path.startsWith("/apis/")) return response.writeHead(404).end("{}");
    const total = list?.total ?? 0;
    const from = Number(query.get("continue"));
    const to = Math.min(total, from + Number(query.get("limit") ?? total));
    const items = Array.from({ length: to - from }, (_, i) => list?.textAt(from + i));
    const metadata = { resourceVersion: "1", continue: to < total ? `${to}` : "" };
    return response.end(`{"metadata":${JSON.stringify(metadata)},"items":[${items.join(",")}]}`);
  }

  private async answerLease(request: IncomingMessage, response: ServerResponse): Promise<unknown> {
    if (request.method !== "GET") {
      const next: Json = await json(request);
      if (next.metadata.resourceVersion !== this.lease?.metadata.resourceVersion)
        return response.writeHead(409).end("{}");
      next.metadata.resourceVersion = `${this.renewals.push(performance.now())}`;
      this.lease = next;
    }
    return response.writeHead(this.lease ? 200 : 404).end(JSON.stringify(this.lease ?? {}));
  }
}
