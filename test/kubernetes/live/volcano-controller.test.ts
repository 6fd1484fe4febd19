import { setTimeout as sleep } from "node:timers/promises";
import { beforeAll, expect, onTestFinished, test } from "vitest";
import type { Json } from "../bed/api.js";
import { crd, create, pathOf } from "../bed/apply.js";
import { interceptBindings } from "../bed/binding-webhook.js";
import { until } from "../bed/until.js";
import { InstalledCluster, podsPath } from "../support/installed-cluster.js";
import * as make from "../support/objects.js";
import { PodWatch } from "../support/pod-watch.js";
import { randomOf } from "../support/random.js";
import { groupKey, VolcanoController } from "../support/volcano-controller.js";

const { annotated, labelled, merge } = make;
const cluster = new InstalledCluster({ hasControllers: true, hasJobPodGroups: false });
const random = randomOf(Number(process.env.SEED ?? 1));
/** The default leaves a busy machine some of the four seconds for which ganger waits at first. */
const timelyMs = Number(process.env.GROUPING_MS ?? 2000);

const size = 3;
const forVolcano = { spec: { schedulerName: "volcano" } };
const minimum = annotated({ "scheduling.volcano.sh/group-min-member": `${size}` });
const jobs = (name: string, count: number): Json[] =>
  Array.from({ length: count }, (_, i) =>
    merge(make.lastingJob(`${name}-${i}`, size, forVolcano), minimum),
  );
const groupOf = (pod: Json): string | undefined => pod.metadata.annotations?.[groupKey];
const isBound = (pod: Json): boolean => pod.spec.nodeName !== undefined;

beforeAll(async () => {
  const { bed } = cluster;
  await create(bed, crd("scheduling.volcano.sh/v1beta1", "PodGroup"));
  await until(() => bed.api.get("/apis/scheduling.volcano.sh/v1beta1/podgroups"));
  // As the chart writes it for both scheduler names.
  const path = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies/ganger-queue";
  const spec = JSON.stringify((await bed.api.get(path)).spec).replace(
    "'ganger'",
    "'ganger,volcano'",
  );
  await bed.api.patch(path, { spec: JSON.parse(spec) });
});

async function start(nodes: number) {
  const controller = new VolcanoController(cluster.bed);
  const watch = new PodWatch({}, () => {});
  await until(async () => expect(await cluster.pods()).toEqual([]));
  // Those of an earlier test would show ganger the controller.
  await cluster.bed.api.delete("/apis/scheduling.volcano.sh/v1beta1/namespaces/default/podgroups");
  await cluster.add(...Array.from({ length: nodes }, (_, i) => make.node(`a${i}`)));
  await cluster.start("--scheduler-name", "ganger", "--scheduler-name", "volcano");
  onTestFinished(
    await cluster.bed.api.watch(`${podsPath}?watch=true`, (type, pod) => {
      for (const each of [controller, watch]) each.onEvent(type, pod);
    }),
  );
  const untilHandled = (count: number) =>
    until(async () => expect(controller.seen).toBe(count)).then(() => controller.settle());
  return { controller, watch, untilHandled };
}

test("of 40 gangs, none that is grouped in time is bound in part", async () => {
  const { controller, watch, untilHandled } = await start(10 * size + 2);
  controller.delayOf = () => random() * timelyMs;
  // In a burst, the API server of a busy machine would add seconds to these delays.
  for (const [i, job] of jobs("timely", 40).entries()) {
    await cluster.add(job);
    await until(async () => expect(controller.seen).toBe((i + 1) * size), 60_000, 50);
  }
  await untilHandled(40 * size);
  await until(async () => expect(watch.peak).toBeGreaterThanOrEqual(10 * size));
  await until(async () => {
    const gangs = Map.groupBy(await cluster.pods(), (pod) => pod.metadata.ownerReferences[0].name);
    // A slow request can still make the stand-in late for some.
    const timely = [...gangs.values()].filter((pods) =>
      pods.every(({ metadata }) => controller.tookMs.get(metadata.name) < 4000),
    );
    expect(new Set(timely.map((pods) => pods.filter(isBound).length))).toEqual(new Set([0, size]));
  }, 10_000);
  expect([...watch.violations]).toEqual([]);
});

