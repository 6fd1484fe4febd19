import { expect, test } from "vitest";
import type { QueueConfig } from "../../src/core/model/config.js";
import type { PlacementRule } from "../../src/core/model/partition/placement-rule.js";
import { putOnQueues } from "../../src/sim/edits/put-on-queues.js";
import { aJob, aWorkload } from "./run/a-workload.js";

const leaf = (name: string): QueueConfig => ({ name });
const root: QueueConfig = {
  name: "root",
  submitAcl: "*",
  queues: [
    { name: "research", queues: [leaf("vision"), leaf("misc")] },
    { name: "prod", queues: [leaf("serving"), leaf("misc")] },
    { name: "empty", parent: true },
  ],
};

/** Where jobs ask to go that asked for these queues before. */
function moved(queues: readonly string[], placementRules: readonly PlacementRule[] = []) {
  const workload = aWorkload(queues.map((queue, i) => aJob(`job-${i}`, { queue })));
  const config = { partitions: [{ name: "default", root, placementRules }] };
  return putOnQueues(workload, config).workload.jobs.map(({ queue }) => queue);
}

test("jobs of a log find the leaf of that name, wherever it is", () => {
  expect(moved(["root.vision", "root.old.serving"])).toEqual([
    "root.research.vision",
    "root.prod.serving",
  ]);
});

test("a job stays if the name is ambiguous or its path exists", () => {
  const asked = ["root.misc", "root.prod.misc", "root.other", "root.empty", ""];
  expect(moved(asked)).toEqual(asked);
});

const rule = (name: PlacementRule["name"], create: boolean): PlacementRule => ({
  name,
  create,
  filter: null,
  parent: null,
  value: "",
});

test.each([
  ["reject it", [rule("provided", false)], "root.research.vision"],
  ["create its queue", [rule("provided", true)], "root.research.vision"],
  ["choose by its user", [rule("provided", false), rule("user", true)], "root.vision"],
  [
    "choose by its user before they create its queue",
    [rule("provided", false), rule("user", true), rule("provided", true)],
    "root.vision",
  ],
])("under placement rules that would %s, a job asks for the right queue", (_, rules, expected) => {
  expect(moved(["root.vision"], rules)).toEqual([expected]);
});

test("the name of the leaf is case-insensitive", () => {
  expect(moved(["root.Vision"])).toEqual(["root.research.vision"]);
});
