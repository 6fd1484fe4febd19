import { expect, test } from "vitest";
import type {
  ContainerObject,
  PodObject,
  Quantities,
} from "../../../src/kubernetes/objects/parsing/pod-object.js";
import { podResourcesOf } from "../../../src/kubernetes/objects/pods/pod-resources.js";

const asks = (name: string, requests: Quantities, restartPolicy?: string): ContainerObject => ({
  name,
  resources: { requests },
  ...(restartPolicy !== undefined && { restartPolicy }),
});
const sidecar = (name: string, requests: Quantities) => asks(name, requests, "Always");

const resized = (reason: string): PodObject => ({
  spec: { containers: [asks("a", { cpu: 4, memory: 1 })] },
  status: {
    conditions: [{ type: "PodResizePending", reason }],
    containerStatuses: [
      {
        name: "a",
        resources: { requests: { cpu: 2, memory: 2 } },
        allocatedResources: { cpu: 1, memory: 3 },
      },
    ],
  },
});

const pods: readonly [string, PodObject, Record<string, number>][] = [
  ["nothing asked for", { spec: { containers: [{ name: "a" }] } }, {}],
  ["no spec at all", {}, {}],
  [
    "containers add up, and each type has its unit",
    {
      spec: {
        containers: [
          asks("a", { cpu: "100m", memory: "1Mi", "nvidia.com/gpu": "1" }),
          asks("b", { cpu: "1", "hugepages-2Mi": "4Mi", "ephemeral-storage": "1k" }),
        ],
      },
    },
    {
      vcore: 1100,
      memory: 2 ** 20,
      "nvidia.com/gpu": 1,
      "hugepages-2Mi": 2 ** 22,
      "ephemeral-storage": 1000,
    },
  ],
  [
    "init containers run one after another, before the others",
    {
      spec: {
        initContainers: [asks("i", { cpu: 3 }), asks("j", { memory: 5 })],
        containers: [asks("a", { cpu: 1, memory: 1 }), asks("b", { cpu: 1, memory: 1 })],
      },
    },
    { vcore: 3000, memory: 5 },
  ],
  [
    "sidecars go on running",
    {
      spec: {
        initContainers: [sidecar("s", { cpu: 2 }), asks("i", { cpu: 1 })],
        containers: [asks("a", { cpu: 2 })],
      },
    },
    { vcore: 4000 },
  ],
  [
    "an init container runs beside the sidecars that started before it",
    {
      spec: {
        initContainers: [sidecar("s", { cpu: 1 }), asks("i", { cpu: 5 }), sidecar("t", { cpu: 1 })],
        containers: [asks("a", { cpu: 1 })],
      },
    },
    { vcore: 6000 },
  ],
  [
    "what is said for the whole pod counts before that, and overhead comes on top",
    {
      spec: {
        containers: [asks("a", { cpu: 1, memory: 1, "nvidia.com/gpu": 1 })],
        resources: { requests: { cpu: 3 } },
        overhead: { cpu: "250m", memory: 9 },
      },
    },
    { vcore: 3250, memory: 10, "nvidia.com/gpu": 1 },
  ],
  [
    "the overhead counts once, although the status of the whole pod includes it",
    {
      spec: {
        containers: [asks("a", {})],
        resources: { requests: { cpu: 3 } },
        overhead: { cpu: 1 },
      },
      status: { resources: { requests: { cpu: 4 } }, allocatedResources: { cpu: 4 } },
    },
    { vcore: 4000 },
  ],
  ["a resize that is under way", resized("Deferred"), { vcore: 4000, memory: 3 }],
  ["a resize that its node cannot do", resized("Infeasible"), { vcore: 2000, memory: 3 }],
  [
    "a resize of the whole pod, in what is said for it as a whole",
    {
      spec: { containers: [asks("a", { memory: 1 })], resources: { requests: { cpu: 1 } } },
      status: { resources: { requests: { cpu: 2, memory: 2 } }, allocatedResources: { cpu: 2 } },
    },
    { vcore: 2000, memory: 1 },
  ],
  [
    "of init containers, only sidecars are resized",
    {
      spec: { initContainers: [sidecar("s", { cpu: 1 }), asks("i", { cpu: 1 })] },
      status: {
        initContainerStatuses: ["s", "i"].map((name) => ({
          name,
          resources: { requests: { cpu: 2 } },
        })),
      },
    },
    { vcore: 3000 },
  ],
];

test.each(pods)("%s", (_, pod, expected) => {
  const faults: string[] = [];
  const resources = podResourcesOf(pod, (fault) => faults.push(fault));
  expect({ ...resources }).toEqual({ ...expected, pods: 1 });
  expect(faults).toEqual([]);
});

const wrong: readonly [string, PodObject, string][] = [
  [
    "no amount",
    { spec: { containers: [asks("a", { cpu: "much" })] } },
    'Container "a": "much" is not a valid quantity of "cpu".',
  ],
  [
    "more than can be added up",
    { spec: { containers: [asks("a", { memory: "8P" }), asks("b", { memory: "8P" })] } },
    "The total requests of the pod are too large.",
  ],
];

test.each(wrong)("%s", (_, pod, expected) => {
  const faults: string[] = [];
  podResourcesOf(pod, (fault) => faults.push(fault));
  expect(faults).toEqual([expected]);
});
