import { setTimeout as sleep } from "node:timers/promises";
import { expect, onTestFinished, test } from "vitest";
import { endPod } from "../bed/apply.js";
import { nodePool } from "../bed/karpenter.js";
import { container, zone } from "../support/objects.js";
import { picker } from "../support/random.js";
import {
  eventually,
  GrowingCluster,
  groupOf,
  inOneZone,
  inPool,
  jobOf,
  memberOf,
} from "./growing-cluster.js";

// This leaves Karpenter 100 s for a removal. It polls every 10 s and validates each step for 15 s.
const cluster = new GrowingCluster(200_000);
const seed = process.env.SEED ?? "1";

/** Follows the longest time for which a node has had no pod. */
function watchIdleNodes(): { longestMs: number } {
  const idle = { longestMs: 0 };
  const usedAt = new Map<string, number>();
  const timer = setInterval(() => {
    for (const { spec } of cluster.running()) usedAt.set(spec.nodeName, Date.now());
    for (const { name } of cluster.list("nodes").map(({ metadata }) => metadata)) {
      if (!usedAt.has(name)) usedAt.set(name, Date.now());
      idle.longestMs = Math.max(idle.longestMs, Date.now() - usedAt.get(name));
    }
  }, 500);
  onTestFinished(() => clearInterval(timer));
  return idle;
}

async function runGang(name: string): Promise<void> {
  const pick = picker(`${name} ${seed}`);
  const [size, gpus, isZonal] = [pick(2, 3, 4), pick(4, 8, 8), pick(true, true, false)];
  const parts = [container(gpus), memberOf(name), inPool("main"), isZonal ? inOneZone : {}];
  await sleep(pick(0, 3000, 10_000));
  const stop = await cluster.add(groupOf(name, size), jobOf(name, size, ...parts));
  await cluster.untilRunning(name, size);
  if (pick(true, true, false)) {
    const failed = pick(...cluster.running(name)).metadata.name;
    await endPod(cluster.bed, failed);
    await cluster.untilRunning(failed, 0);
    await cluster.untilRunning(name, size);
  }
  if (isZonal) expect(cluster.domainsOf(name, zone)).toHaveLength(1);
  await sleep(pick(1000, 10_000, 30_000));
  await stop();
}

test(`gangs start from zero nodes despite kills, and nothing is left (seed ${seed})`, async () => {
  const pick = picker(`kills ${seed}`);
  const idle = watchIdleNodes();
  const tooLarge = (name: string) =>
    cluster.add(
      groupOf(name, 3),
      jobOf(name, 3, container(8), memberOf(name), inPool(name), inOneZone),
    );
  await cluster.add(nodePool("main", 8), nodePool("stuck", 2), nodePool("dropped", 2));
  const [stopStuck, stopDropped] = [await tooLarge("stuck"), await tooLarge("dropped")];
  const disrupt = async (): Promise<void> => {
    await eventually(() => expect(cluster.nodesIn("dropped")).toHaveLength(2));
    await cluster.restart(stopDropped);
    // No leader lasts for the timeout, so it passes only if each continues that of the last.
    while (!/scale-up-timed-out application=\S*stuck/.test(cluster.log())) {
      await sleep(pick(5000, 12_000, 20_000));
      await cluster.restart();
    }
    await stopStuck();
  };
  // Another gang that is too large asks for the same idle nodes just before they are given up.
  const follow = async (): Promise<void> => {
    const names = () => cluster.nodesIn("stuck").map(({ metadata }) => metadata.name);
    await eventually(() => expect(names()).toHaveLength(2));
    const first = names();
    await sleep(0.45 * cluster.timeoutMs);
    const job = jobOf("next", 3, container(8), memberOf("next"), inPool("stuck"));
    const stop = await cluster.add(groupOf("next", 3), job);
    await eventually(() => expect(names().filter((name) => !first.includes(name))).toHaveLength(2));
    await stop();
  };
  const gangs = ["a", "b", "c", "d"].map((name) => runGang(`gang-${name}`));
  await Promise.all([disrupt(), follow(), ...gangs]);
  for (const kind of ["nodes", "claims", "buffers", "templates"] as const)
    await eventually(() => expect(cluster.list(kind)).toEqual([]));
  console.log(`${cluster.launched.length} nodes; the longest idled for ${idle.longestMs} ms`);
  expect([...cluster.evicted]).toEqual([]);
  expect(idle.longestMs).toBeLessThan(cluster.timeoutMs);
});
