import { expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import { applyRecorded } from "../../src/core/apply-recorded.js";
import { changeProfile } from "../../src/core/change-profile.js";
import type { Request } from "../../src/core/contract/input.js";
import { createState } from "../../src/core/create-state.js";
import { checkInvariants } from "../../src/core/model/invariants.js";
import type { SchedulerState } from "../../src/core/model/state.js";
import { Random } from "../../src/sim/random.js";
import {
  aConfig,
  aNode,
  anApplication,
  anAsk,
  aRelease,
  missingConfirmations,
} from "../../src/testing/index.js";
import { hostView } from "../support/host-view.js";
import { slow } from "../support/tiers.js";

const config = aConfig("root.a guaranteed m=8", "root.b preemption.withinqueue=enabled");
const preemptionPolicy = { allowPreemptSelf: true, allowPreemptOther: true };

function randomRequests(random: Random, state: SchedulerState, id: string): readonly Request[] {
  const upTo = (max: number): number => random.within({ min: 0, max });
  const choice = upTo(9);
  if (choice < 3) {
    const minMember = 1 + upTo(3);
    const isGang = upTo(3) > 0;
    const gang = { taskGroups: [{ name: "w", minMember }], gracePeriodMs: 50_000 };
    const member = { taskGroupName: isGang ? "w" : "", priority: upTo(2), preemptionPolicy };
    return [
      anApplication(id, { queueName: upTo(2) > 0 ? "root.b" : "root.a", ...(isGang && { gang }) }),
      ...Array.from({ length: minMember + upTo(1) }, (_, i) => anAsk(id, `k${i}`, "m=2", member)),
    ];
  }
  if (choice < 7) return missingConfirmations(state).filter(() => upTo(3) > 0);
  const node = `n${upTo(3)}`;
  if (choice === 7) return [aNode(node, "", { action: "DECOMISSION" }), aNode(node, "m=4")];
  return [...(state.partitions[0]?.applications.rows() ?? [])].flatMap((app) =>
    [...app.allocations.keys()]
      .filter(() => upTo(5) === 0)
      .map((key) => ({ ...aRelease(app.id, key), succeeded: upTo(1) > 0 })),
  );
}

test("the record alone restores gangs that start, preempt and degrade as a unit", slow, () => {
  const rules = new Set<string | undefined>();
  for (let seed = 1; seed <= 10; seed++) {
    const random = new Random(seed);
    const nodes = [0, 1, 2, 3].map((i) => aNode(`n${i}`, "m=4"));
    let live = advance(createState({ config, profile: "batch" }), { requests: nodes }, 0).state;
    let recovered = { ...live };
    for (let at = 20_000; at < 900_000; at += 20_000) {
      const requests = randomRequests(random, live, `app-${at}`);
      const { state, response } = advance(live, { requests }, at);
      live = state;
      for (const { preemption } of response.releasedAllocations) rules.add(preemption?.rule);
      recovered = applyRecorded(recovered, { at, requests, effects: response.effects }).state;
      expect(hostView(recovered), `seed ${seed} at ${at}`).toBe(hostView(live));
      expect(checkInvariants(recovered)).toEqual([]);
    }
    const switched = changeProfile(changeProfile(live, { profile: "modern" }), {
      profile: "batch",
    });
    expect(hostView(switched)).toBe(hostView(live));
  }
  expect([...rules]).toEqual(expect.arrayContaining(["guarantee", "priority", "degraded-gang"]));
});

test("a gang that has preempted keeps the capacity of its victims", () => {
  const member = { taskGroupName: "w", preemptionPolicy };
  const borrowed = [
    aNode("n1", "m=4"),
    aNode("n2", "m=4"),
    anApplication("borrower", { queueName: "root.b" }),
    ...["b1", "b2"].map((key) => anAsk("borrower", key, "m=4")),
  ];
  const requests = [
    anApplication("owner", { gang: { taskGroups: [{ name: "w", minMember: 2 }] } }),
    ...["o1", "o2"].map((key) => anAsk("owner", key, "m=4", member)),
  ];
  const full = advance(createState({ config, profile: "batch" }), { requests: borrowed }, 0).state;
  const waiting = advance(full, { requests }, 0).state;
  const { effects } = advance(waiting, {}, 60_000).response;
  const { state } = applyRecorded(waiting, { at: 60_000, effects });
  const asks = [...(state.partitions[0]?.applications.get("owner")?.asks.rows() ?? [])];
  expect(asks.map(({ claim }) => claim?.nodeID).sort()).toEqual(["n1", "n2"]);
});
