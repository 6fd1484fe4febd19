import fc from "fast-check";
import { expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import { applyRecorded } from "../../src/core/apply-recorded.js";
import { changeProfile, type ProfileSettings } from "../../src/core/change-profile.js";
import type { Effect } from "../../src/core/contract/response.js";
import { checkInvariants } from "../../src/core/model/invariants.js";
import { Replayer } from "../../src/protocol/replay/replayer.js";
import { hash } from "../../src/query/hash.js";
import { Script } from "../reference/script.js";
import { contestedCommands, contestedWorldsOf } from "../support/contested-worlds.js";
import { hostView } from "../support/host-view.js";
import { livelyCommands, livelyWays } from "../support/lively-worlds.js";

const commands = fc.oneof(...contestedCommands, ...livelyCommands);
const scripts = fc.sample(
  fc
    .tuple(
      fc.constantFrom(...livelyWays).chain(contestedWorldsOf),
      fc.array(commands, { minLength: 30, maxLength: 80, size: "max" }),
    )
    .map(([world, chosen]) => new Script(world, chosen)),
  { numRuns: 24, seed: 19 },
);

function reworded(effects: readonly Effect[]): Effect[] {
  return JSON.parse(JSON.stringify(effects), (key, value) =>
    key === "message" || key === "reason" ? `in other words, ${value}` : value,
  );
}

test("the record alone restores what the host was told, whatever its wording", () => {
  const all = JSON.stringify(scripts.map(({ calls }) => calls.map(({ effects }) => effects)));
  for (const type of ["PREEMPTED", "PLACEHOLDER_REPLACED", "TIMEOUT"]) expect(all).toContain(type);
  for (const script of scripts) {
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
])("a version with %s and another predicate restores it too", (_, settings) => {
  for (const script of scripts) {
    const replayer = new Replayer(changeProfile(script.start(), settings), {
      predicate: (_ask, node) => node.id !== "n1" || "not here",
    });
    for (const call of script.calls) {
      expect(hostView(replayer.apply(call).state)).toBe(hostView(call.after));
    }
    expect([...replayer.unapplied, ...checkInvariants(replayer.state)]).toEqual([]);
  }
});

test("the same version restores the whole state, reservations included", () => {
  for (const script of scripts.filter(({ world }) => world.refused.length === 0)) {
    const replayer = new Replayer(script.start());
    for (const call of script.calls) replayer.apply({ ...call, effects: reworded(call.effects) });
    expect(replayer.difference).toBeNull();
    expect(hash(replayer.state)).toBe(hash(script.play().state));
  }
});

test.each<ProfileSettings>([
  { choices: { startGate: "off", takeoverNode: "at-confirmation" } },
  { choices: { startGate: "fit", takeoverNode: "before-release" } },
])("%j can be applied to any state", (settings) => {
  for (const { after } of scripts.flatMap(({ calls }) => calls.filter((_, i) => i % 20 === 19))) {
    const changed = changeProfile(after, settings);
    expect(changed.profile.choices).toMatchObject(settings.choices ?? {});
    expect(hostView(changed)).toBe(hostView(after));
    expect(checkInvariants(advance(changed, {}, changed.now + day).state)).toEqual([]);
  }
});
