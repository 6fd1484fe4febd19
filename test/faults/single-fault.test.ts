// Runs one short life of a gang on a full cluster, and repeats it with each fault after each step.

import { describe, expect, test } from "vitest";
import { checkInvariants } from "../../src/index.js";
import { fewerInCI, slow } from "../support/tiers.js";
import { knownHarms, knownHarmsBesideBystander } from "./known-harms.js";
import { onKubernetes } from "./kubernetes-host.js";
import {
  bystander,
  type Gang,
  type Host,
  horizonMs,
  hour,
  type Life,
  minute,
  type Setup,
  workMs,
} from "./life.js";
import { onPool } from "./pool-host.js";
import { onShim } from "./shim-host.js";

const withPlaceholders: Gang[] = ["placeholders", "spare placeholder"];
const gangs: Gang[] = ["declared", "elastic", ...withPlaceholders, "driver"];
const hosts: [string, Host, Gang[], Setup["profile"]][] = [
  ["shim", onShim, gangs, "batch"],
  ["modern shim", onShim, withPlaceholders, "modern"],
  ["classic shim", onShim, withPlaceholders, "classic"],
  ["pool", onPool("all"), ["declared"], "batch"],
  ["pool with restart: member", onPool("member"), ["declared"], "batch"],
  ["Kubernetes", onKubernetes(0), [...gangs, "eight"], "batch"],
  ["Kubernetes with slow images", onKubernetes(2 * minute), ["placeholders", "driver"], "batch"],
];

/** What has gone wrong for the job, if anything. */
async function judge(life: Life, { profile }: Setup): Promise<string | undefined> {
  let waitedMs = 0;
  for (; !life.hasFinished && waitedMs < horizonMs; waitedMs += hour) await life.wait(hour);
  await life.wait(20 * minute);
  const isLeft = [...life.state.partitions[0].applications.rows()].some(
    ({ id, allocations, asks, held }) =>
      id.includes("train") && (allocations.size + asks.size > 0 || held),
  );
  expect(checkInvariants(life.state)).toEqual([]);
  if (life.wasOverfilled) return "overfills a node";
  if (!life.hasFinished) return "never finishes";
  if (isLeft) return "stays allocated";
  if (profile === "batch" && waitedMs > hour) return "waits for the backlog";
  return life.wasEvicted ? "is evicted" : undefined;
}

/** Each fault that can occur after a step of the life without faults, or halfway through its work. */
async function listTrials(host: Host, setup: Setup) {
  const steps = await host(setup, async (life) => {
    expect(await judge(life, setup)).toBeUndefined();
    return [...life.steps.add(workMs / 2)].sort((a, b) => a - b);
  });
  return host(setup, async (life) => {
    const trials = [];
    for (const [i, at] of steps.entries()) {
      await life.wait(at - (steps[i - 1] ?? 0));
      for (const [fault, targets] of Object.entries(life.listFaults()))
        trials.push(...targets.map((_, target) => ({ at, fault, target })));
    }
    return trials;
  });
}

function record(harms: Record<string, number[]>, harm: string, at: number): void {
  harms[harm] = [...(harms[harm] ?? []), Math.floor(at / 1000)];
}

/** Waits until a minute after the bystander's firm start time. */
async function isBystanderOnTime(life: Life, now: number): Promise<boolean> {
  await life.wait(bystander.dueMs + minute - now);
  const next = [...life.state.partitions[0].applications.rows()].find(({ id }) =>
    id.includes("next"),
  );
  return next.allocations.size === bystander.members;
}

describe.each(hosts)("%s", (hostName, host, supported, profile) => {
  const all = supported.flatMap((gang) => ["independent", "coupled"].map((kind) => [gang, kind]));
  const rows = fewerInCI(all, Infinity);

  test.each(rows)("a gang survives each single fault: %s, %s members", slow, async (gang, kind) => {
    const setup = { gang, profile, isCoupled: kind === "coupled" };
    const trials = await listTrials(host, setup);
    const harms: Record<string, number[]> = {};
    for (const { at, fault, target } of trials) {
      const harm = await host(setup, async (life) => {
        await life.wait(at);
        await life.listFaults()[fault][target]();
        // Another node becomes free within the grace period, which starts once the member can ask.
        if (fault.endsWith("node")) {
          await life.wait(2 * minute + (life.pullMs ?? 0));
          await life.freeNode();
        }
        return judge(life, setup);
      });
      if (harm) record(harms, `${fault}: ${harm}`, at);
    }
    expect(new Set(trials.map(({ fault }) => fault)).size).toBeGreaterThanOrEqual(5);
    expect(harms).toEqual(knownHarms(hostName, setup));
  });

  // Only `batch` plans start times.
  if (profile !== "batch") return;

  test.each(rows)(
    "a waiting gang keeps its start time: %s, %s members",
    slow,
    async (gang, kind) => {
      const setup = { gang, profile, isCoupled: kind === "coupled", hasBystander: true };
      await host(setup, async (life) => {
        await life.wait(minute);
        const [reservation] = life.state.partitions[0].reservations;
        expect(reservation).toMatchObject({
          applicationID: expect.stringContaining("next"),
          isFirm: true,
        });
        expect(await isBystanderOnTime(life, minute)).toBe(true);
      });
      const harms: Record<string, number[]> = {};
      for (const { at, fault, target } of await listTrials(host, setup)) {
        if (fault.endsWith("node") || at >= bystander.dueMs) continue;
        await host(setup, async (life) => {
          await life.wait(at);
          await life.listFaults()[fault][target]();
          if (!(await isBystanderOnTime(life, at)))
            record(harms, `${fault}: delays the bystander`, at);
          const harm = await judge(life, setup);
          if (harm) record(harms, `${fault}: ${harm}`, at);
        });
      }
      expect(harms).toEqual(knownHarmsBesideBystander(hostName, setup));
    },
  );
});
