import * as fc from "fast-check";
import { expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import { applyRecorded } from "../../src/core/apply-recorded.js";
import { changeProfile, type ProfileSettings } from "../../src/core/change-profile.js";
import type { Effect } from "../../src/core/contract/response.js";
import { checkInvariants } from "../../src/core/model/invariants.js";
import { createState, type HostCallbacks, type Request } from "../../src/index.js";
import { Replayer } from "../../src/protocol/replay/replayer.js";
import { hash } from "../../src/query/hash.js";
import { aConfig, aNode, anApplication, anAsk, aPlaceholder } from "../../src/testing/index.js";
import { Script } from "../reference/script.js";
import { contestedCommands, contestedWorldsOf } from "../support/contested-worlds.js";
import { hostView } from "../support/host-view.js";
import { livelyCommands, livelyWays } from "../support/lively-worlds.js";
import { costly, slow } from "../support/tiers.js";

const commands = fc.oneof(...contestedCommands, ...livelyCommands);
let sample: Script[] | undefined;

/** Made on first use, because only the slow tests need them. */
async function scripts(): Promise<Script[]> {
  sample ??= await fc.sample(
    fc
      .tuple(
        fc.constantFrom(...livelyWays).chain(contestedWorldsOf),
        fc.array(commands, { minLength: 30, maxLength: 80, size: "max" }),
      )
      .map(([world, chosen]) => new Script(world, chosen)),
    { numRuns: 24, seed: 19 },
  );
  return sample;
}

function reworded(effects: readonly Effect[]): Effect[] {
  return JSON.parse(JSON.stringify(effects), (key, value) =>
    key === "message" || key === "reason" ? `in other words, ${value}` : value,
  );
}

test("the record alone restores what the host was told, whatever its wording", costly, async () => {
  const all = JSON.stringify(
    (await scripts()).map(({ calls }) => calls.map(({ effects }) => effects)),
  );
  for (const type of ["PREEMPTED", "PLACEHOLDER_REPLACED", "TIMEOUT"]) expect(all).toContain(type);
  for (const script of await scripts()) {
    let state = script.start();
    for (const call of script.calls) {
      state = applyRecorded(state, { ...call, effects: reworded(call.effects) }).state;
      expect(hostView(state)).toBe(hostView(call.after));
    }
    expect(checkInvariants(state)).toEqual([]);
    expect(checkInvariants(advance(state, {}, state.now + 60_000).state)).toEqual([]);
  }
});

const day = 86_400_000;

test.each<[string, ProfileSettings]>([
  ["another start gate", { choices: { startGate: "fit", reservesNodes: false } }],
  ["stricter checks", { caps: { taskGroups: 0, resourceTypes: 0 }, evictions: { perCall: 1 } }],
  ["shorter timeouts", { timing: { placeholderTimeout: 1, waiting: 1, starting: 1 } }],
  ["longer timeouts", { timing: { placeholderTimeout: day, waiting: day, starting: day } }],
])("a version with %s and another predicate restores it too", slow, async (_, settings) => {
  for (const script of await scripts()) {
    const replayer = new Replayer(changeProfile(script.start(), settings), {
      predicate: (_ask, node) => node.id !== "n1" || "not here",
    });
    for (const call of script.calls) {
      expect(hostView(replayer.apply(call).state)).toBe(hostView(call.after));
    }
    expect([...replayer.unapplied, ...checkInvariants(replayer.state)]).toEqual([]);
  }
});

test("the same version restores the whole state, reservations included", slow, async () => {
  for (const script of (await scripts()).filter(({ world }) => world.refused.length === 0)) {
    const replayer = new Replayer(script.start());
    for (const call of script.calls) replayer.apply({ ...call, effects: reworded(call.effects) });
    expect(replayer.difference).toBeNull();
    expect(hash(replayer.state)).toBe(hash(script.play().state));
  }
});

test.each<ProfileSettings>([
  { choices: { startGate: "off", takeoverNode: "at-confirmation" } },
  { choices: { startGate: "fit", takeoverNode: "before-release" } },
])("%j can be applied to any state", slow, async (settings) => {
  for (const { after } of (await scripts()).flatMap(({ calls }) =>
    calls.filter((_, i) => i % 20 === 19),
  )) {
    const changed = changeProfile(after, settings);
    expect(changed.profile.choices).toMatchObject(settings.choices ?? {});
    expect(hostView(changed)).toBe(hostView(after));
    expect(checkInvariants(advance(changed, {}, changed.now + day).state)).toEqual([]);
  }
});

test("a replacement keeps its placeholder when its guessed node is taken", () => {
  let state = createState({ config: aConfig(), profile: "modern" });
  const replayer = new Replayer(state, {
    predicate: (_ask, node) => node.id !== "n1" || "not here",
  });
  const confirmation = {
    applicationID: "g",
    allocationKey: "p",
    terminationType: "PLACEHOLDER_REPLACED",
  } as const;
  const calls: Request[][] = [
    [aNode("n1", "gpu=1"), anApplication("g"), aPlaceholder("g", "p", "gpu=1", "x")],
    [aNode("n2", "gpu=1"), anAsk("g", "real", "gpu=1", { taskGroupName: "x" })],
    [anApplication("other"), anAsk("other", "a", "gpu=1")],
    [{ kind: "releaseAllocation", ...confirmation }],
  ];
  for (const requests of calls) {
    const live = advance(state, { requests }, 0);
    state = live.state;
    replayer.apply({ at: 0, requests, effects: live.response.effects });
    expect(hostView(replayer.state)).toBe(hostView(state));
    expect(checkInvariants(replayer.state)).toEqual([]);
  }
  expect(hostView(state)).toMatch(/g real #\d+ n1/);
});

test("a replacement that a node loss completes elsewhere leaves its application Accepted", () => {
  let state = createState({ config: aConfig(), profile: "modern" });
  const replayer = new Replayer(state);
  const host: HostCallbacks = {
    predicate: (ask, node) => ask.placeholder || node.id !== "n1" || "not here",
  };
  const calls: Request[][] = [
    [aNode("n1", "gpu=1"), anApplication("g"), aPlaceholder("g", "p", "gpu=1", "x")],
    [aNode("n2", "gpu=1"), anAsk("g", "real", "gpu=1", { taskGroupName: "x" })],
    [{ kind: "node", nodeID: "n1", action: "DECOMMISSION" }],
  ];
  for (const requests of calls) {
    const live = advance(state, { requests }, 0, host);
    state = live.state;
    replayer.apply({ at: 0, requests, effects: live.response.effects });
  }
  expect(hostView(state)).toMatch(/Accepted\ng real #\d+ n2/);
  expect(hostView(replayer.state)).toBe(hostView(state));
  expect(checkInvariants(replayer.state)).toEqual([]);
});
