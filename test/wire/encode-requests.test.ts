import { expect, test } from "vitest";
import type { Request } from "../../src/core/contract/input.js";
import {
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  anAskRelease,
  aRelease,
} from "../../src/testing/index.js";
import { encodeRequests } from "../../src/wire/index.js";

test("uses the fewest messages that preserve the order, each with the rmID", () => {
  const requests = [
    aNode("n1", "memory=2", { partitionName: "gpu" }),
    anApplication("a"),
    anAsk("a", "k", "memory=1", { tags: { a: "b" } }),
    aRelease("a", "k"),
    aRelease("a", "l", "TIMEOUT"),
    anAsk("a", "m", ""),
  ];
  const ugi = { user: "u", groups: ["u"] };
  const k = { applicationID: "a", allocationKey: "k" };
  expect(encodeRequests(requests, "rm")).toEqual({
    ok: true,
    envelopes: [
      {
        call: "node",
        message: {
          nodes: [
            {
              nodeID: "n1",
              action: "CREATE",
              attributes: { "si/node-partition": "gpu" },
              schedulableResource: { resources: { memory: { value: "2" } } },
            },
          ],
          rmID: "rm",
        },
      },
      {
        call: "application",
        message: { new: [{ applicationID: "a", queueName: "root.a", ugi }], rmID: "rm" },
      },
      {
        call: "allocation",
        message: {
          allocations: [
            {
              ...k,
              resourcePerAlloc: { resources: { memory: { value: "1" } } },
              allocationTags: { a: "b" },
            },
          ],
          releases: {
            allocationsToRelease: [
              { ...k, terminationType: "STOPPED_BY_RM" },
              { applicationID: "a", allocationKey: "l", terminationType: "TIMEOUT" },
            ],
          },
          rmID: "rm",
        },
      },
      {
        call: "allocation",
        message: {
          allocations: [
            { applicationID: "a", allocationKey: "m", resourcePerAlloc: { resources: {} } },
          ],
          rmID: "rm",
        },
      },
    ],
  });
});

const unsaid: readonly (readonly [string, Request])[] = [
  ["kind", anAskRelease("a", "k")],
  ["kind", { kind: "configure", config: { partitions: [] } }],
  ["maxAllocations", anAsk("a", "k", "", { maxAllocations: 2 })],
  ["executionTimeoutMilliSeconds", anAsk("a", "k", "", { executionTimeoutMilliSeconds: 5 })],
  ["resourceAsk", anAsk("a", "k", "", { resourceAsk: { memory: 2 ** 53 } })],
  ["nodeID", anAllocation("a", "k", "", "")],
  [
    "existingAllocations",
    aNode("n", "", { existingAllocations: [anAllocation("a", "k", "", "n")] }),
  ],
];

test.each(unsaid)("what would be lost is an issue: %s", (field, request) => {
  expect(encodeRequests([anApplication("a"), request], "rm")).toMatchObject({
    ok: false,
    issues: [{ path: `1.${field}` }],
  });
});
