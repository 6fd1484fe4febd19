import { describe, expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { ObjectCluster } from "../support/object-cluster.js";
import {
  annotated,
  boundTo,
  claim,
  composite,
  container,
  driver,
  foreign,
  inGang,
  inKai,
  inPodGroup,
  inTaskGroups,
  inVolcano,
  kaiGroup,
  labelled,
  merge,
  mounting,
  node,
  nodes,
  object,
  onlyInZone,
  pod,
  podGroup,
  pods,
  queueFile,
  rack,
  runningOn,
  storageClass,
  terminating,
  volcanoGroup,
  volume,
  yunikorn,
  zone,
} from "../support/objects.js";
import { inKueue, live, near, nominee, offline, ofJob, three } from "../support/three-nodes.js";

const other = (name: string) => pod(`other-${name}`, foreign, runningOn(name));
const native = inPodGroup("train");
const coscheduling = object("scheduling.x-k8s.io/v1alpha1", "PodGroup", "train", {
  spec: { minMember: 4 },
});
const inCoscheduling = labelled({ "scheduling.x-k8s.io/pod-group": "train" });
const inOneRack = annotated({ "kueue.x-k8s.io/podset-required-topology": rack });
const site = object("kai.scheduler/v1alpha1", "Topology", "site", {
  spec: { levels: [{ nodeLabel: zone }, { nodeLabel: rack }] },
});
const kaiRack = { topologyConstraint: { topology: "site", requiredTopologyLevel: rack } };
const role = (name: string) => annotated({ "volcano.sh/task-spec": name });

describe("a gang that lacks one node waits whole, and starts whole with more nodes", () => {
  test.each<[string, number, Json[]]>([
    [
      "a retry after failure",
      3,
      [
        podGroup("train", 3),
        ...pods("old", 3, native, runningOn("b1", "Failed")),
        other("a1"),
        ...pods("train", 3, native),
      ],
    ],
    [
      "a rerun after success",
      4,
      [
        podGroup("train", 4),
        ...pods("old", 4, native, runningOn("b1", "Succeeded")),
        ...pods("train", 4, native),
      ],
    ],
    [
      "recreated while terminating",
      3,
      [
        pod("old", inGang("train", 3), runningOn("a1"), terminating),
        ...pods("train", 3, inGang("train", 3)),
      ],
    ],
    [
      "the ID of another namespace",
      3,
      [
        pod("first", inGang("train", 1), runningOn("a1")),
        ...pods("train", 3, inGang("train", 3), { metadata: { namespace: "lab" } }),
      ],
    ],
    [
      "the ID of a running pod outside the gang",
      3,
      [
        pod("first", labelled({ applicationId: "train" }), runningOn("a1")),
        ...pods("train", 3, inGang("train", 3)),
      ],
    ],
    ["a composite group", 4, composite(2, ["train-a", "train-b"])],
  ])("%s", (_, size, objects) => {
    const cluster = live(objects);
    expect([offline(objects), cluster.nodesOf("train")]).toEqual(["", ""]);
    expect(cluster.add(node("c1")).nodesOf("train").split(" ")).toHaveLength(size);
  });

  test.each<[string, Json[], Json]>([
    ["native", [podGroup("train", 4)], native],
    ["Volcano", [volcanoGroup({ minMember: 4 })], inVolcano],
    ["scheduler-plugins", [coscheduling], inCoscheduling],
    ["KAI", [kaiGroup({ minMember: 4 })], inKai],
    ["Kueue", [], inKueue],
    ["YuniKorn without minResource", [], inTaskGroups("train", [{ name: "train", minMember: 4 }])],
  ])("%s, also while members are missing", (_, groups, member) => {
    const members = pods("train", 4, member);
    expect(offline([...groups, ...members]) + offline([...groups, ...members.slice(2)])).toBe("");
    const cluster = live(members.slice(2))
      .add(...groups)
      .wait(3_600_000);
    expect(cluster.pending("train-2")?.sentence).toBe('group "train" has 2 of 4 members');
    expect(
      cluster
        .add(...members.slice(0, 2))
        .wait(3_600_000)
        .nodesOf(""),
    ).toBe("");
    expect(cluster.pending("train-0")?.wantsNode).toBe(true);
    expect(cluster.add(node("c1")).nodesOf("")).toBe("a1 b1 b2 c1");
    expect(cluster.warnings).toEqual([]);
  });
});

test.each<[string, RegExp, Json[]]>([
  [
    "affinity to its own rack",
    /^b1 b2$/,
    pods("train", 2, inGang("train", 2), labelled({ job: "x" }), near({ job: "x" })),
  ],
  [
    "a leader listed last",
    /^(a1 a1 a1|b. b. b.)$/,
    [
      podGroup("train", 3),
      ...pods("train", 2, native, container(4), near({ is: "leader" })),
      pod("train-z", native, container(0), labelled({ is: "leader" })),
    ],
  ],
  [
    "native topology",
    /^b1 b2$/,
    [
      podGroup("train", 2, { schedulingConstraints: { topology: [{ key: rack }] } }),
      ...pods("train", 2, native),
    ],
  ],
  [
    "surplus members in a required topology",
    /^b1 b2$/,
    [
      podGroup("train", 2, { schedulingConstraints: { topology: [{ key: rack }] } }),
      ...pods("train", 3, native),
    ],
  ],
  ["Kueue topology", /^b1 b2$/, pods("train", 2, inGang("train", 2), inOneRack)],
  [
    "Kueue topology on the workers only",
    /^b1 b2$/,
    [podGroup("train", 3), pod("launcher", native), ...pods("train", 2, native, inOneRack)],
  ],
  [
    "Kueue slices",
    /^b1 b2 c1 c2$/,
    [
      ...nodes("c1 c2"),
      ...pods(
        "train",
        4,
        inKueue,
        annotated({
          "kueue.x-k8s.io/podset-slice-required-topology": rack,
          "kueue.x-k8s.io/podset-slice-size": "2",
        }),
      ),
    ],
  ],
  [
    "KAI topology",
    /^b1 b2$/,
    [site, kaiGroup({ minMember: 2, ...kaiRack }), ...pods("train", 2, inKai)],
  ],
  [
    "KAI racks of one name in two zones",
    /^$/,
    [
      site,
      node("c1", labelled({ [rack]: "b" })),
      kaiGroup({ minMember: 3, ...kaiRack }),
      ...pods("train", 3, inKai),
    ],
  ],
  [
    "a KAI subgroup",
    /^b1 b2$/,
    [
      kaiGroup({ minMember: 3, subGroups: [{ name: "w", minMember: 2, ...kaiRack }] }),
      pod("launcher", inKai),
      ...pods("train", 2, inKai, labelled({ "kai.scheduler/subgroup-name": "w" })),
    ],
  ],
  [
    "a missing Volcano task",
    /^$/,
    [
      volcanoGroup({ minMember: 2, minTaskMember: { ps: 1 } }),
      ...pods("train", 3, inVolcano, role("worker")),
    ],
  ],
  [
    "a Volcano task before surplus",
    /^..$/,
    [
      volcanoGroup({ minMember: 2, minTaskMember: { ps: 1 } }),
      ...pods("a", 4, inVolcano, role("worker")),
      pod("train", inVolcano, role("ps")),
    ],
  ],
  ["an optional child group that does not fit", /^.. ..$/, composite(1, ["train-a", "train-b"])],
  [
    "an optional child group that fits",
    /^a1 b1 b2 c1$/,
    [node("c1"), ...composite(1, ["train-a", "train-b"])],
  ],
  ["minMember 0", /^..$/, [driver("train", 0)]],
  [
    "a gated extra member",
    /^.. ..$/,
    [
      podGroup("train", 2),
      ...pods("train", 2, native),
      pod("train-x", native, { spec: { schedulingGates: [{ name: "wait" }] } }),
    ],
  ],
  [
    "host ports",
    /^a1 b1 b2$/,
    pods("train", 4, container(1, { ports: [{ containerPort: 1, hostPort: 80 }] })),
  ],
  [
    "a gang on the host network",
    /^a1 b1 b2$/,
    pods("train", 3, inGang("train", 3), container(1, { ports: [{ containerPort: 80 }] }), {
      spec: { hostNetwork: true },
    }),
  ],
  [
    "a zonal volume",
    /^b.$/,
    [volume("v", "", "b"), claim("data", "", boundTo("v")), pod("train", mounting("data"))],
  ],
  ["a GPU fraction", /^$/, [pod("train", container(0), annotated({ "gpu-fraction": "0.5" }))]],
  ["a node nominated at higher priority", /^b1 b2$/, [nominee(1000), ...pods("train", 3)]],
  ["a node nominated at lower priority", /^a1 b1 b2$/, [nominee(-1), ...pods("train", 3)]],
])("offline and live placement with %s", (_, expected, objects) => {
  expect(offline(objects)).toMatch(expected);
  expect(live(objects).nodesOf("train")).toBe(offline(objects));
  expect(live([...objects].reverse()).nodesOf("train")).toMatch(expected);
});

test("offline, a late-binding or ephemeral volume restricts the nodes", () => {
  const disk = storageClass(
    "disk",
    onlyInZone("b"),
    annotated({ "storageclass.kubernetes.io/is-default-class": "true" }),
  );
  expect(offline([disk, claim("data", "disk"), pod("train", mounting("data"))])).toMatch(/^b.$/);
  const scratch = { spec: { volumes: [{ name: "tmp", ephemeral: { volumeClaimTemplate: {} } }] } };
  expect(offline([disk], pods("train", 3, scratch))).toBe("b1 b2");
  expect(offline([], pods("train", 3, scratch))).toBe("a1 b1 b2");
});

test("offline, a submitted Volcano Job is a gang", () => {
  const job = (minAvailable: number) =>
    object("batch.volcano.sh/v1alpha1", "Job", "train", {
      spec: { minAvailable, tasks: [{ replicas: 4, template: container(8) }] },
    });
  expect([offline([], [job(4)]), offline([], [job(3)])]).toEqual(["", "a1 b1 b2"]);
});

test.each<[string, Json[]]>([
  ["root.small", [volcanoGroup({ minMember: 2, queue: "small" }), ...pods("train", 2, inVolcano)]],
  ["root.org.prod", [kaiGroup({ minMember: 4, queue: "prod" }), ...pods("train", 4, inKai)]],
  ["root.small", pods("train", 4, inKueue, labelled({ "kueue.x-k8s.io/queue-name": "small" }))],
])("a gang that names its queue without a path waits in %s", (queue, objects) => {
  expect(live(objects).pending("train-0")).toMatchObject({ queue, kind: "never" });
});

test("Volcano's tiers are the configured topology levels", () => {
  const objects = [
    volcanoGroup({ minMember: 2, networkTopology: { mode: "hard", highestTierAllowed: 1 } }),
    ...pods("train", 2, inVolcano),
  ];
  expect(live(objects).pending("train-0")?.sentence).toMatch(/tier 1 is not in topologylevels/);
  const queues = `${queueFile}    topologylevels: [${zone}, ${rack}]`;
  expect(new ObjectCluster([...three, ...objects], {}, queues).nodesOf("train")).toBe("b1 b2");
});

test.each<[RegExp, Json[]]>([
  [
    /spec.minSubGroup is ignored/,
    [kaiGroup({ minMember: 1, minSubGroup: 1 }), pod("train", inKai)],
  ],
  [
    /spec.subGroupPolicy\[0\].deviceTopology is not supported/,
    [
      volcanoGroup({ subGroupPolicy: [{ name: "a", deviceTopology: {} }] }),
      pod("train", inVolcano),
    ],
  ],
  [
    /spec.minResources: "lots" is not a valid quantity/,
    [volcanoGroup({ minMember: 1, minResources: { cpu: "lots" } }), pod("train", inVolcano)],
  ],
  [
    /Queue "typo" is ignored/,
    [volcanoGroup({ minMember: 1, queue: "typo" }), pod("train", inVolcano)],
  ],
  [/not in a gang/, [volcanoGroup({}), pod("train", inVolcano, inOneRack)]],
  [
    /not in a gang/,
    [
      object(
        "batch/v1",
        "Job",
        "job",
        annotated({ "kai.scheduler/topology-required-placement": rack }),
      ),
      pod("train", ofJob("1")),
    ],
  ],
  [
    /segment-topology/,
    [pod("train", annotated({ "kai.scheduler/segment-topology-required-placement": rack }))],
  ],
  [
    /preemptable/,
    [
      merge(volcanoGroup({}), annotated({ "volcano.sh/preemptable": "false" })),
      pod("train", inVolcano),
    ],
  ],
  [/not in a gang/, [pod("train", inOneRack)]],
  [
    /expected a positive integer/,
    [pod("train", annotated({ "ganger/run-time-limit-seconds": "-1" }))],
  ],
])("an ignored setting gives the warning %s", (warning, objects) => {
  const cluster = live(objects);
  expect([cluster.nodesOf("train"), cluster.warnings]).toEqual([
    "a1",
    [expect.stringMatching(warning)],
  ]);
});

test.each(["4", -1, 1.5, [], 1e9])("minMember %j holds the pods with a reason", (minMember) => {
  const cluster = live([volcanoGroup({ minMember }), pod("train", inVolcano)]);
  expect(cluster.pending("train")?.sentence).toContain("invalid spec.minMember");
});

test.each([
  [false, "train", "a1"],
  [false, "default/train", "a1"],
  [true, "train", "a1 b1"],
])(
  "with shared IDs %s, the ID %s in a limited namespace gets %s",
  (sharedApplicationIDs, id, placed) => {
    const named = annotated({ [`${yunikorn}/app-id`]: id });
    const cluster = new ObjectCluster([...three, pod("first", named, runningOn("b2"))], {
      sharedApplicationIDs,
    });
    cluster.add(...pods("train", 2, named, { metadata: { namespace: "small" } }));
    expect(cluster.nodesOf("train")).toBe(placed);
  },
);

test("each Job of a JobSet is a Kueue slice by default", () => {
  const sliced = annotated({ "kueue.x-k8s.io/podset-slice-required-topology": rack });
  const members = ["0", "1"].flatMap((job) =>
    pods(`train-${job}`, 2, inKueue, sliced, labelled({ "jobset.sigs.k8s.io/job-index": job })),
  );
  const cluster = live([...nodes("c1 c2"), ...members]);
  expect([cluster.nodesOf("train-0"), cluster.nodesOf("train-1")].sort()).toEqual([
    "b1 b2",
    "c1 c2",
  ]);
});