test("late grouping and denied bindings neither overfill a node nor leave one booked", async () => {
  const total = 40 * size;
  const { controller, watch, untilHandled } = await start(total);
  const editedDuring = { allowed: 0, denied: 0 };
  const stop = await interceptBindings(cluster.bed, async (name) => {
    const isGrouped = async () => groupOf(await cluster.bed.api.get(`${podsPath}/${name}`));
    if (!name.startsWith("late") || (await isGrouped())) return true;
    await sleep(random() * 3000);
    const isAllowed = random() > 0.4;
    if (await isGrouped()) editedDuring[isAllowed ? "allowed" : "denied"]++;
    return isAllowed;
  });
  onTestFinished(stop);
  controller.groupPrefix = "unrecognized";
  controller.delayOf = () => random() * 10_000;
  await cluster.add(...jobs("late", 40));
  await untilHandled(total);

  // A pod waits only if a peer was bound before it could join their group.
  await until(async () => {
    const pods = await cluster.pods();
    const isComplete = (pod: Json) =>
      pods.filter((each) => groupOf(each) === groupOf(pod)).length === size;
    expect(pods.filter((pod) => !isBound(pod) && isComplete(pod))).toEqual([]);
  });
  const { length: bound } = await cluster.nodesOf("late");
  await cluster.add(...make.pods("filler", total - bound));
  await until(async () => expect(watch.peak).toBeGreaterThanOrEqual(total));
  expect([...watch.violations]).toEqual([]);
  expect(Math.min(editedDuring.allowed, editedDuring.denied)).toBeGreaterThan(0);
});

test("pods wait for a slow controller that has been seen, and say so", {
  tags: ["operators"],
}, async () => {
  const { controller, watch, untilHandled } = await start(size - 1);
  controller.delayOf = () => 10_000;
  await cluster.add(...jobs("slow", 1));
  const name = await until(async () => (await cluster.pods())[0].metadata.name);
  await cluster.untilPending(name, /waiting for Volcano's controller/);
  await untilHandled(size);
  expect(watch.peak).toBe(0);
  await cluster.add(make.node("added"));
  await cluster.untilBound("slow", size);
});

test.for([
  [
    merge(jobs("split", 1)[0], { spec: { backoffLimit: 0 } }),
    { suspend: true },
    { suspend: false },
  ],
  [service("Deployment", "split", {}), { replicas: 0 }, { replicas: size }],
  [
    service("StatefulSet", "split", { podManagementPolicy: "Parallel" }),
    { replicas: 0 },
    { replicas: size },
  ],
])(
  "a workload (%#) whose pod was bound before its grouping starts after the guide's remedy",
  { tags: ["operators"] },
  async ([workload, stopped, resumed]) => {
    const { controller, untilHandled } = await start(size);
    const delays = [7000];
    controller.groupPrefix = "unrecognized";
    controller.delayOf = () => delays.pop() ?? 0;
    await cluster.add(workload);
    await untilHandled(size);
    expect(await cluster.nodesOf("split")).toHaveLength(1);
    await cluster.bed.api.patch(pathOf(workload), { spec: stopped });
    await until(async () => expect(await cluster.pods()).toEqual([]));
    await cluster.bed.api.patch(pathOf(workload), { spec: resumed });
    await cluster.untilBound("split", size);
  },
);

function service(kind: string, name: string, more: Json): Json {
  const template = merge(make.container(8), forVolcano, labelled({ app: name }));
  const spec = { replicas: size, selector: { matchLabels: { app: name } }, template, ...more };
  return make.object("apps/v1", kind, name, minimum, { spec });
}

test("the remedies of the migration guide complete a rolling update and start a StatefulSet", {
  tags: ["operators"],
}, async () => {
  await start(2 * size);
  const { api } = cluster.bed;
  const gradual = { type: "RollingUpdate", rollingUpdate: { maxSurge: 1, maxUnavailable: 0 } };
  const deployment = service("Deployment", "model", { strategy: gradual });
  const path = pathOf(deployment);
  const rolledOut = () =>
    until(async () => {
      const counts = { replicas: size, updatedReplicas: size, availableReplicas: size };
      expect((await api.get(path)).status).toMatchObject(counts);
    });
  await cluster.add(deployment);
  await rolledOut();
  const remedies = [
    { rollingUpdate: { maxSurge: "100%" } },
    { type: "Recreate", rollingUpdate: null },
  ];
  for (const [i, strategy] of remedies.entries()) {
    await api.patch(path, {
      spec: { strategy: gradual, template: labelled({ revision: `${i}` }) },
    });
    const surge = await until(
      async () => (await cluster.pods()).find((pod) => !isBound(pod)).metadata.name,
    );
    await cluster.untilPending(surge, /has 1 of 3 members/);
    await api.patch(path, { spec: { strategy } });
    await rolledOut();
  }
  await cluster.add(
    service("StatefulSet", "ordered", {}),
    service("StatefulSet", "parallel", { podManagementPolicy: "Parallel" }),
  );
  await cluster.untilBound("parallel", size);
  await cluster.untilPending("ordered-0", /has 1 of 3 members/);
});
