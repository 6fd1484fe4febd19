import { castDraft, produce } from "immer";
import { expect, test } from "vitest";
import {
  advance,
  configInForce,
  createState,
  entitlement,
  explain,
  findAllocation,
  listAllocations,
  nextWake,
  renderExplanation,
} from "../../src/index.js";
import {
  aConfig,
  aGang,
  aNode,
  anAllocation,
  anAsk,
  aPlaceholder,
  aRelease,
} from "../../src/testing/index.js";

const config = aConfig();
const state = createState({ profile: "classic", config });
const node = aNode("n1", "gpu=1");

test.each([
  [createState, [{}], /`config` must be .*, got undefined$/],
  [createState, [{ config: { ok: true, config } }], /`config` must be .*, got \{ ok, config \}$/],
  [createState, [{ config, choices: { startGate: "fits" } }], /`choices.startGate` .* got "fits"$/],
  [advance, [{ state }, {}, 0], /`state` must be a scheduler state, got \{ state \}$/],
  [advance, [state, [node], 0], /`input` must be .*, got an array$/],
  [advance, [state, { requests: node }, 0], /`input.requests` must be an array, got \{ /],
  [advance, [state, { requests: [{ kind: "addNode" }] }, 0], /`request.kind` .* got "addNode"$/],
])("a mistake in untyped code names the argument and its value (%#)", (call, args, message) => {
  expect(() => Reflect.apply(call, undefined, args)).toThrow(message);
});

const gang = aGang("g", "gpu=1");
const reserve = [node, gang, aPlaceholder("g", "ph", "gpu=1", "w")];
const reserved = advance(state, { requests: reserve }, 0).state;
const real = anAsk("g", "r", "gpu=1", { taskGroupName: "w" });
const send = (request: object) =>
  Reflect.apply(advance, null, [reserved, { requests: [request] }, 0]);

test.each([
  [
    { ...aRelease("g", "ph"), terminationType: undefined },
    /`terminationType` .*TIMEOUT.* undefined$/,
  ],
  [{ ...aRelease("g", "ph"), terminationType: 4 }, /`terminationType` .*TIMEOUT.* got 4$/],
  [{ kind: "AddApplicationRequest" }, /one of addApplication, /],
  [{ ...aGang("h", ""), ugi: "ann" }, /`ugi.user` must be a string/],
  [{ ...aGang("h", ""), ugi: { user: "u", groups: 1 } }, /`ugi.groups` must be an array, got 1/],
  [{ ...aNode("n2", ""), existingAllocations: {} }, /`existingAllocations` must be an array/],
])("a malformed request names its field (%#)", (request, message) => {
  expect(() => send(request)).toThrow(message);
});

test.each([
  [{ ...real, resourceAsk: { gpu: 1, memory: "1Gi" } }, /"memory" is "1Gi".*base units/],
  [{ ...aGang("h", ""), placeholderAsk: { vcore: 0.5 } }, /"vcore" is 0.5.*millicores/],
  [{ ...aNode("n2", ""), schedulableResource: { gpu: "8" } }, /"gpu" is "8"/],
  [{ ...anAllocation("g", "r", "", "n1"), resourcePerAlloc: { gpu: 0.5 } }, /"gpu" is 0.5/],
  [{ ...real, resourceAsk: { memory: 1, gpu: -1 } }, /"gpu" is -1/],
  [{ ...aGang("h", ""), placeholderAsk: { gpu: -2 } }, /"gpu" is -2/],
  [{ ...aNode("n2", ""), schedulableResource: { gpu: -3 } }, /"gpu" is -3/],
  [
    {
      ...aNode("n2", ""),
      existingAllocations: [{ ...anAllocation("g", "r", "gpu=1", "n2"), nodeID: undefined }],
    },
    /needs the nodeID n2/,
  ],
  [{ ...real, priority: "1" }, /priority "1" is not/],
])("a rejection shows the value as it was sent (%#)", (request, message) => {
  expect(send(request).response.effects[0].reason).toMatch(message);
});

test.each([
  ["1Gi", /^QUANTITY_OVERFLOW: node n1: "memory" is "1Gi".*base units/],
  [-1, /^NEGATIVE_RESOURCES: node n1: .*"memory" is -1/],
])("a node update to %s is ignored with a reason", (memory, message) => {
  const update = { ...node, action: "UPDATE", schedulableResource: { memory } };
  expect(send(update).response.ignored[0].reason).toMatch(message);
});

test.each(["classic", "modern", "batch"] as const)(
  "%s explains a missing confirmation",
  (profile) => {
    const placed = advance(createState({ config, profile }), { requests: reserve }, 0).state;
    const stuck = advance(placed, { requests: [real] }, 1).state;
    for (const question of [{ applicationID: "g" }, { applicationID: "g", allocationKey: "r" }]) {
      const explanation = explain(stuck, question);
      expect(explanation && renderExplanation(explanation)).toMatch(/confirm .*"ph"/);
      expect(explanation?.obstacle?.kind).toBe("confirmation");
    }
  },
);

test("the id of a completed application is free after the confirmation that its rejection names", () => {
  const requests = [anAllocation("g", "r", "gpu=1", "n1"), aRelease("g", "r")];
  const ended = advance(advance(reserved, { requests }, 0).state, { requests: [gang] }, 30_000);
  expect(ended.response.updatedApplications).toMatchObject([{ state: "Completed" }]);
  expect(ended.response.rejectedApplications[0]?.reason).toMatch(
    'confirm the TIMEOUT release of "ph"',
  );
  const again = advance(ended.state, { requests: [aRelease("g", "ph", "TIMEOUT"), gang] }, 30_000);
  expect(again.response.acceptedApplications).toHaveLength(1);
});

test("a number as a key gives a warning", () => {
  const { warnings } = send({ ...real, allocationKey: 1 }).response;
  expect(warnings).toMatchObject([{ message: "allocationKey must be a string, got 1" }]);
});

test("a copied state points to snapshot and restore", () => {
  for (const copy of [JSON.parse(JSON.stringify(reserved)), structuredClone(reserved)]) {
    expect(() => advance(copy, {}, 0)).toThrow("snapshot and restore");
    for (const query of [nextWake, listAllocations, configInForce])
      expect(() => query(copy)).toThrow("snapshot and restore");
    expect(() => findAllocation(copy, real)).toThrow("snapshot and restore");
    expect(() => entitlement(copy, { queuePath: "root" })).toThrow("snapshot and restore");
  }
});

test("advance works on the drafts of an immer recipe", () => {
  const inbox = [...reserve, real, aRelease("g", "ph", "PLACEHOLDER_REPLACED")];
  let store = { state, inbox };
  while (store.inbox.length > 0) {
    store = produce(store, (draft) => {
      draft.state = castDraft(
        advance(draft.state, { requests: draft.inbox.splice(0, 1) }, 0).state,
      );
    });
  }
  expect(listAllocations(store.state)).toMatchObject([{ allocationKey: "r" }]);
  expect(() => JSON.stringify(store.state)).not.toThrow();
});

test("a numeric user rejects only its application, and allocations may be any iterable", () => {
  const requests = [
    { ...aGang("h", ""), ugi: { user: 1000 } },
    { ...aNode("n2", "gpu=1"), existingAllocations: new Set() },
  ];
  expect(
    advance(createState({ profile: "classic", config: aConfig() }), { requests }, 0).response
      .effects,
  ).toMatchObject([
    { kind: "rejectedApplication", code: "USER_UNRESOLVED" },
    { kind: "acceptedNode" },
  ]);
});
