import type { ChildProcess } from "node:child_process";
import type { Json } from "../bed/api.js";
import { container, inTaskGroups, node, pod, runningOn } from "../support/objects.js";
import {
  type Collection,
  cpuSecondsOf,
  type MockCluster,
  renderRun,
  runOnMock,
} from "./mock-server.js";
import type { GangerSide } from "./sides.js";

const podsPerNode = 30;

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
function podAt(i: number, jobSize: number, nodeCount: number): Json {
  const podCount = podsPerNode * nodeCount;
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

/** Serializes all objects now, so that the measured start does not include that. */
function prepare(total: number, itemAt: (i: number) => Json): Collection {
  // Buffers are outside the heap, whose default limit the pods could exceed.
  const items = Array.from({ length: total }, (_, i) => Buffer.from(JSON.stringify(itemAt(i))));
  return { total, textAt: (i) => String(items[i]) };
}

/** Prints the time to the first binding, the peak memory and the longest gap between lease renewals. */
export async function measureStartup(
  sides: readonly GangerSide[],
  nodeCount: number,
): Promise<void> {
  const podCount = podsPerNode * nodeCount;
  for (const jobSize of [10, 1]) {
    const pods = prepare(podCount, (i) => podAt(i, jobSize, nodeCount));
    const collections = new Map([
      ["/api/v1/pods", pods],
      ["/api/v1/nodes", prepare(nodeCount, (i) => node(`n${i}`))],
      ["/apis/batch/v1/jobs", prepare(podCount / jobSize, (i) => jobAt(i, jobSize))],
    ]);
    for (const side of sides) {
      console.log(
        `${side.name}: ${podCount} pods of ${pods.textAt(0).length} bytes in jobs of ${jobSize}:`,
        await measureSide(side, collections),
      );
    }
  }
}

async function measureSide(
  side: GangerSide,
  collections: ReadonlyMap<string, Collection>,
): Promise<string> {
  let boundAt: number | undefined;
  let endAt = performance.now() + 300_000;
  const cluster: MockCluster = {
    findCollection: (path) => collections.get(path),
    write(_method, path) {
      if (!path.endsWith("/binding")) return;
      boundAt ??= performance.now();
      endAt = boundAt + 10_000;
    },
  };
  let cpuSeconds: number | undefined;
  const isOver = (scheduler: ChildProcess): boolean => {
    if (boundAt !== undefined) cpuSeconds ??= cpuSecondsOf(scheduler);
    return performance.now() > endAt;
  };
  const run = await runOnMock(cluster, isOver, side);
  if (boundAt === undefined) throw new Error("no pod was bound");
  const seconds = ((boundAt - run.startedAt) / 1000).toFixed(0);
  return `first binding after ${seconds} s and ${cpuSeconds?.toFixed(0)} s of CPU time, ${renderRun(run)}`;
}
