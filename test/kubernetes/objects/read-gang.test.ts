import { describe, expect, test } from "vitest";
import { readPod } from "../../../src/kubernetes/objects/pods/read-pod.js";

const domain = "yunikorn.apache.org";

const reading = (taskGroups: string, policy = "") =>
  readPod({
    metadata: {
      annotations: {
        [`${domain}/task-groups`]: taskGroups,
        [`${domain}/schedulingPolicyParameters`]: policy,
      },
    },
  });

test("a gang of two task groups, the second with all that there is", () => {
  const second = {
    name: "workers",
    minMember: 4,
    minResource: { cpu: "500m", memory: "1Gi", "nvidia.com/gpu": 1 },
    nodeSelector: { disk: "ssd" },
    tolerations: [{ key: "gpu", operator: "Exists" }],
    affinity: {
      podAntiAffinity: {
        requiredDuringSchedulingIgnoredDuringExecution: [
          { topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels: { a: "b" } } },
        ],
      },
    },
    topologySpreadConstraints: [
      { topologyKey: "zone", maxSkew: 1, whenUnsatisfiable: "DoNotSchedule" },
    ],
    labels: { team: "lab" },
    annotations: { note: "x" },
  };
  const { nodeSelector, tolerations, affinity, topologySpreadConstraints } = second;
  const pod = reading(JSON.stringify([{ name: "driver", minMember: 1, affinity: null }, second]));
  expect(pod.unsupported).toBeNull();
  expect(pod.gang).toEqual({
    taskGroups: [
      {
        name: "driver",
        minMember: 1,
        minResource: { pods: 1 },
        constraints: null,
        labels: {},
        annotations: {},
      },
      {
        name: "workers",
        minMember: 4,
        minResource: { vcore: 500, memory: 2 ** 30, "nvidia.com/gpu": 1, pods: 1 },
        constraints: { nodeSelector, tolerations, affinity, topologySpreadConstraints },
        labels: { team: "lab" },
        annotations: { note: "x" },
      },
    ],
    style: "Soft",
    timeoutMs: 0,
  });
});

const one = '[{"name": "a", "minMember": 1}]';

const policies: readonly [string, "Hard" | "Soft", number, number][] = [
  ["", "Soft", 0, 0],
  ["gangSchedulingStyle=Hard", "Hard", 0, 0],
  ["placeholderTimeoutInSeconds=30  gangSchedulingStyle=Soft", "Soft", 30_000, 0],
  ["other=1 gangSchedulingStyle=Hard word", "Hard", 0, 0],
  ["gangSchedulingStyle=hard", "Soft", 0, 1],
  ["placeholderTimeoutInSeconds=-1 gangSchedulingStyle=", "Soft", 0, 2],
  ["placeholderTimeoutInSeconds=99999999999", "Soft", 0, 1],
];

test.each(policies)("the policy %j", (policy, style, timeoutMs, warnings) => {
  const pod = reading(one, policy);
  expect(pod.gang).toMatchObject({ style, timeoutMs });
  expect(pod.warnings).toHaveLength(warnings);
});

describe("an invalid gang is refused as a whole", () => {
  const broken: readonly [string, string][] = [
    ["[", "expected a list of task groups in JSON."],
    ["{}", "expected a list of task groups in JSON."],
    ["null", "expected a list of task groups in JSON."],
    ["[7]", "7 is not a task group."],
    ["[null]", "null is not a task group."],
    ['[{"minMember": 1}]', "a task group has no name; expected a string."],
    ['[{"name": "", "minMember": 1}]', 'task group "" has name ""; expected a string.'],
    ...["-1", "1.5", '"2"', "null"].map((count): [string, string] => [
      `[{"name": "a", "minMember": ${count}}]`,
      `task group "a" has ${count === "null" ? "no minMember" : `minMember ${count}`}; ` +
        "expected a non-negative integer.",
    ]),
    ['[{"name": "a", "minMember": 1000000000}]', "1000000000 members exceed the limit of 100000."],
    [
      '[{"name": "a", "minMember": 60000}, {"name": "b", "minMember": 60000}]',
      "120000 members exceed the limit of 100000.",
    ],
    [JSON.stringify(Array(101).fill({})), "101 task groups exceed the limit of 100."],
    [
      '[{"name": "a", "minMember": 1}, {"name": "a", "minMember": 1}]',
      'there are two task groups "a".',
    ],
    [
      '[{"name": "a", "minMember": 1, "minResource": {"cpu": "x"}}]',
      'task group "a": "x" is not a valid quantity of "cpu".',
    ],
    [
      '[{"name": "a", "minMember": 1, "minResource": {"cpu": {}}}]',
      'task group "a" has minResource {"cpu":{}}; ' +
        'expected a map of quantities, such as {"cpu": "1"}.',
    ],
    [
      '[{"name": "a", "minMember": 9, "minResource": {"memory": "2P"}}]',
      "the total requests of the gang are too large.",
    ],
    [
      '[{"name": "a", "minMember": 1, "tolerations": {}}]',
      'task group "a" has tolerations {}; expected the format of a pod spec.',
    ],
    [
      '[{"name": "a", "minMember": 1, "tolerations": [null]}]',
      'task group "a" has tolerations [null]; expected the format of a pod spec.',
    ],
    [
      '[{"name": "a", "minMember": 1, "affinity": {"nodeAffinity": []}}]',
      'task group "a" has affinity {"nodeAffinity":[]}; expected the format of a pod spec.',
    ],
    [
      '[{"__proto__": {"name": "a", "minMember": 1}}]',
      "a task group has no name; expected a string.",
    ],
  ];

  test.each(broken)("%s", (taskGroups, fault) => {
    const pod = reading(taskGroups);
    expect(pod.gang).toBeNull();
    expect(pod.unsupported).toBe(`${domain}/task-groups: ${fault}`);
  });
});

test("a pod of a task group that is not there is refused", () => {
  const annotations = {
    [`${domain}/task-groups`]: one,
    [`${domain}/task-group-name`]: "b",
  };
  const pod = readPod({ metadata: { annotations } });
  expect(pod).toMatchObject({
    gang: null,
    unsupported: `${domain}/task-groups: the pod names task group "b", which is not declared.`,
  });
});

test("a member is one pod, whatever it says", () => {
  const pod = reading('[{"name": "a", "minMember": 1, "minResource": {"pods": 3}}]');
  expect(pod.gang?.taskGroups[0]?.minResource).toEqual({ pods: 1 });
});

test("an empty list is no gang", () => {
  expect(reading("[]")).toMatchObject({ gang: null, unsupported: null });
});
