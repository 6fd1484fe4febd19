import { describe, expect, test } from "vitest";
import { waitingPods } from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import type { Json } from "../bed/api.js";
import { DeviceCluster } from "../support/device-cluster.js";
import {
  allocatedOn,
  bareNode,
  cel,
  claimingPod,
  claimingPods,
  deviceClaim,
  deviceClass,
  fromTemplate,
  gpuClass,
  gpuDriver,
  gpus,
  renamed,
  request,
  resourceApi,
  slice,
  using,
  where,
  withAttributes,
} from "../support/devices.js";
import {
  container,
  gpu,
  inPodGroup,
  inQueue,
  node,
  object,
  pod,
  podGroup,
  pods,
  rack,
  runningOn,
} from "../support/objects.js";
import { nodesIn, offline } from "../support/offline-devices.js";

const nodes = [
  ...["a1", "a2", "b1", "b2"].map((name) => bareNode(name)),
  node("p1", { status: { allocatable: { [gpu]: "2" } } }),
];
const [small, large] = ["small", "large"].map((model) => withAttributes({ model }));
const root = (name: string): Json => withAttributes({ "example.com/root": name });
const numa = (value: Json): Json => ({ attributes: { "example.com/numa": value } });
const nics = { driver: "nic.example.com" };
const taint = (effect: string): Json => ({ taints: [{ key: "example.com/fault", effect }] });
const memory = (value: string): Json => ({ memory: { value } });
const part = (kind: string, size: string): Json => ({
  ...withAttributes({ kind }),
  consumesCounters: [{ counterSet: "card", counters: memory(size) }],
});
const ofTwo = { pool: { resourceSliceCount: 2 } };
const requestPolicy = { default: "80Gi", validRange: { min: "10Gi", step: "10Gi" } };
const shareable = {
  allowMultipleAllocations: true,
  capacity: { memory: { value: "80Gi", requestPolicy } },
};
const sized = (name: string, count: number): Json => ({
  name,
  deviceClassName: "gpu",
  count,
  ...where(`model == "${name}"`),
});
const largeOrSmall = {
  requests: [{ name: "gpu", firstAvailable: [sized("large", 1), sized("small", 2)] }],
};
const all = { requests: [request({ allocationMode: "All" })] };
const one = (devices: Json, ...more: Json[]): Json[] => claimingPod("train-0", devices, ...more);

