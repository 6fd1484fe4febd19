import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { PodObject } from "../../../src/kubernetes/objects/parsing/pod-object.js";
import {
  placeholderName,
  placeholderPod,
} from "../../../src/kubernetes/objects/pods/placeholder-pod.js";
import { type PodFacts, readPod } from "../../../src/kubernetes/objects/pods/read-pod.js";

const domain = "yunikorn.apache.org";

/** The first pod of an application with two task groups. */
function aDriver(metadata: PodObject["metadata"] = {}, group: object = {}): PodFacts {
  const workers = {
    name: "Workers_of the ring",
    minMember: 2,
    minResource: { cpu: "0.5", memory: "1Gi", "nvidia.com/gpu": "1" },
    nodeSelector: { disk: "ssd" },
    tolerations: [{ key: "gpu", operator: "Exists" }],
    labels: { team: "lab", [`${domain}/app-id`]: "other", queue: "other" },
    annotations: { note: "x" },
    ...group,
  };
  return readPod({
    metadata: {
      namespace: "lab",
      name: "driver",
      uid: "d-1",
      ...metadata,
      annotations: {
        [`${domain}/task-groups`]: JSON.stringify([{ name: "driver", minMember: 1 }, workers]),
        [`${domain}/schedulingPolicyParameters`]:
          "gangSchedulingStyle=Hard placeholderTimeoutInSeconds=30",
        [`${domain}/user.info`]: '{"user": "ada", "groups": ["lab"]}',
        ...metadata.annotations,
      },
    },
    spec: { schedulerName: "ganger", priorityClassName: "high" },
  });
}

/** The placeholder for a member of its second group. */
function placeholderOf(first: PodFacts, number = 0) {
  const group = first.gang?.taskGroups[1];
  if (first.gang === null || group === undefined) throw new Error("no gang");
  const name = placeholderName(first, group, number);
  return placeholderPod(first, first.gang, group, name, "n1");
}

test("a placeholder pod is read back with its gang", () => {
  for (const annotations of [{}, { [`${domain}/queue`]: "root.lab" }]) {
    const first = aDriver({ annotations });
    const { labels, ...facts } = readPod(placeholderOf(first));
    expect(facts).toMatchObject({
      namespace: "lab",
      nodeName: "n1",
      schedulerName: "ganger",
      priorityClassName: "high",
      applicationID: first.applicationID,
      queueName: first.queueName,
      ugi: first.ugi,
      taskGroupName: "Workers_of the ring",
      gang: first.gang,
      isPlaceholder: true,
      resources: { vcore: 500, memory: 2 ** 30, "nvidia.com/gpu": 1, pods: 1 },
      constraints: {
        nodeSelector: { disk: "ssd" },
        tolerations: [{ key: "gpu", operator: "Exists" }],
      },
      unsupported: null,
      warnings: [],
    });
    expect(labels).toEqual({ team: "lab" });
  }
});

test("it is owned by the first pod, which is not its controller", () => {
  expect(placeholderOf(aDriver()).metadata.ownerReferences).toEqual([
    { apiVersion: "v1", kind: "Pod", name: "driver", uid: "d-1", controller: false },
  ]);
});

test("the annotation alone makes no placeholder", () => {
  const { metadata, spec } = placeholderOf(aDriver());
  expect(readPod({ metadata: { ...metadata, ownerReferences: [] }, spec }).isPlaceholder).toBe(
    false,
  );
});

test("its name is stable and unique", () => {
  const nameOf = (first: PodFacts, number = 0) => placeholderOf(first, number).metadata.name;
  const driver = aDriver();
  expect(nameOf(driver, 7)).toBe(nameOf(aDriver(), 7));
  expect(nameOf(driver, 7)).toMatch(/^driver-workers-of-the-ring-[a-z0-9]+-7$/);
  const others = [
    nameOf(driver, 0),
    nameOf(driver, 1),
    nameOf(aDriver({ uid: "d-2" })),
    nameOf(aDriver({ annotations: { [`${domain}/app-id`]: "a" } })),
    nameOf(aDriver({}, { name: "workers of the ring" })),
  ];
  expect(new Set(others).size).toBe(others.length);
});

test("whatever a pod and a group are called, the name is a valid one", async () => {
  await fc.assert(
    fc.property(fc.string(), fc.string({ minLength: 1 }), fc.nat(99_999), (pod, group, number) => {
      const { name } = placeholderOf(aDriver({ name: pod }, { name: group }), number).metadata;
      expect(name).toMatch(/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/);
    }),
  );
});
