import type { ChildProcess } from "node:child_process";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { end, startGanger } from "../bed/ganger.js";
import { type Bed, startBed } from "../bed/start-bed.js";
import { until } from "../bed/until.js";
import { aDriver, aGang, aPod, memberOf } from "../support/pods.js";

const pods = "/api/v1/namespaces/default/pods";

let bed: Bed;
let scheduler: ChildProcess;
beforeAll(async () => {
  bed = await startBed({ hasControllers: true });
  // 16 cores in all.
  await bed.addNodes(3, { cpu: 4, labels: { disk: "hdd" } });
  const taints = [{ key: "gpu", value: "true", effect: "NoSchedule" }];
  await bed.addNodes(1, { cpu: 4, labels: { disk: "ssd" }, taints });
  scheduler = startGanger(bed);
});
afterAll(() => bed?.stop());
afterEach(async () => {
  await bed.api.delete(`${pods}?gracePeriodSeconds=0`);
  await until(async () => expect(await boundPods()).toEqual([]));
});

async function create(...all: readonly Json[]): Promise<void> {
  for (const pod of all) await bed.api.post(pods, pod);
}

async function boundPods(): Promise<readonly string[]> {
  const { items } = await bed.api.get(pods);
  const bound = items.filter(({ spec }: Json) => spec.nodeName !== undefined);
  return bound.map(({ metadata }: Json) => metadata.name).sort();
}

/** The scheduling condition of a pod. */
async function whyPending(name: string): Promise<string> {
  const { status } = await bed.api.get(`${pods}/${name}`);
  const condition = status.conditions?.find(({ type }: Json) => type === "PodScheduled");
  return `${condition?.status} ${condition?.reason}: ${condition?.message}`;
}

test("pods without any label run, and those of other schedulers are left alone", async () => {
  await create(aPod("plain", "1"), aPod("theirs", "1", { spec: { schedulerName: "other" } }));
  await until(async () => expect(await boundPods()).toEqual(["plain"]));
});

test("of two gangs that fit alone and not together one waits whole and says why", async () => {
  await create(...aGang("a", 3, "3"), ...aGang("b", 3, "3"));
  await until(async () => {
    expect(await boundPods()).toEqual(["a-0", "a-1", "a-2"]);
    expect(await whyPending("b-1")).toMatch(/^False Unschedulable: .*9 of 16 vcore.*9 requested/);
  });
  await until(async () => {
    const { items } = await bed.api.get("/api/v1/namespaces/default/events");
    expect(items.some(({ involvedObject }: Json) => involvedObject.name === "b-1")).toBe(true);
  });
  for (const i of [0, 1, 2]) await bed.api.delete(`${pods}/a-${i}?gracePeriodSeconds=0`);
  await until(async () => expect(await boundPods()).toEqual(["b-0", "b-1", "b-2"]));
});

test("a gang that can never run says so", async () => {
  await create(...aGang("huge", 2, "5"));
  await until(async () =>
    expect(await whyPending("huge-0")).toMatch(/cannot start in the cluster/),
  );
});

test("placeholder pods reserve resources until the executors exist", async () => {
  await create(aDriver("spark", 2, "1"));
  await until(async () => expect(await boundPods()).toHaveLength(3));
  await create(aPod("e-0", "1", memberOf("spark")), aPod("e-1", "1", memberOf("spark")));
  await until(async () => expect(await boundPods()).toEqual(["e-0", "e-1", "spark-driver"]));
  await bed.api.delete(`${pods}/spark-driver?gracePeriodSeconds=0`);
});

test("placeholder pods go when their application is gone before its members came", async () => {
  await create(aDriver("spark", 2, "1"));
  await until(async () => expect(await boundPods()).toHaveLength(3));
  await bed.api.delete(`${pods}/spark-driver?gracePeriodSeconds=0`);
  await until(async () => expect(await boundPods()).toEqual([]));
});

