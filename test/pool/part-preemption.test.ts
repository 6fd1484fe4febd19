import { expect, test } from "vitest";
import type { Member } from "../../src/host/index.js";
import { Random } from "../../src/sim/random.js";
import { ManualClock } from "../../src/testing/index.js";
import { fewerInCI, slow, testMany } from "../support/tiers.js";
import { minute, open, queuesOf } from "./machines.js";

/**
 * One machine, on which `lab` borrows from `owner`. Members run for the minutes in their `data`, and
 * stop one after the other. Those of `owner` fail on the `bad` GPUs.
 */
async function lab(gpu: number, owned: number, bad: number[] = []) {
  const clock = new ManualClock();
  const evicted: Member<number>[] = [];
  const start = (member: Member<number>) =>
    new Promise((resolve, reject) => {
      const isBad =
        member.job.startsWith("owner") && member.devices.gpu.some((i) => bad.includes(i));
      if (isBad) clock.after(2000, () => reject(new Error("NCCL error")));
      clock.after(member.data * minute, resolve);
      member.signal.addEventListener("abort", () =>
        clock.after(1000 * (evicted.push(member) % 8), reject),
      );
    });
  const team = (name: string, gpu: number) => ({
    name,
    ...(gpu > 0 && { resources: { guaranteed: { gpu } } }),
  });
  const queues = queuesOf(team("lab", gpu - owned), team("owner", owned));
  const machines = [{ name: "m", capacity: { gpu } }];
  const { pool } = await open({ clock, start, queues, machines });
  const submit = (user: string, gpu: number, data: number, more = {}) =>
    pool.submit({
      id: `${user}-${pool.jobs.length}`,
      queue: `root.${user}`,
      ...{ user, each: { gpu }, data, ...more },
    });
  const pass = (minutes: number) => clock.runTo(clock.now() + minutes * minute);
  return { submit, pass, evictedGpus: () => evicted.reduce((sum, { room }) => sum + room.gpu, 0) };
}

testMany(
  fewerInCI([
    { owned: 4, part: 0.25, gpu: 2, members: 1 },
    { owned: 1, part: 0.25, gpu: 0.75, members: 1 },
    { owned: 2, part: 0.25, gpu: 1, members: 2 },
    { owned: 2, part: 0.125, gpu: 1, members: 1 },
  ]),
)(
  "an owner reclaims only what it needs from a sweep of parts that has turned over: %j",
  slow,
  async ({ owned, part, gpu, members }) => {
    const { submit, pass, evictedGpus } = await lab(8, owned);
    const random = new Random(1);
    for (let i = 0; i < 32 / part; i++) await submit("lab", part, 60 + 180 * random.part());
    await pass(300);
    const job = await submit("owner", gpu, 60, { members });
    await pass(2);
    expect([job.state, evictedGpus()]).toEqual(["running", gpu * members]);
  },
);

test.each([
  { part: 0.25, bad: [2, 3] },
  { part: 0.25, bad: [0, 1] },
  { part: 1, bad: [2, 3] },
])(
  "a sweep that is barred from suspect GPUs evicts each victim once: %j",
  async ({ part, bad }) => {
    const { submit, pass, evictedGpus } = await lab(4, 4, bad);
    if (bad.includes(0)) await submit("lab", 2, 1);
    for (let i = 0; i < 2 / part; i++) await submit("lab", part, 600);
    await pass(20);
    const runs = [];
    for (let i = 0; i < 20; i++) runs.push(await submit("owner", 2, 30, { retries: 2 }));
    await pass(20);
    expect([runs.filter(({ state }) => state === "running").length, evictedGpus()]).toEqual([1, 2]);
  },
);
