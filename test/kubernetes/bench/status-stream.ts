// What the status changes of another scheduler's pods cost, on a real API server. ganger has a
// backlog meanwhile, and a small gang arrives every two seconds.
import { setTimeout as sleep } from "node:timers/promises";
import type { Api } from "../bed/api.js";
import { end } from "../bed/ganger.js";
import { type Bed, startBed } from "../bed/start-bed.js";
import { forEach, measurePods, removePods } from "./measure.js";
import { cpuSecondsOf } from "./mock-server.js";
import type { GangerSide } from "./sides.js";
import { podsOf } from "./workloads.js";

const pods = "/api/v1/namespaces/default/pods";
const [nodeCount, backlog, changesPerSecond, seconds] = [100, 500, 100, 10];
const gang = { name: "", gangs: 1, members: 4 };

const range = (length: number): number[] => Array.from({ length }, (_, i) => i);

/** Prints, for each side in turn, its share of a core and how long a new gang waits. */
export async function measureStatusStream(sides: readonly GangerSide[], runs: number) {
  const bed = await startBed();
  try {
    await bed.addNodes(nodeCount, { cpu: 32 });
    for (let run = 0; run < runs; run++)
      for (const side of run % 2 === 0 ? sides : sides.toReversed()) await measureSide(bed, side);
  } finally {
    await bed.stop();
  }
}

async function measureSide(bed: Bed, side: GangerSide): Promise<void> {
  const { api } = bed;
  const others = range(nodeCount).map((i) =>
    podOf(`other-${i}`, { memory: "128Mi" }, { nodeName: `node-${i}` }),
  );
  // Each node runs one of these, and has cores left for the gangs.
  const large = range(nodeCount + backlog).map((i) =>
    podOf(`large-${i}`, { cpu: `${17 + (i % 8)}` }, { schedulerName: "ganger" }),
  );
  await forEach([...others, ...large], (pod) => api.post(pods, pod));
  const scheduler = await side.start(bed);
  try {
    await measurePods(api, podsOf(gang, "ganger"));
    // The scheduler writes the status of the backlog first.
    await sleep(seconds * 1000);
    const before = cpuSecondsOf(scheduler);
    const tookMs = await changeStatus(api);
    const percent = (100_000 * (cpuSecondsOf(scheduler) - before)) / tookMs;
    const [waits] = await Promise.all([submitGangs(api), changeStatus(api)]);
    console.log(`${side.name}: ${percent.toFixed(1)} % of a core; gangs bound after ${waits} ms`);
  } finally {
    await end(scheduler, "SIGKILL");
    await removePods(api);
  }
}

function podOf(name: string, requests: object, spec: object): object {
  const containers = [{ name: "main", image: "any", resources: { requests } }];
  return { metadata: { name }, spec: { containers, ...spec } };
}

/** Makes the other scheduler's pods ready and unready in turn. Returns how long that took, in ms. */
async function changeStatus(api: Api): Promise<number> {
  const startAt = performance.now();
  const change = async (i: number): Promise<void> => {
    await sleep((1000 * i) / changesPerSecond);
    const conditions = [
      { type: "Ready", status: Math.floor(i / nodeCount) % 2 ? "True" : "False" },
    ];
    await api.patch(`${pods}/other-${i % nodeCount}/status`, { status: { conditions } });
  };
  await Promise.all(range(changesPerSecond * seconds).map(change));
  return performance.now() - startAt;
}

/** Returns each gang's time from its creation to its last binding, in ms. */
async function submitGangs(api: Api): Promise<number[]> {
  const waits: number[] = [];
  for (const _ of range(seconds / 2 - 1)) {
    await sleep(2000);
    const perSecond = await measurePods(api, podsOf(gang, "ganger"));
    waits.push(Math.round((1000 * gang.members) / perSecond));
  }
  return waits;
}
