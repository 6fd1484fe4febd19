import * as fc from "fast-check";
import { describe, expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import { createState } from "../../src/core/create-state.js";
import { aConfig, aNode, anApplication } from "../../src/testing/index.js";
import { decodeRequests, type Received } from "../../src/wire/index.js";
import { checkProperty, sampled } from "../support/tiers.js";

const decode = (call: Received["call"], message: unknown) => decodeRequests({ call, message });
const memory = (value: unknown) => ({ resources: { memory: { value } } });

describe("order", () => {
  test("S-81 submissions precede removals, and asks and allocations precede releases", () => {
    const applications = { remove: [{ applicationID: "a" }], new: [{ applicationID: "b" }] };
    expect(decode("application", applications)).toEqual({
      ok: true,
      requests: [
        { kind: "addApplication", applicationID: "b", ugi: { user: "" } },
        { kind: "removeApplication", applicationID: "a" },
      ],
    });
    const allocations = {
      releases: { allocationsToRelease: [{ applicationID: "a", allocationKey: "k" }] },
      allocations: [
        { applicationID: "a", allocationKey: "placed", nodeID: "n", allocationTags: { a: "b" } },
        { applicationID: "a", allocationKey: "ask", nodeID: "", allocationTags: { a: "b" } },
      ],
    };
    const terminationType = "UNKNOWN_TERMINATION_TYPE";
    const tags = { a: "b" };
    expect(decode("allocation", allocations)).toEqual({
      ok: true,
      requests: [
        {
          kind: "allocation",
          applicationID: "a",
          allocationKey: "placed",
          nodeID: "n",
          resourcePerAlloc: {},
          allocationTags: tags,
        },
        { kind: "ask", applicationID: "a", allocationKey: "ask", resourceAsk: {}, tags },
        { kind: "releaseAllocation", applicationID: "a", allocationKey: "k", terminationType },
      ],
    });
  });
});

describe("the JSON of protocol buffers", () => {
  const amounts: readonly (readonly [string, unknown, object])[] = [
    ["text", memory("5"), { memory: 5 }],
    ["a bigint", memory(5n), { memory: 5 }],
    ["no value, which is 0", { resources: { memory: {}, vcore: { value: 1 } } }, { vcore: 1 }],
    ["nothing", {}, {}],
    ["null", { resources: null }, {}],
    ["plain amounts", { memory: 5, vcore: "6" }, { memory: 5, vcore: 6 }],
    ["plain amounts of that very type", { resources: 5 }, { resources: 5 }],
  ];

  test.each(amounts)("a resource given as %s", (_, schedulableResource, total) => {
    const nodes = [{ nodeID: "n", action: "CREATE", schedulableResource }];
    expect(decode("node", { nodes })).toMatchObject({
      requests: [{ schedulableResource: total }],
    });
  });

  test("S-50 C-104 enums by name and by number", () => {
    const releases = {
      allocationsToRelease: [0, 1, 2, 3, 4, "TIMEOUT"].map((type) => ({ terminationType: type })),
    };
    expect(decode("allocation", { releases })).toMatchObject({
      requests: [
        { terminationType: "UNKNOWN_TERMINATION_TYPE" },
        { terminationType: "STOPPED_BY_RM" },
        { terminationType: "TIMEOUT" },
        { terminationType: "PREEMPTED_BY_SCHEDULER" },
        { terminationType: "PLACEHOLDER_REPLACED" },
        { terminationType: "TIMEOUT" },
      ],
    });
    const nodes = [1, 2, 3, 4, 5, 6, "DRAIN_NODE"].map((action) => ({ nodeID: "n", action }));
    expect(decode("node", { nodes })).toMatchObject({
      requests: [
        { action: "CREATE" },
        { action: "UPDATE" },
        { action: "DRAIN_NODE" },
        { action: "DECOMISSION" },
        { action: "DRAIN_TO_SCHEDULABLE" },
        { action: "CREATE_DRAIN" },
        { action: "DRAIN_NODE" },
      ],
    });
  });

  test("null is absent, and unknown fields are ignored whatever they hold", () => {
    const circle: Record<string, unknown> = { applicationID: "a", queueName: null };
    circle["itself"] = circle;
    const polluting = JSON.parse('{"applicationID":"b","__proto__":{"queueName":"root.x"}}');
    expect(decode("application", { new: [circle, polluting], remove: null, x: 1 })).toEqual({
      ok: true,
      requests: [
        { kind: "addApplication", applicationID: "a", ugi: { user: "" } },
        { kind: "addApplication", applicationID: "b", ugi: { user: "" } },
      ],
    });
  });

  test("C-102 C-103 a node has its partition in an attribute; one left alone is skipped", () => {
    const attributes = { "si/node-partition": "gpu", zone: "a" };
    const nodes = [null, { nodeID: "m" }, { nodeID: "n", action: 1, attributes }];
    expect(decode("node", { nodes })).toEqual({
      ok: true,
      requests: [
        {
          kind: "node",
          nodeID: "n",
          action: "CREATE",
          partitionName: "gpu",
          attributes: { zone: "a" },
        },
      ],
    });
  });
});

describe("malformed messages", () => {
  const bad: readonly (readonly [Received["call"], unknown, string, string])[] = [
    ["application", [], "BAD_TYPE", ""],
    ["application", new Map(), "BAD_TYPE", ""],
    ["application", { new: {} }, "BAD_TYPE", "new"],
    ["application", { new: [{}, { queueName: 5 }] }, "BAD_TYPE", "new.1.queueName"],
    [
      "application",
      { new: [{ placeholderAsk: { gpu: 0.5 } }] },
      "BAD_QUANTITY",
      "new.0.placeholderAsk.gpu",
    ],
    ["allocation", { allocations: [{ priority: 2 ** 31 }] }, "BAD_VALUE", "allocations.0.priority"],
    [
      "allocation",
      { releases: { allocationsToRelease: [{ terminationType: "LATER" }] } },
      "BAD_VALUE",
      "releases.allocationsToRelease.0.terminationType",
    ],
    ["node", { nodes: [{ nodeID: "", action: 1 }] }, "BAD_VALUE", "nodes.0.nodeID"],
  ];

  test.each(bad)("%s %j", (call, message, code, path) => {
    expect(decode(call, message)).toMatchObject({ ok: false, issues: [{ code, path }] });
  });

  test("an oversized list is refused without reading it", () => {
    const nodes = new Array(2 ** 32 - 1);
    expect(decode("node", { nodes })).toMatchObject({
      issues: [{ code: "TOO_MANY", path: "nodes" }],
    });
  });

  test("an unregistered resource manager is refused", () => {
    const received = { call: "node", message: { nodes: [], rmID: "me" } } as const;
    expect(decodeRequests(received)).toEqual({ ok: true, requests: [] });
    expect(decodeRequests(received, { rmIDs: ["you", "me"] }).ok).toBe(true);
    expect(decodeRequests(received, { rmIDs: ["you"] })).toMatchObject({
      ok: false,
      issues: [{ path: "rmID" }],
    });
  });

  test("never throws, for any value at all", sampled, async () => {
    const value = fc.anything({ withBigInt: true, withMap: true, withNullPrototype: true });
    const field = fc.constantFrom("new", "remove", "allocations", "releases", "nodes", "rmID");
    const call = fc.constantFrom("application" as const, "allocation" as const, "node" as const);
    const item = fc.dictionary(fc.constantFrom("nodeID", "ugi", "resourcePerAlloc"), value);
    const message = fc.oneof(value, fc.dictionary(field, fc.oneof(value, fc.array(item))));
    await checkProperty(
      fc.property(call, message, (name, anything) => {
        const decoded = decode(name, anything);
        if (!decoded.ok) expect(decoded.issues.length).toBeGreaterThan(0);
      }),
      { numRuns: 500 },
    );
  });

  test("a getter that throws", () => {
    const trap = {
      get nodes() {
        throw new Error("no");
      },
    };
    expect(decode("node", trap)).toMatchObject({ issues: [{ code: "UNREADABLE" }] });
  });
});

test("L-20 a request that the core rejects does not affect the rest of its message", () => {
  const allocations = [
    { applicationID: "a", allocationKey: "huge", resourcePerAlloc: memory("9007199254740993") },
    { applicationID: "a", allocationKey: "", resourcePerAlloc: memory(1) },
    { applicationID: "b", allocationKey: "lost", resourcePerAlloc: memory(1) },
    { applicationID: "a", allocationKey: "good", resourcePerAlloc: memory(1) },
  ];
  const decoded = decode("allocation", { allocations });
  const requests = decoded.ok ? decoded.requests : [];
  const known = [aNode("n1", "memory=2"), anApplication("a")];
  const { response } = advance(
    createState({ config: aConfig("root.a") }),
    { requests: [...known, ...requests] },
    0,
  );
  expect(response.rejectedAllocations).toMatchObject([
    { allocationKey: "huge", code: "QUANTITY_OVERFLOW" },
    { allocationKey: "", code: "INVALID_ASK" },
    { allocationKey: "lost", code: "APP_UNKNOWN" },
  ]);
  expect(response.newAllocations).toMatchObject([{ allocationKey: "good" }]);
});
