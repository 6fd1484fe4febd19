import { describe, expect, test } from "vitest";
import { advance } from "../../../../src/core/advance.js";
import type { Request } from "../../../../src/core/contract/input.js";
import { createState } from "../../../../src/core/create-state.js";
import { checkInvariants } from "../../../../src/core/model/invariants.js";
import type { Choices } from "../../../../src/core/model/profile/profile.js";
import {
  aConfig,
  aGang,
  aNode,
  anApplication,
  anAsk,
  aPlaceholder,
  aRelease,
} from "../../../../src/testing/index.js";
import { slow } from "../../../support/tiers.js";

const minute = 60_000;
const patience = 10 * minute;
const longestJob = 5 * minute;

interface Loop {
  readonly startGate: Choices["startGate"];
  /** What each of eight nodes has, and what a job and a member of the gang need. */
  readonly node: string;
  readonly job: string;
  readonly member: string;
  readonly members: number;
  /** How many jobs there are at any time: when one ends the next is submitted. */
  readonly jobs: number;
}

/**
 * How long a gang waits until all of it is placed, beside small jobs that never end; in minutes.
 */
function waitOf({ startGate, node, job, member, members, jobs }: Loop, profile?): number {
  const submittedAt = 7 * minute;
  const placed = new Set<string>();
  const ends = new Map<number, Request[]>();
  let count = 0;
  const nextJob = () => {
    count += 1;
    return [anApplication(`job-${count}`), anAsk(`job-${count}`, "only", job)];
  };
  let state = createState({ profile, config: aConfig(), choices: { startGate } });
  const atFirst = Array.from({ length: 8 }, (_, i) => aNode(`n${i + 1}`, node));
  for (let now = 0; now < 60 * minute; now += minute / 2) {
    const requests: Request[] = ends.get(now) ?? [];
    if (now === 0) requests.push(...atFirst, ...Array.from({ length: jobs }, nextJob).flat());
    if (now === submittedAt) {
      requests.push(
        aGang(
          "gang",
          member.replace(/\d+/, (one) => `${Number(one) * members}`),
        ),
      );
      for (let i = 0; i < members; i++) requests.push(aPlaceholder("gang", `p-${i}`, member, "tg"));
    }
    const { state: next, response } = advance(state, { requests }, now);
    expect(checkInvariants(next)).toEqual([]);
    state = next;
    for (const { applicationID, allocationKey } of response.newAllocations) {
      if (applicationID === "gang") {
        placed.add(allocationKey);
        continue;
      }
      const at = now + longestJob - (Number(applicationID.slice(4)) % 5) * (minute / 2);
      const end = [aRelease(applicationID, allocationKey), ...nextJob()];
      ends.set(at, [...(ends.get(at) ?? []), ...end]);
    }
    if (placed.size === members) return (now - submittedAt) / minute;
  }
  return Number.POSITIVE_INFINITY;
}

describe("L-15 no gang starves beside small jobs that never end", () => {
  const gpus = { node: "gpu=1", job: "gpu=1", member: "gpu=1", members: 5, jobs: 12 };
  const cores = { node: "vcore=8", job: "vcore=1", member: "vcore=8", members: 3, jobs: 90 };

  test.each<[string, Loop]>([
    ["fit, one GPU each", { ...gpus, startGate: "fit" }],
    ["fit, whole nodes", { ...cores, startGate: "fit" }],
    ["quota, one GPU each", { ...gpus, startGate: "quota" }],
    ["quota, whole nodes", { ...cores, startGate: "quota" }],
  ])("%s", slow, (_, loop) => {
    expect(waitOf(loop, "classic")).toBeLessThanOrEqual((patience + longestJob) / minute + 0.5);
  });

  test.each<[string, Loop]>([
    ["fit, one GPU each", { ...gpus, startGate: "fit" }],
    ["fit, whole nodes", { ...cores, startGate: "fit" }],
  ])("%s, under the default profile", slow, (_, loop) => {
    expect(waitOf(loop)).toBeLessThanOrEqual((patience + 4 * longestJob) / minute);
  });
});