test("an indexed Job is a gang without any annotation", { tags: ["native"] }, async () => {
  const template = { spec: { ...aPod("", "3").spec, restartPolicy: "Never" } };
  // Kubernetes 1.36 neither knows nor needs this field.
  const scheduling = { schedulingPolicy: { gang: {} } };
  const spec = { parallelism: 3, completions: 3, completionMode: "Indexed", scheduling, template };
  const jobs = "/apis/batch/v1/namespaces/default/jobs";
  await create(aPod("other", "4"));
  await until(async () => expect(await boundPods()).toHaveLength(1));
  await bed.api.post(jobs, { metadata: { name: "ring" }, spec });
  const { items } = await until(async () => {
    const found = await bed.api.get(`${pods}?labelSelector=job-name%3Dring`);
    expect(found.items).toHaveLength(3);
    return found;
  });
  const [{ metadata }] = items;
  await until(async () => expect(await whyPending(metadata.name)).toMatch(/^False Unschedulable/));
  expect(await boundPods()).toEqual(["other"]);
  await bed.api.delete(`${pods}/other?gracePeriodSeconds=0`);
  await until(async () => expect(await boundPods()).toHaveLength(3));
  await bed.api.delete(`${jobs}/ring?propagationPolicy=Background`);
});

test("selectors and taints apply, and unsupported pods get a reason", async () => {
  const tolerations = [{ key: "gpu", operator: "Exists" }];
  await create(
    aPod("bare", "1", { spec: { nodeSelector: { disk: "ssd" } } }),
    aPod("good", "1", { spec: { nodeSelector: { disk: "ssd" }, tolerations } }),
  );
  await create(aPod("half", "1", { annotations: { "gpu-fraction": "0.5" } }));
  await until(async () => {
    expect(await boundPods()).toEqual(["good"]);
    expect(await whyPending("bare")).toMatch(/taint gpu=true:NoSchedule/);
    expect(await whyPending("half")).toMatch(/GPU fractions are not supported/);
  });
});

test("the queues are a ConfigMap; a bad one is refused, and the old one stays", async () => {
  const maps = "/api/v1/namespaces/default/configmaps";
  const queuesWith = (max: string) => `
partitions:
  - name: default
    placementrules: [{ name: fixed, value: root.small }]
    queues:
      - name: root
        submitacl: "*"
        queues: [{ name: small, resources: { max: { vcore: ${max} } } }]
`;
  const metadata = { name: "yunikorn-configs" };
  await bed.api.post(maps, { metadata, data: { "queues.yaml": queuesWith("2") } });
  // The new queue counts from soon on, for two of them.
  await until(async () => {
    const name = `p-${Date.now()}`;
    await create(aPod(name, "1"));
    await until(async () => expect(await whyPending(name)).toMatch(/small .*2 of 2 vcore/), 3000);
  });
  await bed.api.patch(`${maps}/yunikorn-configs`, { data: { "queues.yaml": queuesWith("no") } });
  await create(aPod("late", "1"));
  await until(async () => expect(await whyPending("late")).toMatch(/2 of 2 vcore/));
  await bed.api.patch(`${maps}/yunikorn-configs`, { data: { "queues.yaml": queuesWith("16") } });
  await until(async () => expect(await pending()).toEqual([]));
  await bed.api.delete(`${maps}/yunikorn-configs`);
});

test("when one replica dies, the other one goes on", async () => {
  const second = startGanger(bed, "second");
  await end(scheduler, "SIGKILL");
  await create(aPod("after", "1"));
  await until(async () => expect(await boundPods()).toEqual(["after"]), 90_000);
  await end(second, "SIGTERM");
  const lease = await bed.api.get("/apis/coordination.k8s.io/v1/namespaces/default/leases/ganger");
  expect(lease.spec.holderIdentity).toBeUndefined();
  scheduler = startGanger(bed);
  await create(aPod("then", "1"));
  await until(async () => expect(await boundPods()).toEqual(["after", "then"]));
});

async function pending(): Promise<readonly string[]> {
  const { items } = await bed.api.get(pods);
  const waiting = items.filter(({ spec }: Json) => spec.nodeName === undefined);
  return waiting.map(({ metadata }: Json) => metadata.name);
}
