import { expect, test } from "vitest";
import { endPod } from "../bed/apply.js";
import { nodePool } from "../bed/karpenter.js";
import {
  annotated,
  claim,
  container,
  gpu,
  inTaskGroups,
  labelled,
  mounting,
  node,
  pod,
  pods,
  storageClass,
  zone,
} from "../support/objects.js";
import {
  eventually,
  GrowingCluster,
  groupOf,
  inOneZone,
  inPool,
  jobOf,
  memberOf,
} from "./growing-cluster.js";

// Each test has a node pool of its own, named like its gang.

const cluster = new GrowingCluster();
const inOwnPool = (name: string) => [memberOf(name), inPool(name)];
const launchedIn = (pool: string) => cluster.launched.filter((each) => each === pool).length;
const leader = labelled({ "ganger/leader": "true" });
const hostname = "kubernetes.io/hostname";

/** Returns once Karpenter has removed a node that becomes empty after this call. */
async function untilScaleDown(pool: string): Promise<void> {
  await cluster.add(nodePool(pool, 1));
  const stop = await cluster.add(pod(pool, inPool(pool)));
  await cluster.untilRunning(pool, 1);
  await stop();
  await eventually(() => expect(cluster.nodesIn(pool)).toEqual([]));
}

test.concurrent("a gang that needs one zone gets its nodes there, and no others", async () => {
  await cluster.add(
    nodePool("zonal", 8),
    groupOf("zonal", 4),
    jobOf("zonal", 4, container(8), ...inOwnPool("zonal"), inOneZone),
  );
  await cluster.untilRunning("zonal", 4);
  expect(cluster.domainsOf("zonal", zone)).toHaveLength(1);
  await untilScaleDown("after-zonal");
  expect([launchedIn("zonal"), cluster.requested("zonal")]).toEqual([4, 0]);
});

test.concurrent("a gang above its pool's limit gives the nodes back, and says so", async () => {
  await cluster.add(
    nodePool("large", 3),
    groupOf("large", 4),
    ...pods("large", 4, ...inOwnPool("large")),
  );
  await eventually(() => expect(cluster.nodesIn("large")).toHaveLength(3));
  await eventually(() =>
    expect(cluster.reasonOf("large-0")).toMatch(/^SchedulingSkipped: .* withdrawn until 2/),
  );
  expect(cluster.log()).toMatch(/level=warn event=scale-up-timed-out application=\S*large/);
  const metrics = await (await fetch(`http://${cluster.address}/metrics`)).text();
  expect(metrics).toMatch(/ganger_scale_up_timeouts_total{queue="root.default"} [1-9]/);
  expect(metrics).toContain('obstacle="scale-up-backoff"}');
  await eventually(() => expect(cluster.nodesIn("large")).toEqual([]));
  await cluster.bed.api.patch("/apis/karpenter.sh/v1/nodepools/large", nodePool("large", 4));
  await cluster.untilRunning("large", 4);
});

test.concurrent("a leader gets nodes for its workers while another pool idles", async () => {
  await cluster.add(...["x1", "x2", "x3"].map((name) => node(name)));
  const minResources = { cpu: "3", [gpu]: "24" };
  await cluster.add(
    groupOf("led", 1, { spec: { minResources } }),
    pod("led", leader, ...inOwnPool("led")),
  );
  await eventually(() =>
    expect(cluster.reasonOf("led")).toContain("for the autoscaler to add nodes"),
  );
  expect(cluster.reasonOf("led")).not.toContain("never");
  await cluster.add(nodePool("led", 1));
  await eventually(() => expect(cluster.nodesIn("led")).toHaveLength(1));
  await cluster.bed.api.patch("/apis/karpenter.sh/v1/nodepools/led", nodePool("led", 8));
  await cluster.untilRunning("led", 1);
  await untilScaleDown("after-led");
  expect([cluster.nodesIn("led").length, cluster.requested("led")]).toEqual([3, 2]);
  await cluster.add(...pods("led", 2, ...inOwnPool("led")));
  await cluster.untilRunning("led", 3);
  expect([cluster.nodesIn("led").length, cluster.domainsOf("led", "pool")]).toEqual([3, ["led"]]);
});

