import { describe, expect, test } from "vitest";
import { parseTagResources } from "../../../src/core/model/queue/tag-resources.js";
import {
  type PodGroupObject,
  readPodGroup,
} from "../../../src/kubernetes/objects/declarations/read-pod-group.js";
import type { Texts } from "../../../src/kubernetes/objects/parsing/object-meta.js";
import { readNamespace } from "../../../src/kubernetes/objects/read-namespace.js";
import { cordoned, readNode } from "../../../src/kubernetes/objects/read-node.js";
import { readPriorityClass } from "../../../src/kubernetes/objects/read-priority-class.js";

const domain = "yunikorn.apache.org";

describe("a node", () => {
  test("with all that matters", () => {
    const taints = [{ key: "gpu", effect: "NoSchedule" }];
    const node = {
      metadata: { name: "n1", labels: { disk: "ssd" } },
      spec: { unschedulable: true, taints },
      status: { allocatable: { cpu: "31850m", memory: "64Gi", pods: "110", other: "?" } },
    };
    expect(readNode(node)).toEqual({
      name: "n1",
      allocatable: { vcore: 31_850, memory: 2 ** 36, pods: 110 },
      isSchedulable: false,
      labels: { disk: "ssd" },
      taints: [...taints, cordoned],
    });
  });

  test("whose taint says already that it is cordoned", () => {
    const taints = [{ ...cordoned, timeAdded: "2026-12-17T10:00:00Z" }];
    expect(readNode({ spec: { unschedulable: true, taints } }).taints).toBe(taints);
  });

  test("without a status", () => {
    expect(readNode({ metadata: { name: "n1" } })).toEqual({
      name: "n1",
      allocatable: {},
      isSchedulable: true,
      labels: {},
      taints: [],
    });
  });
});

test.each([
  ["false", true],
  ["False", true],
  ["true", false],
  ["", false],
])("a priority class that allows preemption: %j", (allowed, isSpared) => {
  const annotations = { [`${domain}/allow-preemption`]: allowed };
  const read = readPriorityClass({ metadata: { name: "batch", annotations } });
  expect(read).toEqual({ name: "batch", isSpared });
});

describe("a namespace", () => {
  const reading = (annotations: Texts) => readNamespace({ metadata: { name: "lab", annotations } });

  test("with quotas for its queue", () => {
    const { tags, warnings } = reading({
      [`${domain}/namespace.quota`]: '{"cpu": "10", "memory": "1Gi", "nvidia.com/gpu": "0"}',
      [`${domain}/namespace.guaranteed`]: '{"cpu": "500m"}',
      [`${domain}/namespace.maxApps`]: "7",
      [`${domain}/parentqueue`]: "root.labs",
    });
    expect(warnings).toEqual([]);
    expect(tags).toMatchObject({
      namespace: "lab",
      "namespace.parentqueue": "root.labs",
      "namespace.resourcemaxapps": "7",
    });
    expect(parseTagResources(tags["namespace.resourcequota"] ?? "")).toEqual({
      vcore: 10_000,
      memory: 2 ** 30,
      "nvidia.com/gpu": 0,
    });
    expect(parseTagResources(tags["namespace.resourceguaranteed"] ?? "")).toEqual({ vcore: 500 });
  });

  test("without any", () => {
    expect(reading({})).toEqual({
      name: "lab",
      labels: {},
      tags: { namespace: "lab" },
      warnings: [],
    });
  });

  test("invalid annotations give a warning, and the lowest limits", () => {
    const { tags, warnings } = reading({
      [`${domain}/namespace.quota`]: '{"cpu": "x", "memory": "1Gi"}',
      [`${domain}/namespace.guaranteed`]: "10",
      [`${domain}/namespace.maxApps`]: "-1",
    });
    expect(tags).toEqual({
      namespace: "lab",
      "namespace.resourcequota": '{"resources":{"pods":{"value":0}}}',
      "namespace.resourcemaxapps": "1",
    });
    const until = "Until this is corrected, the namespace's dynamic queues";
    expect(warnings).toEqual([
      `${domain}/namespace.quota: "x" is not a valid quantity of "cpu". ${until} start no pod.`,
      `${domain}/namespace.guaranteed: ` +
        `expected a map of quantities in JSON, such as {"cpu": "10"}.`,
      `${domain}/namespace.maxApps: expected a whole number. ${until} run one application at a time.`,
    ]);
  });
});

describe("a native PodGroup", () => {
  const reading = (spec: PodGroupObject["spec"] = {}) =>
    readPodGroup({ metadata: { namespace: "lab", name: "ring" }, spec });
  const gang = { minCount: 4 };

  test("that starts together", () => {
    const group = {
      name: "ring",
      minMember: 4,
      minResource: {},
      constraints: null,
      labels: {},
      annotations: {},
    };
    expect(reading({ schedulingPolicy: { gang } })).toEqual({
      namespace: "lab",
      name: "ring",
      gang: { taskGroups: [group], style: "Hard", timeoutMs: 0 },
      unsupported: null,
      warnings: [],
    });
  });

  const others: readonly [string, PodGroupObject["spec"], string | null][] = [
    ["whose pods start one by one", { schedulingPolicy: {} }, null],
    [
      "with two topology levels",
      {
        schedulingPolicy: { gang },
        schedulingConstraints: { topology: [{ key: "zone" }, { key: "rack" }] },
      },
      "More than one topology constraint is not supported.",
    ],
    [
      "that shares devices",
      { schedulingPolicy: { gang }, resourceClaims: [{ name: "gpu" }] },
      "Resource claims of a PodGroup are not supported.",
    ],
    [
      "that is too large",
      { schedulingPolicy: { gang: { minCount: 2 ** 31 - 1 } } },
      "The PodGroup has an invalid spec.schedulingPolicy.gang.minCount: more than 100000 members.",
    ],
  ];

  test.each(others)("%s", (_, spec, unsupported) => {
    expect(reading(spec)).toMatchObject({ gang: null, unsupported });
  });
});
