import * as fc from "fast-check";
import { expect, test } from "vitest";
import { areExact, isPositive } from "../../../src/core/model/resources/resources.js";
import { totalOf } from "../../../src/kubernetes/objects/declarations/gang.js";
import { readPod } from "../../../src/kubernetes/objects/pods/read-pod.js";
import { readNamespace } from "../../../src/kubernetes/objects/read-namespace.js";
import { checkProperty, sampled } from "../../support/tiers.js";

const domain = "yunikorn.apache.org";

const fields = [
  "name",
  "minMember",
  "minResource",
  "nodeSelector",
  "affinity",
  "tolerations",
  "topologySpreadConstraints",
  "labels",
  "annotations",
];

/** A good task group, with any value in one of its fields or in none. */
const aTaskGroup = fc
  .record({
    name: fc.constantFrom("a", "b", "c"),
    minMember: fc.integer({ min: 1, max: 9 }),
    minResource: fc.dictionary(fc.constantFrom("cpu", "x"), fc.nat()),
    fault: fc.option(fc.tuple(fc.constantFrom(...fields), fc.jsonValue()), { freq: 1 }),
  })
  .map(({ fault, ...group }) => (fault === null ? group : { ...group, [fault[0]]: fault[1] }));
const taskGroups = fc
  .uniqueArray(aTaskGroup, { selector: ({ name }) => name, maxLength: 3 })
  .map((groups) => JSON.stringify(groups));
const anAnnotation = fc.oneof(fc.string(), fc.json(), taskGroups);
const annotations = fc.record({
  [`${domain}/task-groups`]: fc.oneof(anAnnotation, taskGroups),
  [`${domain}/schedulingPolicyParameters`]: fc.string(),
  [`${domain}/user.info`]: anAnnotation,
  [`${domain}/namespace.quota`]: anAnnotation,
  [`${domain}/namespace.maxApps`]: fc.string(),
});

test(
  "whatever an annotation holds, a pod has a gang that can be counted, or says why not",
  sampled,
  async () => {
    await checkProperty(
      fc.property(annotations, (annotations) => {
        const { gang, unsupported } = readPod({ metadata: { annotations } });
        if (gang === null) return;
        expect(unsupported).toBeNull();
        expect(gang.taskGroups.length).toBeGreaterThan(0);
        expect(gang.taskGroups.every(({ minResource }) => isPositive(minResource))).toBe(true);
        expect(areExact(totalOf(gang.taskGroups))).toBe(true);
      }),
      { numRuns: 1000 },
    );
  },
);

test("whatever an annotation holds, a namespace is read", async () => {
  await fc.assert(
    fc.property(annotations, (annotations) => {
      const { tags } = readNamespace({ metadata: { name: "lab", annotations } });
      expect(Object.values(tags).every((tag) => typeof tag === "string")).toBe(true);
    }),
  );
});
