import { expect, test } from "vitest";
import { readManifests } from "../../../src/sim/logs/kubernetes/manifests.js";
import type { Json } from "../../kubernetes/bed/api.js";
import { annotated, labelled, object, pod, pods } from "../../kubernetes/support/objects.js";
import { group, inGroup } from "../../kubernetes/support/operator-pods.js";

const nodes = [{ id: "n", capacity: { vcore: 64_000, "nvidia.com/gpu": 64 } }];
const inRack = annotated({ "kueue.x-k8s.io/podset-required-topology": "rack" });

function warningsOf(items: readonly Json[]): readonly string[] {
  const read = readManifests(JSON.stringify({ kind: "List", items }), { nodes, runTime: 1000 });
  if (!read.ok) throw new Error(read.message);
  return read.warnings;
}

const withoutMinimum = (name: string): Json[] => [
  object("scheduling.volcano.sh/v1beta1", "PodGroup", name, {
    spec: { minResources: { cpu: "2" } },
  }),
  pod(name, inGroup(name)),
];

test.each([
  ["a topology request without a gang", pods("w", 50, inRack), /topology request is ignored/],
  ["a group in a label", [pod("w", labelled({ "pod-group-name": "g" }))], /pod-group-name/],
  ["a misspelt key", pods("w", 50, annotated({ "ganger/disruptions": "gang" })), /disruptions/],
  ["minResources without a minimum", [..."pqr"].flatMap(withoutMinimum), /minResources/],
  ["flavors", [pod("w", annotated({ "ganger/flavors": "h100" }))], /it is not simulated/],
  [
    "an invalid quota of a namespace",
    [
      pod("w"),
      object(
        "v1",
        "Namespace",
        "default",
        annotated({ "yunikorn.apache.org/namespace.quota": "{" }),
      ),
    ],
    /namespace.quota/,
  ],
])("a simulation gives the scheduler's warning about %s, once", (_, items, warning) => {
  expect(warningsOf(items)).toEqual([expect.stringMatching(warning)]);
});

test("a merged warning names the first pod, and counts the others", () => {
  expect(warningsOf(pods("w", 200, inRack))).toEqual([
    expect.stringMatching(/^Pod "w-0" and 199 more: The topology/),
  ]);
});

test("a gang with a topology request gets no warning", () => {
  expect(warningsOf([group("g", 2), ...pods("w", 2, inGroup("g"), inRack)])).toEqual([]);
});
