import { expect, test } from "vitest";
import { advance, createState, estimateStart } from "../../../src/index.js";
import { decodeConfig } from "../../../src/protocol/config/index.js";
import { decodeInput, restore, snapshot } from "../../../src/protocol/index.js";
import { allocationRequest } from "../../../src/wire/decode/allocations.js";
import { encodeMember } from "../../../src/wire/encode/requests.js";

const { config } = decodeConfig('partitions: [{ queues: [{ name: lab, submitacl: "*" }] }]');
const [now, size] = [10_000, { gpu: 8 }];
const node = { kind: "node", action: "CREATE", nodeID: "n1", schedulableResource: size };
const member = (applicationID: string) => ({ applicationID, allocationKey: applicationID });
const ask = (id: string) => ({ kind: "ask", ...member(id), resourceAsk: size });
const existing = (placedAt?: number) => ({
  ...member("old"),
  nodeID: "n1",
  resourcePerAlloc: size,
  ...(placedAt !== undefined && { placedAt }),
});
const reported = (placedAt?: number) => ({ kind: "allocation", ...existing(placedAt) });
const overWire = (request) =>
  allocationRequest.parse({ allocations: [encodeMember(request)] }).requests[0];
const applications = ["old", "next"].map((applicationID) => ({
  kind: "addApplication",
  applicationID,
  queueName: "root.lab",
  ugi: { user: "ada" },
  runTimeLimitMs: 20_000,
}));
const send = (input) => advance(createState({ config, profile: "batch" }), input, now);

test.each([
  ["alone", [node, reported(3000)], 23_000],
  ["with its node", [{ ...node, existingAllocations: [existing(3000)] }], 23_000],
  ["for a pending ask", [node, ask("old"), reported(3000)], 23_000],
  ["in a wire message", [node, overWire(reported(3000))], 23_000],
  ["at time zero", [node, reported(0)], 20_000],
  ["twice", [node, reported(3000), reported(5000)], 23_000],
  ["in the future", [node, reported(99_000)], 30_000],
  ["not at all", [node, reported()], 30_000],
])("G-81 a run-time limit counts from a start that is reported %s", (_, requests, end) => {
  const { state, response } = send(
    decodeInput({ requests: [...applications, ...requests, ask("next")] }).input,
  );
  expect(response.warnings).toBeUndefined();
  for (const each of [state, restore(snapshot(state)).state])
    expect(
      estimateStart(each, { applicationID: "next" }, { runtimes: () => undefined }).likely,
    ).toBe(end);
});

test.each([-1, 1.5, Number.NaN])("a start time of %s is rejected", (placedAt) => {
  const { effects } = send({ requests: [...applications, node, reported(placedAt)] }).response;
  expect(effects.find(({ kind }) => kind === "rejectedAllocation").reason).toContain(
    "placedAt must be an integer of at least 0",
  );
});
