import type { Json } from "../bed/api.js";
import { container, inTaskGroups, node, pod, runningOn } from "../support/objects.js";
import { type MockCluster, renderRun, runOnMock } from "./mock-server.js";
import type { GangerSide } from "./sides.js";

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

function clusterOf(jobSize: number, onBound: () => void): MockCluster {
  const collections = new Map([
    ["/api/v1/pods", { total: podCount, itemAt: (i: number) => podAt(i, jobSize) }],
    ["/api/v1/nodes", { total: nodeCount, itemAt: (i: number) => node(`n${i}`) }],
    [
      "/apis/batch/v1/jobs",
      { total: podCount / jobSize, itemAt: (i: number) => jobAt(i, jobSize) },
    ],
  ]);
  return {
    findCollection: (path) => collections.get(path),
    write(_method, path) {
      if (path.endsWith("/binding")) onBound();
    },
  };
}

/** Prints the peak memory and the longest gap between lease renewals. */
export async function measureStartup(sides: readonly GangerSide[]): Promise<void> {
  for (const [jobSize, side] of [10, 1].flatMap((size) => sides.map((each) => [size, each]))) {
    let boundAt: number | undefined;
    let endAt = performance.now() + 300_000;
    const cluster = clusterOf(jobSize, () => {
      boundAt ??= performance.now();
      endAt = boundAt + 10_000;
    });
    const run = await runOnMock(cluster, () => performance.now() > endAt, side);
    if (boundAt === undefined) throw new Error("no pod was bound");
    console.log(
      `${side.name}: ${podCount} pods of ${JSON.stringify(podAt(0, jobSize)).length} bytes`,
      `in jobs of ${jobSize}:`,
      `first binding after ${((boundAt - run.startedAt) / 1000).toFixed(0)} s,`,
      renderRun(run),
    );
  }
}
