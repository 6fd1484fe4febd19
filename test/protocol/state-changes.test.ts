import * as fc from "fast-check";
import { expect, test } from "vitest";
import { jobRequests, machineRequest } from "../../src/host/index.js";
import { advance, createState, hash } from "../../src/index.js";
import { applyChanges, encodeChanges } from "../../src/protocol/replay/state-changes.js";
import { aConfig } from "../../src/testing/index.js";
import { checkProperty, sampled } from "../support/tiers.js";

const name = fc.oneof(
  fc.constantFrom("__proto__", "constructor", "list", "0", '"', "\ud800"),
  fc.nat(200).map(String),
);
const empty = createState({ config: aConfig(), profile: "batch" });

const states = fc
  .record({
    partitions: fc.subarray(["a", "z"]),
    jobs: fc.array(fc.tuple(name, name), { maxLength: 40, size: "max" }),
  })
  .map(({ partitions, jobs }) => {
    const config = {
      partitions: aConfig().partitions.flatMap((one) => [
        one,
        ...partitions.map((name) => ({ ...one, name })),
      ]),
    };
    const requests = jobs.flatMap(([id, type]) => [
      machineRequest({ name: id, capacity: { [type]: 1 }, labels: { [type]: id } }),
      ...jobRequests({ id, queue: "root.a", each: { [type]: 1 } }),
    ]);
    return advance(empty, { requests: [{ kind: "configure", config }, ...requests] }, 0).state;
  });

test("changes lead from any state to any other, whatever names users choose", sampled, async () => {
  const property = fc.property(states, states, (first, second) => {
    const changes = [encodeChanges(empty, first), encodeChanges(first, second)];
    const state = applyChanges(empty, changes, empty);
    expect(state && hash(state)).toBe(hash(second));
  });
  await checkProperty(property, { numRuns: 30, seed: 1, endOnFailure: true });
});

test("a call that changes only the time records only that", () => {
  expect(encodeChanges(empty, advance(empty, {}, 5).state)).toBe('{"now":5}');
});