/** The objects, the nodes of the pods `train-*`, and the reason of the last pod. */
const cases: Record<string, [objects: Json[], nodes: string, reason?: RegExp]> = {
  "a gang gets all its devices or none": [
    [
      ...["a1", "a2", "b1"].map((name) => slice(name, 2)),
      podGroup("first", 2),
      podGroup("late", 2),
      ...claimingPods("train-a", 2, gpus(2), inPodGroup("first")),
      ...claimingPods("train-b", 2, gpus(2), inPodGroup("late")),
    ],
    "a1 a2",
    /on 2 nodes, ResourceClaim "own": request "gpu": the matching devices are in use/,
  ],
  "a gang needs a free channel on each node of one domain": [
    [
      ...["a1", "a2", "b1", "b2"].map((name) => slice(name, 1)),
      deviceClaim("other", gpus(1), allocatedOn("a1", ["d0"])),
      podGroup("train", 2, { schedulingConstraints: { topology: [{ key: rack }] } }),
      ...claimingPods("train", 2, gpus(1), inPodGroup("train")),
    ],
    "b1 b2",
  ],
  "selectors choose devices, and a missing key is named": [
    [
      slice("a1", [small, small]),
      slice("b1", [large]),
      ...claimingPods("train", 2, gpus(1, where('model == "large"'))),
      ...claimingPod("train-typo", gpus(1, where('modle == "large"'))),
    ],
    "b1",
    /ResourceClaim "own": request "gpu": selector error: .*modle/,
  ],
  "a device that the search does not reach causes no error": [
    [slice("a1", [large, {}]), ...one(gpus(1, where('model == "large"')))],
    "a1",
  ],
  "an allocation without a pod is in use": [
    [
      slice("a1", 1),
      slice("b1", 1),
      deviceClaim("other", gpus(1), allocatedOn("a1", ["d0"])),
      ...claimingPods("train", 3, gpus(1)),
    ],
    "b1",
    /request "gpu": the matching devices are in use/,
  ],
  "admin access ignores use and occupies nothing": [
    [
      slice("a1", 1),
      ...claimingPods("train-a", 2, gpus(1, { adminAccess: true })),
      ...one(gpus(1)),
    ],
    "a1 a1 a1",
  ],
  "a GPU and a NIC share a PCIe root": [
    [
      deviceClass("nic", nics.driver),
      ...["a1", "a2", "b1"].map((name) => slice(name, [root("x"), root("y")])),
      slice("a1", [root("z")], nics),
      slice("a2", 1, nics),
      slice("b1", [root("y")], nics),
      ...claimingPods("train", 2, {
        requests: [request(), request({ deviceClassName: "nic" }, "nic")],
        constraints: [{ matchAttribute: "example.com/root" }],
      }),
    ],
    "b1",
    /request "nic": no free devices satisfy matchAttribute "example.com\/root"/,
  ],
  "the search reports its limit": [
    [
      slice(
        "a1",
        Array.from({ length: 40 }, (_, i) => root(`r${i % 10}`)),
      ),
      ...one({ ...gpus(11), constraints: [{ distinctAttribute: "example.com/root" }] }),
    ],
    "",
    /the search reached its limit/,
  ],
  "a gang shares one claim within a quota": [
    [
      slice("a1", 2),
      slice("b1", 2),
      deviceClaim("shared", gpus(2)),
      podGroup("train", 3),
      ...pods("train", 3, using("shared"), inPodGroup("train"), inQueue("pair")),
    ],
    "a1 a1 a1",
  ],
  "plain requests use a device plugin or devices": [
    [slice("a1", 3), ...pods("train", 3, container(2))],
    "a1 p1",
    /nvidia.com\/gpu/,
  ],
  "plain requests do not use the devices of a node that has the amount": [
    [slice("p1", 2), ...pods("train", 2, container(2))],
    "p1",
    /the allocatable amount of "nvidia.com\/gpu" is in use/,
  ],
  "one quota covers claims and plain requests": [
    [
      slice("a1", 4),
      pod("running", container(1), inQueue("pair"), runningOn("p1")),
      ...claimingPods("train", 3, gpus(1), inQueue("pair")),
    ],
    "a1",
    /root.pair/,
  ],
  "a narrower class is charged under the extended name too": [
    [
      slice("a1", [large, large, large, small]),
      deviceClass("large", gpuDriver, where('model == "large"')),
      ...claimingPods("train", 3, gpus(1, { deviceClassName: "large" }), inQueue("pair")),
    ],
    "a1 a1",
    /root.pair/,
  ],
  "partitions stay within their counters": [
    [
      renamed(
        "counters",
        slice("a1", [], { ...ofTwo, sharedCounters: [{ name: "card", counters: memory("80Gi") }] }),
      ),
      slice("a1", [part("whole", "80Gi"), part("half", "40Gi"), part("half", "40Gi")], ofTwo),
      deviceClaim("other", gpus(1), allocatedOn("a1", ["d1"])),
      ...one(gpus(1, where('kind == "half"'))),
      ...claimingPod("train-whole", gpus(1, where('kind == "whole"'))),
    ],
    "a1",
    /in use/,
  ],
  "shares are rounded up and stay within the capacity": [
    [
      slice("a1", [shareable, shareable]),
      ...claimingPods("train", 5, gpus(1, { capacity: { requests: { memory: "25Gi" } } })),
    ],
    "a1 a1 a1 a1",
    /in use/,
  ],
  "the first alternative is preferred between nodes": [
    [slice("a1", [small, small, small]), slice("b1", [large]), ...one(largeOrSmall)],
    "b1",
  ],
  "later pods get later alternatives": [
    [
      slice("a1", [small, small, small]),
      slice("b1", [large]),
      ...claimingPods("train", 3, largeOrSmall),
    ],
    "a1 b1",
    /request "gpu\/large": .*request "gpu\/small": /,
  ],
  "All needs every match": [
    [slice("a1", [{}, taint("NoSchedule")]), slice("b1", 3), ...claimingPods("train", 2, all)],
    "b1",
    /taint|in use/,
  ],
  "tainted devices, incomplete pools and old generations are not used": [
    [
      slice("a1", [taint("NoSchedule")]),
      slice("a2", 1, ofTwo),
      slice("b1", 1),
      renamed("newer", slice("b1", 0, { pool: { generation: 2 } })),
      slice("b2", [taint("None")]),
      ...claimingPods("train", 4, gpus(1)),
    ],
    "b2",
    /untolerated device taint example.com\/fault:NoSchedule/,
  ],
  "a taint from a rule needs a toleration": [
    [
      slice("a1", 2),
      object(resourceApi, "DeviceTaintRule", "all", {
        spec: { deviceSelector: { pool: "a1" }, taint: { key: "x", effect: "NoExecute" } },
      }),
      ...one(gpus(1, { tolerations: [{ key: "x", operator: "Exists" }] })),
      ...claimingPod("train-1", gpus(1)),
    ],
    "a1",
    /untolerated device taint x:NoExecute/,
  ],
  "a device that all nodes can use is allocated once": [
    [
      slice("net", 1, { nodeName: undefined, allNodes: true }),
      ...claimingPods("train", 2, gpus(1)),
    ],
    "a1",
    /in use/,
  ],
  "a selector error on one node is named before the devices in use on others": [
    [
      ...["a1", "a2"].map((name) => slice(name, [large])),
      slice("b1", 1),
      pod("cores", container(0, { resources: { requests: { cpu: "32" } } }), runningOn("b1")),
      ...claimingPods("train", 3, gpus(1, where('model == "large"'))),
    ],
    "a1 a2",
    /selector error: .*model/,
  ],
  "a gang whose members have devices only one at a time names their claim": [
    [
      slice("a1", 4),
      podGroup("train", 3),
      ...claimingPods("train", 3, gpus(1, where("index == 0")), inPodGroup("train")),
    ],
    "",
    /2 of its gang's pods would lack devices: ResourceClaim "own": request "gpu": .* in use/,
  ],
  "the selector error of one member is shown for its gang": [
    [
      slice("a1", 4),
      podGroup("train", 2),
      ...claimingPod("train-0", gpus(1, where("indx == 0")), inPodGroup("train")),
      ...claimingPod("train-1", gpus(1), inPodGroup("train")),
    ],
    "",
    /1 of its gang's pods would lack devices: .*selector error: .*indx/,
  ],
  "an entry without a claim name needs no claim": [
    [pod("train-0", fromTemplate("t"), { status: { resourceClaimStatuses: [{ name: "own" }] } })],
    "a1",
  ],
  "a missing claim keeps its pod pending": [
    [pod("train-0", using("none"))],
    "",
    /"none" does not exist/,
  ],
  "a claim that is not generated yet keeps its pod pending": [
    [pod("train-0", fromTemplate("t"))],
    "",
    /template/,
  ],
  "a missing class keeps its pod pending": [
    one(gpus(1, { deviceClassName: "x" })),
    "",
    /Class "x" does not exist/,
  ],
  "a claim of another pod is refused": [
    [...one(gpus(1)), deviceClaim("train-0", gpus(1))],
    "",
    /was made for another pod/,
  ],
  "a terminating claim keeps its pod pending": [
    [
      deviceClaim("old", gpus(1), { metadata: { deletionTimestamp: "2026-01-01T00:00:00Z" } }),
      pod("train-0", using("old")),
    ],
    "",
    /is being deleted/,
  ],
  "an unknown field is refused": [one(gpus(1, { spread: true })), "", /"spread" is not supported/],
  "optional syntax is refused": [one(gpus(1, cel("device.?a.hasValue()"))), "", /optional syntax/],
  "a device with a list attribute is allocated": [
    [slice("a1", [numa({ ints: [0] })]), ...one(gpus(1))],
    "a1",
  ],
  "matchAttribute needs a value that all devices share": [
    [
      slice(
        "a1",
        [{ ints: [0, 1] }, { ints: [1, 2] }, { ints: [0, 2] }, { strings: ["0"] }].map(numa),
      ),
      slice("b1", [{ ints: [0, 1] }, { ints: [2, 3] }, { int: 3 }, { ints: [3] }].map(numa)),
      ...one({ ...gpus(3), constraints: [{ matchAttribute: "example.com/numa" }] }),
    ],
    "b1",
  ],
  "distinctAttribute needs disjoint lists": [
    [
      slice("a1", [{ ints: [0, 1] }, { ints: [1, 2] }, { int: 1 }].map(numa)),
      slice("b1", [{ ints: [0, 1] }, { int: 2 }].map(numa)),
      ...one({ ...gpus(2), constraints: [{ distinctAttribute: "example.com/numa" }] }),
    ],
    "b1",
  ],
  "a device with an attribute of an unknown type is skipped": [
    [slice("a1", [numa({ floats: [1.5] })]), ...one(gpus(1))],
    "",
    /unknown type "floats"/,
  ],
  "an unknown amount is refused under a quota": [
    [slice("a1", 3), ...one(all, inQueue("pair"))],
    "",
    /All .* not supported under a quota or limit on "nvidia.com\/gpu"/,
  ],
  "a claim is not shared between queues": [
    [
      slice("a1", 1),
      deviceClaim("shared", gpus(1)),
      pod("train-0", using("shared"), inQueue("pair")),
      pod("train-1", using("shared"), inQueue("small")),
    ],
    "a1",
    /sharing between queues is not supported/,
  ],
};

describe.for(Object.entries(cases))("%s", ([, [objects, expected, reason]]) => {
  const last = objects.filter(({ kind }) => kind === "Pod").at(-1).metadata.name;

  test("live", () => {
    const cluster = new DeviceCluster(...nodes, ...objects);
    expect(cluster.nodesOf("train")).toBe(expected);
    expect(cluster.pending(last)?.sentence ?? "").toMatch(reason ?? /^$/);
    if (reason) expect(cluster.devicesOf(last)).toBe("");
  });

  test("offline", () => {
    const cluster = offline(gpuClass, ...nodes, ...objects);
    const waiting = waitingPods(cluster.shim, cluster.now).find(({ name }) => name === last);
    expect(nodesIn(cluster)).toBe(expected);
    expect(waiting?.sentence ?? "").toMatch(reason ?? /^$/);
  });
});
