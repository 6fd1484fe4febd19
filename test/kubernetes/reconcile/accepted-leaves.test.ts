import { describe, expect, test } from "vitest";
import { HandoverCluster } from "../support/handover-cluster.js";
import * as make from "../support/objects.js";
import { bound, group, inGroup, ownedBy } from "../support/operator-pods.js";

const { annotated, gpu, inGang, inQueue, object, pod, pods, yunikorn } = make;

const minute = 60_000;
const fileOf = (queues: string, rules = "{ name: provided }") =>
  `partitions: [{ name: default, placementrules: [${rules}], queues: [{ name: root, queues: [${queues}] }] }]`;
const leaf = (name: string, acl = "*", more = "", gpus = 16) =>
  `{ name: ${name}, submitacl: "${acl}", resources: { max: { ${gpu}: ${gpus} } }, ${more} }`;
const asUser = (user: string) => annotated({ [`${yunikorn}/user.info`]: JSON.stringify({ user }) });
const namespace = (annotations: object) => {
  const entries = Object.entries(annotations).map(([key, text]) => [`${yunikorn}/${key}`, text]);
  return object("v1", "Namespace", "default", annotated(Object.fromEntries(entries)));
};
const member = (name: string) => [
  inGroup(name),
  ownedBy("Job", name),
  inQueue("lab"),
  asUser("ada"),
];
const gang = (name: string) => [group(name, 2), ...pods(name, 2, ...member(name))];

const open = fileOf(`${leaf("lab", "ada,bob")}, ${leaf("other")}`);
const closed = fileOf(`${leaf("lab", "bob")}, ${leaf("other")}`);
const fallback = "{ name: provided }, { name: fixed, value: root.other }";

describe.each([
  ["under the old leader", false],
  ["between two leaders", true],
])("an edit %s", (_, isUnseen) => {
  /** Applies the edit, and changes the leader twice. */
  function across(cluster: HandoverCluster, edit: () => void): HandoverCluster {
    const before = cluster.wait(minute).leaves;
    if (isUnseen) cluster.unseen(edit);
    else edit();
    for (let i = 0; i < 2; i++) expect(cluster.changeLeader().wait(minute).leaves).toEqual(before);
    expect(cluster.evicted).toEqual([]);
    return cluster;
  }

  test.each([
    ["a user leaves the ACL", open, closed],
    [
      "the namespace loses access",
      open,
      fileOf(leaf("lab", "*", "properties: { submit.namespaces: x }")),
    ],
    [
      "a rule changes",
      open,
      fileOf(`${leaf("lab")}, ${leaf("other")}`, "{ name: fixed, value: root.other }"),
    ],
    ["the queue is removed", open, fileOf(leaf("other"))],
    ["the queue becomes a parent", open, fileOf(leaf("lab", "*", "queues: [{ name: a }]"))],
    [
      "the requested queue appears",
      fileOf(leaf("other"), fallback),
      fileOf(`${leaf("lab")}, ${leaf("other")}`, fallback),
    ],
  ])("keeps a running and a waiting gang within their maximum, if %s", (_, from, to) => {
    const cluster = new HandoverCluster(from, ...gang("first")).wait(5000).add(...gang("next"));
    across(cluster, () => cluster.edit(to));
    cluster
      .delete("Pod/first-0")
      .add(pod("first-2", ...member("first")))
      .wait(5000);
    expect([bound(cluster, "first"), bound(cluster, "next")]).toEqual([2, 0]);
    cluster.delete("Pod/first-1", "Pod/first-2", "PodGroup/first").wait(10 * minute);
    expect(bound(cluster, "next")).toBe(2);
  });

  test("rejects no waiting gang that exceeds a lowered maximum", () => {
    const waiting = pods("next", 2, inGang("next", 2), inQueue("lab"));
    const cluster = new HandoverCluster(fileOf(leaf("lab")), pod("first", inQueue("lab")));
    across(cluster.add(...waiting), () => cluster.edit(fileOf(leaf("lab", "*", "", 8))));
  });

  test("keeps a job in the queue of the namespace's former user", () => {
    const file = fileOf("", "{ name: user, create: true }").replace(
      "root,",
      'root, submitacl: "*",',
    );
    const cluster = new HandoverCluster(file, ...gang("first"));
    across(cluster, () => cluster.add(namespace({ "user.info": '{"user": "bob"}' })));
  });

  describe.each([
    ["leaf", (rule) => rule],
    ["parent", (rule) => `{ name: user, create: true, parent: ${rule} }`],
  ])("of the parent queue of a namespace that has its own %s", (_, around) => {
    const parent = "{ name: tag, value: namespace.parentqueue }";
    const rule = around(`{ name: tag, value: namespace, create: true, parent: ${parent} }`);
    const file = fileOf(["a", "b"].map((name) => leaf(name, "*", "parent: true", 64)).join(), rule);
    const below = (parentqueue, gpus) =>
      namespace({
        parentqueue,
        "namespace.quota": `{"${gpu}": "${gpus}"}`,
        "namespace.guaranteed": `{"${gpu}": "8"}`,
      });

    test("keeps the quota and the guarantee, and a later quota still applies", () => {
      const sweep = pods("p", 4, ownedBy("Job", "sweep"));
      const cluster = new HandoverCluster(file, below("root.a", 16), ...sweep);
      across(cluster, () => cluster.add(below("root.b", 16)));
      const { guaranteed } = cluster.shim.book.partition.queues.get("root.a.default").settings;
      expect([bound(cluster, "p"), guaranteed?.max]).toEqual([2, { [gpu]: 8 }]);
      expect(bound(cluster.add(below("root.b", 24)), "p")).toBe(3);
    });
  });
});

