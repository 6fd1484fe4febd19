import { expect, test } from "vitest";
import { ObjectCluster } from "../support/object-cluster.js";
import {
  annotated,
  container,
  driver,
  gpu,
  inKai,
  inVolcano,
  kaiGroup,
  node,
  nodes,
  object,
  pod,
  pods,
  volcanoGroup,
} from "../support/objects.js";

const high = object("scheduling.k8s.io/v1", "PriorityClass", "high", { value: 1000 });
const ofClass = { priorityClassName: "high" };

test.each([
  ["Volcano", volcanoGroup, inVolcano],
  ["KAI", kaiGroup, inKai],
])("the higher class of a %s PodGroup gives a warning, also after an edit", (_, group, member) => {
  const clusterOf = (spec, ...more) =>
    new ObjectCluster([high, group({ minMember: 1, ...spec }), pod("p", member, ...more)]);
  const warnings = [expect.stringContaining('the priority class "high" is ignored')];
  expect(clusterOf(ofClass).warnings).toEqual(warnings);
  expect(clusterOf({}).patch("PodGroup/train", { spec: ofClass }).warnings).toEqual(warnings);
  expect(clusterOf(ofClass, { spec: { ...ofClass, priority: 1000 } }).warnings).toEqual([]);
});

test.each([
  [
    container(0, { resources: { requests: { "volcano.sh/vgpu-number": "1" } } }),
    "no GPU is assigned",
  ],
  [annotated({ "ganger/unverified-user": '{"user":"ann"}' }), "user.info is ignored"],
])("%j gives a warning", (part, warning) => {
  expect(new ObjectCluster([pod("p", part)]).warnings).toEqual([expect.stringContaining(warning)]);
});

test("an incomplete gang names the ResourceQuota of its namespace", () => {
  const cluster = new ObjectCluster([volcanoGroup({ minMember: 4 }), ...pods("p", 3, inVolcano)]);
  expect(cluster.pending("p-0").sentence).toMatch(/3 of 4 members$/);
  cluster.add(
    object("v1", "ResourceQuota", "gpus", { spec: { hard: { [`requests.${gpu}`]: 32 } } }),
  );
  expect(cluster.pending("p-0").sentence).toContain('3 of 4 members; ResourceQuota "gpus"');
});

test("a driver names the toleration that its task group lacks", () => {
  const tainted = { spec: { taints: [{ key: gpu, value: "present", effect: "NoSchedule" }] } };
  const withoutGpus = { status: { allocatable: { [gpu]: "0" } } };
  const cluster = new ObjectCluster([
    node("a1", tainted),
    node("b1", withoutGpus),
    driver("spark", 1),
  ]);
  expect(cluster.wait(3000).pending("spark-driver").sentence).toContain(
    `task group "workers" needs a toleration for ${gpu}`,
  );
});

test("a moved Job that relied on its old scheduler for a PodGroup warns of a partial start", () => {
  const owner = { metadata: { ownerReferences: [{ kind: "Job", name: "j", controller: true }] } };
  const moved = annotated({ "ganger/original-scheduler": "kai-scheduler" });
  const { warnings } = new ObjectCluster([...nodes("a1"), ...pods("p", 2, owner, moved)]);
  expect(warnings).toEqual([expect.stringMatching(/started in part.*batch-min-member/)]);
});

test.each([
  ["control characters", "train\n\u001b[2J\u202e", "train\\u{a}\\u{1b}[2J\\u{202e} that"],
  ["great length", "\ufeff".repeat(40_000), "\\u{feff}..."],
])("a group's name of %s gives a reason of one bounded line", (_, name, shown) => {
  const member = pod("p", annotated({ "scheduling.k8s.io/group-name": name }));
  const { sentence } = new ObjectCluster([member]).wait(60_000).pending("p");
  expect(sentence).toContain(shown);
  expect(sentence).toMatch(/^[ -~]{1,32768}$/);
});
