import { describe, expect, test } from "vitest";
import type { ProfileName } from "../../../src/core/model/profile/profile.js";
import {
  aConfig,
  aGang,
  aNode,
  anApplication,
  anAsk,
  anAskRelease,
  aPlaceholder,
  aRelease,
  resources,
} from "../../../src/testing/index.js";
import { profiles, World } from "./queue/world.js";

const config = aConfig("root.a");
const minute = 60_000;
const day = 24 * 60 * minute;

const start = (profile: ProfileName) => new World(config, profile).at(0, aNode("n1", "m=9"));

/** One placeholder stands, another finds no room. */
const incomplete = (profile: ProfileName) =>
  start(profile).at(
    0,
    aGang("g", "m=12", { gangSchedulingStyle: "Soft" }),
    ...["ph-1", "ph-2"].map((key) => aPlaceholder("g", key, "m=6", "tg")),
  );

/** What the last call said of states, in order. */
const told = (world: World) => world.response?.updatedApplications.map(({ state }) => state);

const kinds = (world: World) => world.response?.effects.map(({ kind }) => kind);

describe.each(profiles)("%s: the application lifecycle", (profile) => {
  const idle = profile === "classic" ? "Waiting" : "Completing";

  test("A-01 an event without a state change emits nothing", () => {
    const world = start(profile).at(0, anApplication("x"));
    world.at(1, ...[1, 2].map((n) => anAsk("x", `k-${n}`, "m=1")));
    expect(told(world)?.at(-1)).toBe("Running");
    expect(told(world.at(2, anAsk("x", "k-3", "m=1")))).toEqual([]);
  });

  test("A-02 placeholders count when an ask is withdrawn, not when a member ends", () => {
    const gang = [aGang("g", "m=2"), aPlaceholder("g", "ph", "m=2", "tg")];
    const world = start(profile).at(0, ...gang, anAsk("g", "large", "m=99"));
    expect(told(world.at(1, anAskRelease("g", "large")))).toEqual([]);
    expect(world.at(2, anAsk("g", "r", "m=1")).placed).toEqual(["r"]);
    expect(told(world.at(3, aRelease("g", "r")))).toEqual([idle]);
  });

  test("A-03, A-06 30 s until it is Completed, and three days later nothing is left of it", () => {
    const world = start(profile).at(0, anApplication("x"), anAsk("x", "k", "m=1"));
    expect(world.at(1000, aRelease("x", "k")).response?.wakeAt).toBe(31_000);
    expect(told(world.at(31_000))).toEqual(["Completed"]);
    expect(world.response?.wakeAt).toBe(31_000 + 3 * day);
    expect(kinds(world.at(31_000 + 3 * day))).toEqual([]);
    expect([...world.partition.timers.keys()]).toEqual([]);
  });

  test.each([undefined, 0, -1])("A-07 a timeout of %s is the default", (timeout) => {
    const more = timeout === undefined ? {} : { executionTimeoutMilliSeconds: timeout };
    const world = start(profile).at(0, aGang("g", "m=2", more), aPlaceholder("g", "p", "m=2", "t"));
    expect(world.response?.wakeAt).toBe(15 * minute);
  });

  test.each([undefined, 0, -1, 2 ** 60])("L-14 a start deadline of %s is none", (deadline) => {
    const more = deadline === undefined ? {} : { startDeadlineMilliSeconds: deadline };
    expect(start(profile).at(0, anApplication("x", more)).response?.wakeAt).toBe(null);
  });

  test.each([
    ["nothing", "", "NO_RESOURCES"],
    ["less than nothing of one type", "m=1 c=-1", "NEGATIVE_RESOURCES"],
  ])("A-08, A-11 an ask that wants %s is rejected, and the code comes first", (_, size, code) => {
    const world = start(profile).at(0, anApplication("x"), anAsk("x", "k", size));
    const [refused] = world.response?.rejectedAllocations ?? [];
    expect(refused).toMatchObject({ allocationKey: "k", code });
    expect(refused?.reason.startsWith(code)).toBe(true);
    expect(world.at(1, aRelease("x", "k")).response?.ignored).toMatchObject([
      { code: "UNKNOWN_KEY" },
    ]);
  });

  test("A-12 the state comes before the allocation that caused it, and keys ascend", () => {
    const world = start(profile).at(0, anApplication("x"), anAsk("x", "k-2", "m=1"));
    expect(kinds(world)?.slice(-2)).toEqual(["updatedApplication", "newAllocation"]);
    world.at(1, anAsk("x", "k-1", "m=1"));
    world.at(2, { kind: "node", nodeID: "n1", action: "DECOMISSION" });
    const gone = world.response?.releasedAllocations.map(({ allocationKey }) => allocationKey);
    expect(gone).toEqual(["k-1", "k-2"]);
  });
});

test("A-04 a gang that was given up is Accepted again when its last placeholder is gone", () => {
  const world = incomplete("modern").at(15 * minute);
  expect(told(world)).toEqual(["Resuming"]);
  expect(told(world.at(16 * minute, aRelease("g", "ph-1", "TIMEOUT")))).toEqual(["Accepted"]);
});

test("A-05, A-10 classic announces a final state and its cause once, with the releases", () => {
  const world = incomplete("classic").at(15 * minute);
  expect(world.response?.updatedApplications).toMatchObject([
    { state: "Killed", message: "ResourceReservationTimeout" },
  ]);
  expect(world.app("g").state).toBe("Accepted");
  expect(kinds(world.at(16 * minute, aRelease("g", "ph-1", "TIMEOUT")))).toEqual([]);
  expect(world.partition.applications.has("g")).toBe(false);
});

test.each([
  ["classic", ["releasedAllocationAsks"]],
  ["modern", []],
] as const)("A-09 %s: a withdrawn ask is answered by %j", (profile, answer) => {
  const world = start(profile).at(0, anApplication("x"), anAsk("x", "k", "m=1"));
  world.at(1, anAsk("x", "large", "m=99"));
  expect(kinds(world.at(2, anAskRelease("x", "large")))).toEqual(answer);
  expect(world.app("x").pending).toEqual(resources(""));
});
