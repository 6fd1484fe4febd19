import { readFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { afterAll, afterEach, beforeAll, expect, test } from "vitest";
import type { Api, Json } from "../bed/api.js";
import { until } from "../bed/until.js";
import { InstalledCluster, manifests, scheduledCondition } from "../support/installed-cluster.js";
import {
  annotated,
  container,
  foreign,
  inGang,
  inQueue,
  inTaskGroups,
  labelled,
  merge,
  nodes,
  pod,
  pods,
  yunikorn,
} from "../support/objects.js";
import { editorOf } from "../support/tenants.js";

const cluster = new InstalledCluster({ hasControllers: true });
const editors: Record<string, Api> = {};
const podsOf = (namespace: string) => `/api/v1/namespaces/${namespace}/pods`;
const list = async (namespace: string) => (await cluster.bed.api.get(podsOf(namespace))).items;
const lasting = annotated({
  "pod-complete.stage.kwok.x-k8s.io/delay": "24h",
  "pod-complete.stage.kwok.x-k8s.io/jitter-delay": "24h",
});

async function submit(namespace: string, ...manifests: Json[]): Promise<void> {
  for (const each of manifests)
    await editors[namespace].post(podsOf(namespace), merge(each, lasting));
}

/** Waits until so many pods of a namespace are bound, and the others give a reason. */
async function untilSettled(namespace: string, bound: number, waiting = 0, reason = /./) {
  await until(async () => {
    const all = (await list(namespace)).filter(({ metadata }: Json) => !metadata.deletionTimestamp);
    const pending = all.filter(({ spec }: Json) => !spec.nodeName);
    expect([all.length - pending.length, pending.length]).toEqual([bound, waiting]);
    for (const each of pending) expect(scheduledCondition(each)?.message).toMatch(reason);
  });
}

async function startWith(rules: string, queues: string): Promise<void> {
  const file = `partitions: [{ name: default, placementrules: [${rules}],
    queues: [{ name: root, submitacl: "*", queues: [${queues}] }] }]`;
  await cluster.setQueues({ data: { "queues.yaml": file } });
  await cluster.start();
}

beforeAll(async () => {
  for (const each of nodes("a1 a2 a3")) await cluster.bed.api.post("/api/v1/nodes", each);
  for (const name of ["vision", "guests"]) editors[name] = await editorOf(cluster.bed, name);
  // The scheduler must protect the teams by itself.
  await cluster.bed.kubectl(
    "delete",
    "validatingadmissionpolicybinding",
    "ganger-queue",
    "ganger-user-info",
  );
});
afterEach(async () => {
  for (const name of Object.keys(editors))
    await cluster.bed.api.delete(`${podsOf(name)}?gracePeriodSeconds=0`);
});
afterAll(() => {
  for (const api of Object.values(editors)) api.close();
});

test("a tenant's DaemonSet evicts no guaranteed pod, even with a system class", async () => {
  await startWith(
    "{ name: tag, value: namespace }",
    "{ name: guests }, { name: vision, resources: { guaranteed: { nvidia.com/gpu: 24 } } }",
  );
  await submit("vision", ...pods("train", 3));
  await untilSettled("vision", 3);
  const labels = { app: "cache" };
  const spec = { schedulerName: "ganger", priorityClassName: "system-node-critical" };
  const sets = "/apis/apps/v1/namespaces/guests/daemonsets";
  await editors.guests.post(sets, {
    metadata: { name: "cache" },
    spec: {
      selector: { matchLabels: labels },
      template: merge(labelled(labels), container(1), { spec }),
    },
  });
  await untilSettled("guests", 0, 3);
  await untilSettled("vision", 3);
  expect(cluster.log()).not.toContain("event=preempted");
  await editors.guests.delete(`${sets}/cache?propagationPolicy=Background`);
});

test("the events and conditions of a namespace name no pod of another", async () => {
  await startWith(
    "{ name: tag, value: namespace }",
    "{ name: guests }, { name: vision, properties: { preemption.delay: 1s }, resources: { guaranteed: { nvidia.com/gpu: 24 } } }",
  );
  const written = (namespace: string) =>
    cluster.bed.kubectl("get", "-n", namespace, "events,pods", "-o", "json");
  await submit("guests", ...pods("fill", 4));
  await untilSettled("guests", 3, 1);
  await submit("vision", pod("secret"));
  await untilSettled("vision", 1);
  await until(async () =>
    expect(await written("guests")).toMatch(/preempted by a job of another tenant.*root\.vision/),
  );
  for (const namespace of ["guests", "default"])
    expect(await written(namespace)).not.toContain("secret");
  expect(await written("vision")).not.toContain("fill");
  expect(cluster.log()).toMatch(/event=preempted.*secret/);
});

test("a bound pod does not lead pending ones into the recovery queue", async () => {
  await startWith("{ name: tag, value: namespace }", "{ name: vision }");
  const sweep = labelled({ applicationId: "sweep" });
  await submit(
    "guests",
    pod("first", sweep, container(0), { spec: { nodeName: "a1" } }),
    ...pods("more", 2, sweep),
  );
  await untilSettled("guests", 1, 2, /no queue accepts its application/i);
  expect(cluster.log()).toContain("level=warn event=recovery-queue");
});

test("with the shipped queues, a namespace neither resizes nor uses another's", async () => {
  const quota = (gpus: number) =>
    annotated({ [`${yunikorn}/namespace.quota`]: `{"nvidia.com/gpu": "${gpus}"}` });
  await cluster.bed.api.patch("/api/v1/namespaces/vision", quota(16));
  await cluster.bed.api.patch("/api/v1/namespaces/guests", quota(1));
  await expect(editors.guests.patch("/api/v1/namespaces/guests", quota(64))).rejects.toThrow("403");
  await cluster.setQueues({
    data: load(readFileSync(join(manifests, "queues.yaml"), "utf8")).data,
  });
  await cluster.start();
  const train = labelled({ applicationId: "train" });
  await submit("vision", pod("train-0", train));
  await untilSettled("vision", 1);
  await submit("guests", pod("a", inQueue("vision")), pod("b", inQueue("lab")));
  await untilSettled("guests", 0, 2, /root\.guests/);
  await submit("vision", pod("train-1", train));
  await untilSettled("vision", 2);
  expect(cluster.log()).not.toContain("open to every namespace");
});

test("the policy keeps the pods of a labelled namespace from bypassing the queues", async () => {
  await cluster.bed.api.patch("/api/v1/namespaces/guests", labelled({ "ganger/tenant": "true" }));
  const attempt = (namespace: string, more: Json) =>
    editors[namespace].post(`${podsOf(namespace)}?dryRun=All`, pod("p", more));
  await until(() => expect(attempt("guests", foreign)).rejects.toThrow("spec.schedulerName"));
  await expect(attempt("guests", { spec: { nodeName: "a1" } })).rejects.toThrow("spec.nodeName");
  await attempt("guests", {});
  await attempt("vision", foreign);
  await cluster.bed.api.patch("/api/v1/namespaces/guests", labelled({ "ganger/tenant": null }));
});

test("1,000 pods that declare 100,000 members each cost neither heap nor lease", async () => {
  await startWith("{ name: tag, value: namespace }", "{ name: guests }, { name: vision }");
  const groups = [{ name: "all", minMember: 100_000, minResource: { memory: "1" } }];
  const flood = (from: number) =>
    Promise.all(
      Array.from({ length: 10 }, (_, client) => {
        const names = Array.from({ length: 50 }, (_, i) => `huge-${from + 50 * client + i}`);
        const own = names.map((name) => pod(name, container(0), inTaskGroups(name, groups)));
        return submit("guests", ...own);
      }),
    );
  await flood(0);
  await submit("vision", ...pods("train", 2, inGang("train", 2)));
  await Promise.all([flood(500), untilSettled("vision", 2)]);
  await until(async () => {
    const first = await cluster.bed.api.get(`${podsOf("guests")}/huge-0`);
    expect(scheduledCondition(first)?.message).toContain("at most 2000 placeholders");
  });
  expect(await list("guests")).toHaveLength(1000);
  // Only a leader that is still alive binds this pod.
  await submit("vision", pod("later"));
  await untilSettled("vision", 3);
  expect(cluster.log().match(/is the leader/g)).toHaveLength(1);
  await cluster.kill();
});
