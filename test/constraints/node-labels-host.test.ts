import { expect, test } from "vitest";
import type { Constraints } from "../../src/constraints/constraints.js";
import { constraintsHost, podTags } from "../../src/constraints/index.js";
import { nodeLabelsHost } from "../../src/constraints/node-labels-host.js";
import { advance, createState } from "../../src/index.js";
import { aConfig, aNode, anApplication, anAsk } from "../../src/testing/index.js";

test("places asks as constraintsHost does", () => {
  const selectors = [{ zone: "c" }, { "kubernetes.io/hostname": "b" }, { zone: "x" }];
  const tagSets = selectors.map((nodeSelector) => podTags({ constraints: { nodeSelector } }));
  const requests = [
    ...["a", "b", "c"].map((zone) => aNode(zone, "gpu=1", { attributes: { zone } })),
    anApplication("app"),
    ...[...tagSets, {}].map((tags, i) => anAsk("app", `ask-${i}`, "gpu=1", { tags })),
  ];
  for (const host of [nodeLabelsHost(tagSets), constraintsHost()]) {
    const { response } = advance(createState({ config: aConfig() }), { requests }, 0, host);
    expect(response.newAllocations.map(({ nodeID }) => nodeID)).toEqual(["c", "b", "a"]);
  }
});

test.each<Constraints>([
  { affinity: { podAffinity: {} } },
  { affinity: { podAntiAffinity: {} } },
  { affinity: { nodeAffinity: { preferredDuringSchedulingIgnoredDuringExecution: [] } } },
  { topologySpreadConstraints: [] },
])("does not serve %j", (other) => {
  const constraints = { nodeSelector: { zone: "a" }, ...other };
  expect(nodeLabelsHost([podTags({ constraints })])).toBeUndefined();
});
