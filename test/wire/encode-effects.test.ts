import { describe, expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import type { Request } from "../../src/core/contract/input.js";
import type { Effect } from "../../src/core/contract/response.js";
import { createState } from "../../src/core/create-state.js";
import {
  aConfig,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  aRelease,
} from "../../src/testing/index.js";
import { decodeEffects, encodeEffects } from "../../src/wire/index.js";

const now = 1_700_000_000_123;
const known = [aNode("n1", "memory=9"), anApplication("a")];

/** What a modern core says to these requests. */
function effectsOf(...requests: readonly Request[]): readonly Effect[] {
  const state = createState({ config: aConfig("root.a"), profile: "modern" });
  return advance(state, { requests }, now).response.effects;
}

describe("A-12 batching of effects", () => {
  test("answers to one call go together, the rest one by one", () => {
    const asked = [anAsk("a", "k1", "memory=1"), anAsk("a", "k2", "memory=1")];
    const refused = anApplication("x", { queueName: "root.none" });
    const effects = effectsOf(...known, refused, anApplication("b"), ...asked);
    const stateTransitionTimestamp = "1700000000123000000";
    const updated = { applicationID: "a", stateTransitionTimestamp, message: "runApplication" };
    const placed = (allocationKey: string) => ({
      allocationKey,
      applicationID: "a",
      partitionName: "default",
      nodeID: "n1",
      resourcePerAlloc: { resources: { memory: { value: "1" } } },
      taskGroupName: "",
      placeholder: false,
      originator: false,
    });
    expect(encodeEffects(effects)).toEqual([
      { call: "node", message: { accepted: [{ nodeID: "n1" }] } },
      {
        call: "application",
        message: {
          accepted: [{ applicationID: "a" }, { applicationID: "b" }],
          rejected: [{ applicationID: "x", reason: expect.stringMatching(/^PLACEMENT_FAILED: /) }],
        },
      },
      { call: "application", message: { updated: [{ ...updated, state: "Accepted" }] } },
      { call: "application", message: { updated: [{ ...updated, state: "Running" }] } },
      { call: "allocation", message: { new: [placed("k1")] } },
      { call: "allocation", message: { new: [placed("k2")] } },
    ]);
  });

  test("rejected asks are batched after the new allocations", () => {
    const placed = (key: string) => anAllocation("a", key, "memory=1", "n1");
    const lost = (key: string) => anAllocation("a", key, "memory=1", "n9");
    const effects = effectsOf(...known, placed("k1"), lost("k2"), placed("k3"), lost("k4"));
    expect(allocationsIn(effects)).toEqual(["new k1", "new k3", "rejectedAllocations k2 k4"]);
  });

  test("L-24 a rejection precedes an allocation that reuses its key", () => {
    const effects = effectsOf(...known, anAsk("a", "k", ""), anAsk("a", "k", "memory=1"));
    expect(allocationsIn(effects)).toEqual(["rejectedAllocations k", "new k"]);
  });

  test("L-24 a rejection precedes a later acceptance of its id", () => {
    const refused = anApplication("b", { queueName: "root.none" });
    const messages = encodeEffects(effectsOf(refused, anApplication("b")));
    expect(messages.map(({ message }) => Object.keys(message))).toEqual([
      ["rejected"],
      ["accepted"],
    ]);
  });

  test("empty messages are not sent", () => {
    expect(encodeEffects([])).toEqual([]);
    expect(encodeEffects([{ kind: "acceptedConfig", checksum: null }])).toEqual([]);
  });
});

test("the release of a victim names the preemptor and the rule", () => {
  const release = {
    partitionName: "default",
    applicationID: "a",
    submission: 1,
    allocationKey: "k",
    arrival: 2,
    terminationType: "PREEMPTED_BY_SCHEDULER",
    message: "making room",
  } as const;
  const ask = { applicationID: "b", allocationKey: "l" };
  const releases = [
    { ...release, preemption: { rule: "guarantee", queue: "root.b", ask } },
    { ...release, preemption: { rule: "quota", queue: "root.a", ask: null } },
  ] as const;
  const [envelope] = encodeEffects([{ kind: "releasedAllocations", releases }]);
  expect(envelope).toMatchObject({
    message: {
      released: [
        { message: "making room (application b, queue root.b, rule guarantee)" },
        { message: "making room (queue root.a, rule quota)" },
      ],
    },
  });
});

test("effects survive a round trip, except for the fields that the wire lacks", () => {
  const placed = anAllocation("a", "k", "memory=1", "n1", { taskGroupName: "t", originator: true });
  const last = [aRelease("a", "k"), anAsk("lost", "k", "memory=1")];
  const effects = effectsOf(aNode("n1", "memory=9"), aNode("n1", ""), ...known, placed, ...last);
  const received = encodeEffects(effects).flatMap((envelope) => {
    const decoded = decodeEffects(JSON.parse(JSON.stringify(envelope)));
    return decoded.ok ? decoded.effects : [];
  });
  const coreOnly = ["submission", "arrival", "code", "preemption"];
  const sent = effects.map((effect) =>
    effect.kind === "newAllocation" ? effect : { ...effect, partitionName: undefined },
  );
  const text = JSON.stringify(sent, (key, value) => (coreOnly.includes(key) ? undefined : value));
  expect(received).toEqual(JSON.parse(text));
  expect(received.map(({ kind }) => kind)).toContain("releasedAllocations");
});

test("a response is read with the tolerance of a request, and never throws", () => {
  const released = [{ terminationType: 2, allocationKey: "k", allocationID: "k-0" }];
  expect(decodeEffects({ call: "allocation", message: { released, new: null } })).toEqual({
    ok: true,
    effects: [
      {
        kind: "releasedAllocations",
        releases: [
          { applicationID: "", allocationKey: "k", terminationType: "TIMEOUT", message: "" },
        ],
      },
    ],
  });
  const updated = [{ applicationID: "a", state: 5 }];
  expect(decodeEffects({ call: "application", message: { updated } })).toMatchObject({
    ok: false,
    issues: [{ path: "updated.0.state" }],
  });
});

/** The messages about asks and allocations, as words. */
function allocationsIn(effects: readonly Effect[]): readonly string[] {
  return encodeEffects(effects).flatMap(({ call, message }) =>
    call !== "allocation"
      ? []
      : Object.entries(message).map(([list, all]) => {
          return [list, ...all.map(({ allocationKey }) => allocationKey)].join(" ");
        }),
  );
}
