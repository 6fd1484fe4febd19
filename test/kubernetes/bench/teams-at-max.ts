import type { ServerResponse } from "node:http";
import type { Json } from "../bed/api.js";
import * as objects from "../support/objects.js";
import type { FullClusterOptions } from "./full-cluster.js";
import { type Collection, type MockCluster, renderRun, runOnMock } from "./mock-server.js";
import type { GangerSide } from "./sides.js";

const { gpu, merge, runningOn } = objects;
const [nodesPerTeam, backlogPerTeam, probeEveryMs] = [50, 250, 2000];
const range = (length: number) => Array.from({ length }, (_, i) => i);

/** Prints how long pods that fit wait while the preemption delays of a backlog end. Fails if a lease is lost. */
export async function measureTeamsAtMax(
  sides: readonly GangerSide[],
  { nodes, seconds }: FullClusterOptions,
): Promise<void> {
  for (const side of sides) {
    const cluster = new TeamsAtMax(nodes);
    const endsAt = performance.now() + 1000 * seconds;
    const timer = setInterval(
      () => performance.now() + probeEveryMs < endsAt && cluster.probe(),
      probeEveryMs,
    ).unref();
    const run = await runOnMock(cluster, () => performance.now() > endsAt, side);
    clearInterval(timer);
    console.log(
      `${side.name}: ${cluster.render()}; ${run.cpuSeconds} s of CPU time, ${renderRun(run)}`,
    );
    if (run.log.includes("lost the lease") || run.longestLeaseGapMs >= 10_000) process.exitCode = 1;
  }
}

/**
 * Each team fills all but one of its nodes, which is its max, with pods without a run-time limit, and
 * has a backlog. From the first binding on, a further queue submits small pods with a limit.
 */
class TeamsAtMax implements MockCluster {
  private readonly teams: string[];
  private readonly listed: Json[];
  private readonly probes = new Map<string, { pod: Json; createdAt: number; boundAt?: number }>();
  private stream: ServerResponse | undefined;
  private version = 1;

  constructor(private readonly nodeCount: number) {
    this.teams = range(Math.floor(nodeCount / nodesPerTeam)).map((i) => `team${i}`);
    this.listed = this.teams.flatMap((team, t) => [
      ...range(nodesPerTeam - 1).map((i) =>
        merge(podOf(`${team}-runs-${i}`, team, 8), runningOn(`n${t * nodesPerTeam + i}`)),
      ),
      ...range(backlogPerTeam).map((i) => podOf(`${team}-waits-${i}`, team, 2 ** (i % 4))),
    ]);
    this.listed.push(this.createProbe());
  }

  findCollection(path: string, query: URLSearchParams): Collection | undefined {
    const listing = (total: number, at: (i: number) => Json) => ({
      total,
      textAt: (i: number) => JSON.stringify(at(i)),
    });
    if (path === "/api/v1/nodes") return listing(this.nodeCount, (i) => objects.node(`n${i}`));
    if (path === "/api/v1/pods") return listing(this.listed.length, (i) => this.listed[i]);
    const isQueues = query.get("fieldSelector") === "metadata.name=yunikorn-configs";
    return isQueues ? listing(1, () => this.queueMap()) : undefined;
  }

  watch(path: string, _query: URLSearchParams, stream: ServerResponse): void {
    if (path === "/api/v1/pods") this.stream = stream;
  }

  write(_method: string, path: string, body: Json): void {
    const probe = this.probes.get(/([^/]+)\/binding$/.exec(path)?.[1] ?? "");
    if (probe === undefined) return;
    probe.boundAt = performance.now();
    this.send("MODIFIED", merge(probe.pod, runningOn(body.target.name)));
  }

  probe(): void {
    if (this.probes.get("probe-0")?.boundAt !== undefined) this.send("ADDED", this.createProbe());
  }

  render(): string {
    const probes = [...this.probes.values()];
    const [first = 0, ...waits] = probes.map(
      ({ createdAt, boundAt = performance.now() }) => (boundAt - createdAt) / 1000,
    );
    waits.sort((a, b) => a - b);
    const bound = probes.filter(({ boundAt }) => boundAt !== undefined).length;
    return (
      `${bound} of ${probes.length} pods bound, the first after ${first.toFixed(1)} s; the others waited ` +
      `${waits[waits.length >> 1]?.toFixed(2)} s in the median and ${waits.at(-1)?.toFixed(2)} s at most`
    );
  }

  private createProbe(): Json {
    const name = `probe-${this.probes.size}`;
    const pod = merge(podOf(name, "probes", 1), { spec: { activeDeadlineSeconds: 3600 } });
    this.probes.set(name, { pod, createdAt: performance.now() });
    return pod;
  }

  private send(type: string, pod: Json): void {
    const object = merge(pod, { metadata: { resourceVersion: `${++this.version}` } });
    this.stream?.write(`${JSON.stringify({ type, object })}\n`);
  }

  private queueMap(): Json {
    const max = { [gpu]: 8 * (nodesPerTeam - 1) };
    const teams = this.teams.map((name) => ({ name, resources: { guaranteed: max, max } }));
    const root = { name: "root", submitacl: "*", queues: [...teams, { name: "probes" }] };
    return objects.object("v1", "ConfigMap", "yunikorn-configs", {
      data: {
        "queues.yaml": JSON.stringify({ partitions: [{ name: "default", queues: [root] }] }),
      },
    });
  }
}

function podOf(name: string, queue: string, gpus: number): Json {
  const requests = { cpu: "1", [gpu]: `${gpus}` };
  const metadata = {
    uid: name,
    namespace: "default",
    creationTimestamp: new Date().toISOString(),
    ownerReferences: [{ kind: "Job", name, uid: name, controller: true }],
    labels: { queue: `root.${queue}` },
  };
  const container = objects.container(0, { resources: { requests, limits: requests } });
  return objects.pod(name, container, { metadata, status: { phase: "Pending" } });
}