test.concurrent("a held node is kept, and a pod that waits behind it gets another", async () => {
  // An owner that never replaces a pod, like a Job in its backoff.
  const owner = await cluster.bed.api.post("/api/v1/namespaces/default/configmaps", {
    metadata: { name: "held" },
  });
  const ownerReferences = [
    {
      apiVersion: "v1",
      kind: "ConfigMap",
      name: "held",
      uid: owner.metadata.uid,
      controller: true,
    },
  ];
  const parts = [...inOwnPool("held"), { metadata: { ownerReferences } }];
  const grace = annotated({ "ganger/grace-period-seconds": "600" });
  await cluster.add(nodePool("held", 2), groupOf("held", 2, grace), ...pods("held", 2, ...parts));
  await cluster.untilRunning("held", 2);
  const nodes = cluster.domainsOf("held", hostname).sort();
  await endPod(cluster.bed, "held-0");
  await untilScaleDown("after-held");
  await cluster.add(pod("behind", inPool("held")));
  await eventually(() =>
    expect(cluster.reasonOf("behind")).toMatch(
      /^Unschedulable: .* held for a replacement member of "\S*held/,
    ),
  );
  await cluster.bed.api.patch("/apis/karpenter.sh/v1/nodepools/held", nodePool("held", 8));
  await cluster.untilRunning("behind", 1);
  await cluster.add(pod("held-2", ...parts));
  await cluster.untilRunning("held", 2);
  expect([launchedIn("held"), cluster.domainsOf("held", hostname).sort()]).toEqual([3, nodes]);
});

test.concurrent("a placed gang keeps its nodes while it waits for a volume", async () => {
  await cluster.add(
    nodePool("slow", 4),
    storageClass("slow"),
    claim("slow", "slow"),
    groupOf("slow", 2),
  );
  const stop = await cluster.add(
    pod("slow-0", mounting("slow"), ...inOwnPool("slow")),
    pod("slow-1", ...inOwnPool("slow")),
  );
  await eventually(() => expect(cluster.reasonOf("slow-0")).toContain("to be bound"));
  await untilScaleDown("after-slow");
  expect([launchedIn("slow"), cluster.nodesIn("slow").length]).toEqual([2, 2]);
  await stop();
});

test.concurrent("consolidation evicts only the members that opt out of protection", async () => {
  const whole = annotated({ "ganger/disruption": "gang" });
  const optOut = annotated({ "cluster-autoscaler.kubernetes.io/safe-to-evict": "true" });
  const half = (name: string, count: number, ...more) =>
    pods(name, count, container(4), inPool(name), ...more);
  const taskGroup = {
    name: "all",
    minMember: 2,
    minResource: { cpu: "1", [gpu]: "4" },
    nodeSelector: { pool: "sparse" },
  };
  const workloads = {
    whole: [groupOf("whole", 2, whole), ...half("whole", 2, memberOf("whole"))],
    heads: half("heads", 2, leader),
    sparse: half("sparse", 1, inTaskGroups("sparse", [taskGroup])),
    willing: [groupOf("willing", 2, whole), ...half("willing", 2, memberOf("willing"), optOut)],
  };
  // Two pods with one host port leave two nodes half empty when they end.
  const port = container(4, { ports: [{ containerPort: 80, hostPort: 80 }] });
  const stops = await Promise.all(
    Object.entries(workloads).map(async ([name, objects]) => {
      await cluster.add(nodePool(name, 2));
      const stop = await cluster.add(...pods(`filler-${name}`, 2, port, inPool(name)));
      await cluster.untilRunning(`filler-${name}`, 2);
      await cluster.add(...objects);
      await cluster.untilRunning(name, 2);
      return stop;
    }),
  );
  for (const stop of stops) await stop();
  await eventually(() => expect([...cluster.evicted].join()).toContain("willing"));
  expect([...cluster.evicted].filter((name) => !name.startsWith("willing"))).toEqual([]);
  for (const name of ["whole", "heads", "sparse"]) {
    expect(cluster.domainsOf(name, hostname)).toHaveLength(2);
    for (const { metadata } of cluster.running(name))
      expect(metadata.annotations["karpenter.sh/do-not-disrupt"]).toBe("true");
  }
});

test("the role of a tenant includes neither buffers nor their templates", async () => {
  const rules = await cluster.bed.kubectl("describe", "clusterrole", "edit");
  expect(rules).toContain("deployments");
  expect(rules).not.toMatch(/capacitybuffers|podtemplates/);
});

test("the buffers go with their role, and ganger then warns once and does without", async () => {
  await cluster.add(groupOf("late", 2), ...pods("late", 2, ...inOwnPool("late")));
  await eventually(() => expect(cluster.requested("late")).toBe(2));
  await cluster.bed.kubectl("delete", "clusterrole", "ganger-autoscaling");
  await eventually(() =>
    expect([...cluster.list("buffers"), ...cluster.list("templates")]).toEqual([]),
  );
  await cluster.add(nodePool("late", 2));
  await cluster.untilRunning("late", 2);
  expect(cluster.log().match(/^.*forbidden.*$/gm)).toHaveLength(1);
});
