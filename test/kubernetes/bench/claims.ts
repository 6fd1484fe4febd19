import type { Json } from "../bed/api.js";
import { collectionOf, create, pathOf } from "../bed/apply.js";
import { end } from "../bed/ganger.js";
import { type Bed, startBed } from "../bed/start-bed.js";
import { until } from "../bed/until.js";
import { deviceClaim, gpuClass, gpuNode, gpus, using } from "../support/devices.js";
import { pod } from "../support/objects.js";
import { forEach, measureExisting, removePods } from "./measure.js";
import type { Side } from "./sides.js";

const [nodeCount, podCount] = [100, 800];

/** Prints how many pods with a claim for one device each are bound per second. */
export async function measureClaims(sides: readonly Side[], runs: number): Promise<void> {
  const bed = await startBed();
  try {
    const names = Array.from({ length: nodeCount }, (_, i) => `n${i}`);
    await create(bed, gpuClass, ...names.flatMap((name) => gpuNode(name, podCount / nodeCount)));
    const rates = sides.map((): number[] => []);
    for (let run = 0; run < runs; run++)
      for (const [i, side] of sides.entries())
        rates[i]?.push(Math.round(await measureSide(bed, side, `run-${run}-${i}`)));
    console.log(`${podCount} existing pods with a claim each, bound per second:\n`);
    for (const [i, all] of rates.entries()) {
      const median = [...all].sort((a, b) => a - b)[all.length >> 1];
      console.log(`${sides[i]?.name.padEnd(20)}${median} (${all.join(" ")})`);
    }
  } finally {
    await bed.stop();
  }
}

/** Counts from the first write to a claim, because a scheduler may write all before it binds. */
async function measureSide(bed: Bed, side: Side, prefix: string): Promise<number> {
  const { api } = bed;
  const names = Array.from({ length: podCount }, (_, i) => `${prefix}-${i}`);
  const claims: Json[] = names.map((name) => deviceClaim(name, gpus(1)));
  await forEach(claims, (claim) => create(bed, claim));
  const path = collectionOf(claims[0]);
  const { metadata } = await api.get(`${path}?limit=1`);
  let start = 0;
  const stop = await api.watch(
    `${path}?watch=true&resourceVersion=${metadata.resourceVersion}`,
    () => {
      start ||= performance.now();
    },
  );
  const spec = { schedulerName: side.schedulerName };
  let stopScheduler = async (): Promise<void> => {};
  try {
    const manifests = names.map((name) => pod(name, using(name), { spec }));
    await measureExisting(api, manifests, async () => {
      const scheduler = await side.start(bed);
      stopScheduler = () => end(scheduler, "SIGKILL");
    });
    return (podCount / (performance.now() - start)) * 1000;
  } finally {
    stop();
    await stopScheduler();
    await removePods(api);
    await forEach(claims, (claim) => api.patch(pathOf(claim), { metadata: { finalizers: null } }));
    await api.delete(path);
    await until(async () => {
      if ((await api.get(`${path}?limit=1`)).items.length > 0) throw new Error("claims are left");
    });
  }
}
