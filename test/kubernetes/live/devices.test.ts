import { readFileSync } from "node:fs";
import { join } from "node:path";
import { loadAll } from "js-yaml";
import { afterEach, expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { podGroupVersion } from "../bed/api-server.js";
import { admissionPolicy, collectionOf, create, pathOf, remove } from "../bed/apply.js";
import { until } from "../bed/until.js";
import { deviceQueueFile } from "../support/device-cluster.js";
import {
  allocatedOn,
  claimTemplate,
  deviceClaim,
  devicesIn,
  fromTemplate,
  gpuClass,
  gpuDriver,
  gpuNode,
  gpus,
  using,
} from "../support/devices.js";
import { InstalledCluster, manifests, podsPath } from "../support/installed-cluster.js";
import {
  container,
  inPodGroup,
  inQueue,
  merge,
  object,
  pod,
  podGroup,
  pods,
  selecting,
} from "../support/objects.js";
import { picker } from "../support/random.js";

const version = await podGroupVersion();
const cluster = new InstalledCluster({ hasControllers: true, hasJobPodGroups: false });
const claimsPath = collectionOf(deviceClaim("", {}));
const claims = async (): Promise<Json[]> => (await cluster.bed.api.get(claimsPath)).items;
const allocated = async (): Promise<string[]> => (await claims()).flatMap(devicesIn).sort();
const untilAllocated = (devices: string[]): Promise<void> =>
  until(async () => expect(await allocated()).toEqual(devices));
const high = object("scheduling.k8s.io/v1", "PriorityClass", "high", { value: 9 });
const preempting = merge(inQueue("urgent"), { spec: { priorityClassName: "high" } });
const gang = (name: string, count: number, ...more: Json[]): Json[] => [
  podGroup(name, count, {}, version),
  ...pods(name, count, inPodGroup(name), ...more),
];

afterEach(async () => {
  await cluster.bed.api.delete(`${podsPath}?gracePeriodSeconds=0`);
  await untilAllocated([]);
});

async function start(...objects: readonly Json[]): Promise<void> {
  await cluster.setQueues({ data: { "queues.yaml": deviceQueueFile } });
  await cluster.add(gpuClass, claimTemplate("gpu", gpus(1)), ...objects);
  await cluster.start();
}

/** Denies the devices of one pool. The policy outlasts its deletion, so no later test uses that. */
async function denyPool(pool: string): Promise<Json[]> {
  const results = "object.status.allocation.devices.results";
  const rule = `!has(object.status.allocation) || ${results}.all(r, r.pool != "${pool}")`;
  const target = { apiGroups: ["resource.k8s.io"], operations: ["UPDATE"] };
  const policy = admissionPolicy("deny-pool", "resourceclaims/status", rule, target);
  const probe = deviceClaim("probe", gpus(1));
  await cluster.add(...policy, probe);
  const path = `${pathOf(probe)}/status?dryRun=All`;
  await until(() =>
    expect(cluster.bed.api.patch(path, allocatedOn(pool, ["d0"]))).rejects.toThrow(/denied by/),
  );
  await remove(cluster.bed, probe);
  return policy;
}

test("the manifests of the guide start one gang under its quota", async () => {
  const guide = readFileSync(join(manifests, "../guides/devices.md"), "utf8");
  const blocks = [...guide.matchAll(/```yaml\n([^`]*)```/g)].map(([, text = ""]) => text);
  const objects: Json[] = blocks.flatMap((text) => loadAll(text));
  const job = objects.find(({ kind }) => kind === "Job");
  const second = JSON.parse(JSON.stringify(job).replaceAll("train", "later"));
  const lasting = { "pod-complete.stage.kwok.x-k8s.io/delay": "1h" };
  const keep = (each: Json) =>
    merge(each, { spec: { template: { metadata: { annotations: lasting } } } });
  await cluster.setQueues({
    data: { "queues.yaml": blocks.find((text) => /^partitions/.test(text)) },
  });
  await cluster.add(...["a1", "a2", "b1", "b2"].flatMap((name) => gpuNode(name, 2)));
  await cluster.add(...objects.filter((each) => each.kind && each !== job), keep(job));
  await cluster.start();
  await cluster.untilBound("train", 2);
  await cluster.add(keep(second));
  const [later] = await until(async () => {
    const found = await cluster.pods("later");
    expect(found).toHaveLength(2);
    return found;
  });
  await cluster.untilPending(later.metadata.name, /root.research/);
  expect(await allocated()).toHaveLength(4);
  await remove(cluster.bed, job, second);
});

test("a pod is nominated, and bound once its condition is true", async () => {
  const device = {
    bindingConditions: ["Attached"],
    bindingFailureConditions: ["Broken"],
    bindsToNode: true,
  };
  const config = [{ opaque: { driver: gpuDriver, parameters: { domainID: "train" } } }];
  const own = deviceClaim("own", { ...gpus(1), config });
  const shareable = { allowMultipleAllocations: true, capacity: { memory: { value: "80Gi" } } };
  await start(...gpuNode("a1", [device]), ...gpuNode("b1", [shareable]), own);
  await cluster.add(pod("train", using("own"), selecting("a1")));
  await cluster.add(pod("plain", container(1), selecting("b1")));
  await cluster.untilPending("train", /waiting for the condition "Attached"/);
  await cluster.untilBound("plain", 1);
  const [plain, train] = await cluster.pods();
  expect([train.spec.nodeName, train.status.nominatedNodeName]).toEqual([undefined, "a1"]);
  const lastTransitionTime = "2026-01-01T00:00:00Z";
  const conditions = [{ type: "Attached", status: "True", reason: "Done", lastTransitionTime }];
  const devices = [{ driver: gpuDriver, pool: "a1", device: "d0", conditions }];
  await cluster.bed.api.patch(`${pathOf(own)}/status`, { status: { devices } });
  await cluster.untilBound("train", 1);
  const [written, created] = await claims();
  expect(written.status.allocation.devices.config).toMatchObject(config);
  expect(created.status.allocation.devices.results).toMatchObject([{ consumedCapacity: {} }]);
  expect(plain.status.extendedResourceClaimStatus.resourceClaimName).toBe(created.metadata.name);
});

test("an unreserved claim on a node that its pod cannot use is allocated again", async () => {
  const pinned = deviceClaim("pinned", gpus(1));
  await start(...gpuNode("a1", 1), ...gpuNode("b1", 1), pinned);
  await cluster.bed.api.patch(`${pathOf(pinned)}/status`, allocatedOn("a1", ["d0"]));
  await cluster.add(pod("train", using("pinned"), selecting("b1")));
  await cluster.untilBound("train", 1);
  expect(await allocated()).toEqual(["b1/d0"]);
});

test("a preemptor evicts one pod, and is bound after the deallocation", async () => {
  await start(high, ...gpuNode("a1", 1), pod("bystander", container(0), inQueue("urgent")));
  await cluster.add(pod("low", fromTemplate("gpu"), inQueue("urgent")));
  await cluster.untilBound("low", 1);
  const watched = await watchDuplicates();
  await cluster.add(pod("high", fromTemplate("gpu"), preempting));
  await cluster.untilBound("high", 1);
  expect((await cluster.pods()).map(({ metadata }) => metadata.name)).toEqual([
    "bystander",
    "high",
  ]);
  expect([await allocated(), watched.stop()]).toEqual([["a1/d0"], []]);
});

test.for([
  { subject: "claims", asking: fromTemplate("gpu"), denied: "x1" },
  { subject: "plain requests", asking: container(1), denied: "y1" },
])(
  "a denied write leaves no allocation of a gang with $subject",
  { tags: ["native"] },
  async (row) => {
    const { asking, denied } = row;
    await start(...gpuNode("a1", 1), ...gpuNode(denied, 1));
    await denyPool(denied);
    await cluster.add(...gang("train", 2, asking));
    await cluster.untilPending("train-0", /refuses to allocate its devices/);
    await untilAllocated([]);
    expect(await cluster.nodesOf("train")).toEqual([]);
    await cluster.add(...gpuNode("c1", 1));
    await cluster.untilBound("train", 2);
    expect(await allocated()).toEqual(["a1/d0", "c1/d0"]);
  },
);

test("a new leader completes a gang of which one claim was written", {
  tags: ["native"],
}, async () => {
  const first = deviceClaim("first", gpus(1));
  const metadata = { finalizers: ["resource.kubernetes.io/delete-protection"] };
  await cluster.add(
    gpuClass,
    ...gpuNode("a1", 1),
    ...gpuNode("b1", 1),
    podGroup("train", 2, {}, version),
  );
  await cluster.add(merge(first, { metadata }), deviceClaim("second", gpus(1)));
  await cluster.add(pod("train-0", using("first"), inPodGroup("train")));
  await cluster.add(pod("train-1", using("second"), inPodGroup("train")));
  const [{ metadata: own }] = await cluster.pods();
  const status = { reservedFor: [{ resource: "pods", name: own.name, uid: own.uid }] };
  await cluster.bed.api.patch(
    `${pathOf(first)}/status`,
    merge(allocatedOn("b1", ["d0"]), { status }),
  );
  await cluster.start();
  await cluster.untilBound("train", 2);
  expect((await cluster.pods()).map(({ spec }) => spec.nodeName)).toEqual(["b1", "a1"]);
  expect(await allocated()).toEqual(["a1/d0", "b1/d0"]);
});

test("without access to devices, pods without claims are scheduled", async () => {
  const path = "/apis/rbac.authorization.k8s.io/v1/clusterroles/ganger";
  const { rules } = await cluster.bed.api.get(path);
  const older = rules.filter(({ apiGroups }: Json) => !apiGroups.includes("resource.k8s.io"));
  await cluster.bed.api.patch(path, { rules: older });
  try {
    await start(...gpuNode("a1", 1), pod("plain", container(0)), pod("train", fromTemplate("gpu")));
    await cluster.untilBound("plain", 1);
    await cluster.untilPending("train", /ResourceClaim/);
    expect(cluster.log()).toContain("continuing without resourceclaims");
  } finally {
    await cluster.bed.api.patch(path, { rules });
  }
});

/** Follows every version of every claim. `stop` returns the devices that two claims had at once. */
async function watchDuplicates(): Promise<{ stop: () => string[] }> {
  const { items, metadata } = await cluster.bed.api.get(claimsPath);
  const held = new Map<string, string[]>(items.map((c: Json) => [c.metadata.uid, devicesIn(c)]));
  const duplicates: string[] = [];
  const path = `${claimsPath}?watch=true&resourceVersion=${metadata.resourceVersion}`;
  const stop = await cluster.bed.api.watch(path, (type, claim) => {
    held.set(claim.metadata.uid, type === "DELETED" ? [] : devicesIn(claim));
    const all = [...held.values()].flat();
    duplicates.push(...all.filter((device, i) => all.indexOf(device) !== i));
  });
  return {
    stop: () => {
      stop();
      return duplicates;
    },
  };
}

/** Every gang is bound whole or not at all, and exactly the bound pods have devices. */
async function expectConsistency(): Promise<Json[]> {
  const [all, held] = [await cluster.pods("job"), await claims()];
  const bound = all.filter(({ spec }) => spec.nodeName);
  const gangOf = ({ spec }: Json): string => spec.schedulingGroup.podGroupName;
  const started = new Set(bound.map(gangOf));
  const late = all.filter((each) => !each.spec.nodeName && started.has(gangOf(each)));
  expect(late.map(({ metadata }) => metadata.name)).toEqual([]);
  const holders = held
    .filter(({ status }) => status?.allocation)
    .map((claim) => `${claim.status.reservedFor?.[0].name} ${devicesIn(claim)[0]?.split("/")[0]}`);
  expect(holders.sort()).toEqual(bound.map((p) => `${p.metadata.name} ${p.spec.nodeName}`).sort());
  return bound;
}

test("denied writes, preemption and kills neither duplicate nor leak a device", {
  tags: ["native"],
}, async () => {
  const pick = picker(`devices ${process.env["SEED"] ?? "1"}`);
  const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
  const nodes = ["a1", "a2", "b1", "b2"].flatMap((name) => gpuNode(name, 3));
  await start(high, ...nodes, claimTemplate("two", gpus(2)));
  const watched = await watchDuplicates();
  const policy = await denyPool("a2");
  const jobs: Json[][] = [];
  let wasPreempting = false;
  for (let round = 0; round < 24; round++) {
    const asking = pick(fromTemplate("gpu"), fromTemplate("two"), container(1));
    const queue = round % 4 === 3 ? preempting : inQueue("urgent");
    const [group, ...members] = gang(`job${round}`, pick(2, 3), asking, queue);
    await cluster.add(
      merge(group, { spec: { disruptionMode: version === "v1alpha2" ? "PodGroup" : { all: {} } } }),
    );
    await create(cluster.bed, ...members);
    jobs.push(members);
    await pause(pick(100, 200, 300, 1500));
    if (pick(true, false, false)) await cluster.start();
    if (round === 16) await remove(cluster.bed, ...policy);
    if (jobs.length > 6) await remove(cluster.bed, ...(jobs.splice(pick(0, 1, 2), 1)[0] ?? []));
    wasPreempting ||= (await cluster.pods("job")).length < jobs.flat().length;
  }
  // Deleting what runs lets the next gangs start, until none is left.
  while ((await cluster.pods("job")).length > 0) {
    const bound = await until(async () => {
      const found = await expectConsistency();
      expect(found.length > 0 || (await cluster.pods("job")).length === 0).toBe(true);
      return found;
    });
    await remove(cluster.bed, ...bound.map(({ metadata }) => pod(metadata.name)));
  }
  await untilAllocated([]);
  expect(watched.stop()).toEqual([]);
  expect(wasPreempting).toBe(true);
  expect(readFileSync(join(cluster.bed.folder, "ganger.log"), "utf8")).toContain("denied by test");
});