test("a new job under an old name follows the new rules", () => {
  const cluster = new HandoverCluster(open, ...gang("first")).wait(5000).edit(closed);
  cluster.unseen(() => {
    cluster.delete("Pod/first-0", "Pod/first-1");
    cluster.add(...pods("again", 2, ...member("first"), ownedBy("Job", "again")));
  });
  expect(bound(cluster.changeLeader().wait(minute), "again")).toBe(0);
  expect(cluster.pending("again-0").sentence).toContain("submit access of ada is denied");
});

test("so does the next run of a job that the new leader has kept", () => {
  const cluster = new HandoverCluster(open, ...gang("first")).wait(5000).edit(closed);
  cluster
    .changeLeader()
    .delete("Pod/first-0", "Pod/first-1")
    .wait(30 * minute);
  expect(bound(cluster.add(...gang("first")).wait(minute), "first")).toBe(0);
});

test("a waiting pod that names another queue between two leaders moves there", () => {
  const cluster = new HandoverCluster(open, ...gang("first")).wait(5000);
  cluster.add(pod("late", inQueue("lab"), asUser("ada")));
  cluster.unseen(() => cluster.patch("Pod/late", inQueue("other")));
  expect(bound(cluster.changeLeader(), "late")).toBe(1);
});

test("a pod that is created bound gets no leaf from the history", () => {
  const cluster = new HandoverCluster(open, ...gang("first")).wait(5000).edit(closed);
  const forged = pod("forged", inQueue("lab"), asUser("ada"), make.runningOn("a8"));
  cluster.unseen(() => cluster.add(forged)).changeLeader();
  expect(Object.values(cluster.leaves).sort()).toEqual(["root.@recovery@", "root.lab"]);
});

test("an edit of a namespace, and a job that changes its leaf, are saved without delay", () => {
  const cluster = new HandoverCluster(open, namespace({}), ...gang("first")).wait(5000);
  const { handover } = cluster.add(pod("late", inQueue("lab"), asUser("ada"))).shim.book;
  for (const edit of [
    () => cluster.add(namespace({ parentqueue: "root.x" })),
    () => cluster.patch("Pod/late", inQueue("other")),
  ]) {
    expect(handover.isSaveDue).toBeFalsy();
    edit();
    expect(handover.isSaveDue).toBe(true);
    handover.isSaveDue = false;
  }
});

test("the first queue file, written between two leaders, leaves a job in its default queue", () => {
  const cluster = new HandoverCluster(open);
  cluster.unseen(() => cluster.restart().edit(null));
  const { leaves } = cluster.add(pod("p")).wait(5000);
  expect(Object.values(leaves)).toEqual(["root.default"]);
  const file = fileOf(leaf("other"), fallback);
  expect(cluster.changeLeader(file).wait(minute).leaves).toEqual(leaves);
});
