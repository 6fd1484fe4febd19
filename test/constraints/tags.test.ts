import { expect, test } from "vitest";
import { constraintsHost, podsInTags, podTags } from "../../src/constraints/index.js";
import { advance } from "../../src/core/advance.js";
import { createState } from "../../src/core/create-state.js";
import { obstacles } from "../../src/query/obstacles.js";
import { aConfig, aNode, anApplication, anAsk } from "../../src/testing/index.js";

const nodes = [
  aNode("n1", "m=9", { attributes: { disk: "hdd" } }),
  aNode("n2", "m=9", { attributes: { disk: "ssd" } }),
];

/** Where an ask with these tags goes, or why it waits. */
function outcomeOf(tags: Readonly<Record<string, string>>): unknown {
  const host = constraintsHost();
  const requests = [...nodes, anApplication("x"), anAsk("x", "k", "m=1", { tags })];
  const { state, response } = advance(createState({ config: aConfig() }), { requests }, 0, host);
  const [placed] = response.newAllocations;
  if (placed !== undefined) return placed.nodeID;
  const [waiting] = obstacles(state, host);
  return waiting?.obstacle.kind === "refused" ? waiting.obstacle.reasons[0]?.reason : waiting;
}

test.each<[string, Readonly<Record<string, string>>, string]>([
  ["an ask without tags", {}, "n1"],
  ["a selector of attributes", podTags({ constraints: { nodeSelector: { disk: "ssd" } } }), "n2"],
  [
    "the name of a node",
    podTags({ constraints: { nodeSelector: { "kubernetes.io/hostname": "n2" } } }),
    "n2",
  ],
  ["no JSON", { "ganger/pod": "{" }, "the tag ganger/pod is not JSON"],
  ["no pod", { "ganger/pod": "7" }, "the tag ganger/pod is invalid at the top level"],
  [
    "a list for a map",
    { "ganger/pod": '{"labels":[]}' },
    "the tag ganger/pod is invalid at labels",
  ],
  [
    "a map for a list",
    { "ganger/pod": '{"constraints":{"tolerations":{}}}' },
    "the tag ganger/pod is invalid at constraints.tolerations",
  ],
  [
    "a misspelt field",
    { "ganger/pod": '{"constraints":{"nodeselector":{"disk":"ssd"}}}' },
    "the tag ganger/pod is invalid at constraints.nodeselector",
  ],
  [
    "a field that is missing",
    { "ganger/pod": '{"constraints":{"topologySpreadConstraints":[{"topologyKey":"zone"}]}}' },
    "the tag ganger/pod is invalid at constraints.topologySpreadConstraints.0.maxSkew",
  ],
])("%s", (_, tags, outcome) => {
  expect(outcomeOf(tags)).toBe(outcome);
});

test("an ask with the tags of an earlier one sees the present labels of its namespace", () => {
  const labels = new Map();
  const host = constraintsHost({
    ...podsInTags(),
    labelsOfNamespace: (name) => labels.get(name) ?? {},
  });
  const term = {
    topologyKey: "disk",
    labelSelector: { matchLabels: { app: "web" } },
    namespaceSelector: { matchLabels: { team: "x" } },
  };
  const affinity = { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
  const job = (id, namespace) => {
    const tags = podTags({ namespace, labels: { app: "web" }, constraints: { affinity } });
    return [anApplication(id), anAsk(id, id, "m=1", { tags })];
  };
  let state = createState({ config: aConfig() });
  const placedBy = (...requests) => {
    const result = advance(state, { requests }, 0, host);
    state = result.state;
    return result.response.newAllocations.map(({ applicationID }) => applicationID);
  };
  expect(placedBy(...nodes, ...job("b", "b"), ...job("a1", "a"))).toEqual([]);
  placedBy({ kind: "removeApplication", applicationID: "a1" });
  // A pod that matches its own affinity may be the first of its group.
  labels.set("a", { team: "x" });
  expect(placedBy(...job("a2", "a"))).toEqual(["a2", "b"]);
});
