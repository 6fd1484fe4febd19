import { expect, test } from "vitest";
import type { Request } from "../../src/core/contract/input.js";
import { anApplication, anAsk, aRelease } from "../../src/testing/index.js";
import { decodeEffects, decodeRequests, encodeRequests } from "../../src/wire/index.js";

test.each([
  ["1e3", 1000],
  ["1.5E+2", 150],
  ["20e-1", 2],
  ["7.0", 7],
])("the integer %j is %i", (value, expected) => {
  const allocations = [{ priority: value, resourcePerAlloc: { resources: { gpu: { value } } } }];
  expect(decodeRequests({ call: "allocation", message: { allocations } })).toMatchObject({
    requests: [{ priority: expected, resourceAsk: { gpu: expected } }],
  });
  const message = { new: [{ executionTimeoutMilliSeconds: value }] };
  expect(decodeRequests({ call: "application", message })).toMatchObject({
    requests: [{ executionTimeoutMilliSeconds: expected }],
  });
});

test.each(["1e-1", "1e999", "0x10", "", " 1"])("%j is not an integer", (priority) => {
  const message = { allocations: [{ priority }] };
  expect(decodeRequests({ call: "allocation", message }).ok).toBe(false);
});

test.each([7, -1])("the unknown enum number %i reads as 0", (number) => {
  const nodes = [
    { nodeID: "skipped", action: number },
    { nodeID: "n1", action: 1 },
  ];
  expect(decodeRequests({ call: "node", message: { nodes } })).toMatchObject({
    requests: [{ nodeID: "n1" }],
  });
  const released = [{ terminationType: number }];
  expect(decodeEffects({ call: "allocation", message: { released } })).toMatchObject({
    effects: [{ releases: [{ terminationType: "UNKNOWN_TERMINATION_TYPE" }] }],
  });
});

test.each(["Expired", "Paused", undefined])("the state %s does not hide other updates", (state) => {
  const updated = [
    { applicationID: "old", state },
    { applicationID: "new", state: "Running" },
  ];
  expect(decodeEffects({ call: "application", message: { updated } })).toMatchObject({
    effects: [{ applicationID: "new", state: "Running" }],
  });
});

test("allocations and releases keep their partition", () => {
  const member = { partitionName: "gpu", applicationID: "a", allocationKey: "k" };
  const message = { new: [member], released: [member] };
  expect(decodeEffects({ call: "allocation", message })).toMatchObject({
    effects: [member, { releases: [member] }],
  });
});

test("the fields that only ganger has survive the wire", () => {
  const gang = { taskGroups: [{ name: "w", minMember: 2 }], topology: { required: "rack" } };
  const preemptionPolicy = { allowPreemptSelf: true, allowPreemptOther: true, neverPreempt: true };
  const requests: Request[] = [
    anApplication("a", { gang, runTimeLimitMs: 5000, sortKey: 0.5 }),
    anAsk("a", "k", "gpu=1", { rank: 3, preemptionPolicy }),
    { ...aRelease("a", "k"), succeeded: true },
  ];
  const encoded = encodeRequests(requests, "rm");
  const decoded = encoded.ok && encoded.envelopes.map((envelope) => decodeRequests(envelope));
  expect(decoded).toEqual([
    { ok: true, requests: requests.slice(0, 1) },
    { ok: true, requests: requests.slice(1) },
  ]);
});
