// Follows the remedies that edit an existing Job, under the Job controller and the shipped policies.
import { join } from "node:path";
import { expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { pathOf, remove } from "../bed/apply.js";
import { until } from "../bed/until.js";
import { InstalledCluster, manifests } from "../support/installed-cluster.js";
import {
  annotated,
  inGang,
  labelled,
  lastingJob,
  merge,
  node,
  object,
} from "../support/objects.js";

const cluster = new InstalledCluster({ hasControllers: true });
const nodesOf = (count: number) => Array.from({ length: count }, (_, i) => node(`a${i}`));
const jobOf = (name: string, ...parts: Json[]) =>
  lastingJob(name, 8, ...parts, { spec: { schedulerName: "ganger" } });
const edit = (job: Json, spec: Json) => cluster.bed.api.patch(pathOf(job), { spec });
const statusOf = async (job: Json) => (await cluster.bed.api.get(pathOf(job))).status;
const untilPods = (prefix: string, count: number) =>
  until(async () => expect(await cluster.pods(prefix)).toHaveLength(count));
const untilEvent = (text: string) =>
  until(async () => expect(await cluster.bed.kubectl("get", "events")).toContain(text));

test("a Job with stray settings cannot be edited, and starts whole once it is created again", async () => {
  const gang = inGang("train", 8);
  const urgent = { spec: { priorityClassName: "high" } };
  const forKueue = labelled({ "kueue.x-k8s.io/priority-class": "high" });
  const job = merge(
    jobOf("train", labelled({ "training.kubeflow.org/job-name": "train" })),
    gang,
    forKueue,
  );
  await cluster.add(
    ...nodesOf(7),
    object("scheduling.k8s.io/v1", "PriorityClass", "high", { value: 9 }),
    job,
  );
  await cluster.start();
  await untilEvent("create the Job again with this key");
  await untilEvent("create the job again with the pod's spec.priorityClassName");
  await untilEvent("Create it again with a PodGroup or task groups");
  for (const spec of [
    { template: gang },
    { template: urgent },
    { template: annotated({ "ganger/disruption": "gang" }) },
    { completionMode: "Indexed", backoffLimitPerIndex: 5 },
  ])
    await expect(edit(job, spec)).rejects.toThrow("immutable");

  await remove(cluster.bed, job);
  await untilPods("train", 0);
  await cluster.add(jobOf("train", gang, urgent));
  await untilPods("train", 8);
  await cluster.untilPending((await cluster.pods("train"))[0].metadata.name, /gang/);
  expect(await cluster.nodesOf("train")).toEqual([]);
  await cluster.add(node("b0"));
  await cluster.untilBound("train", 8);
});

test("an existing Job takes no podFailurePolicy, but a higher backoffLimit saves it", async () => {
  const [plain, raised] = [jobOf("plain"), jobOf("raised")];
  await cluster.add(plain, raised);
  await untilPods("", 16);
  const rules = [{ action: "Ignore", onPodConditions: [{ type: "DisruptionTarget" }] }];
  await expect(edit(raised, { podFailurePolicy: { rules } })).rejects.toThrow("immutable");
  await edit(raised, { backoffLimit: 99 });
  await cluster.bed.kubectl("delete", "pods", "--all");
  await until(async () => {
    expect((await statusOf(plain)).conditions[0].reason).toBe("BackoffLimitExceeded");
    expect((await statusOf(raised)).failed).toBe(8);
  });
  expect((await statusOf(raised)).conditions).toBeUndefined();
});

test("of two gangs that block each other, one runs once the other is suspended", async () => {
  const [first, second, later] = ["first", "second", "later"].map((name) =>
    jobOf(name, inGang(name, 8)),
  );
  await cluster.add(...nodesOf(16), first, second);
  await cluster.start();
  await cluster.untilBound("", 16);
  await cluster.add(later);
  for (const name of ["first", "second"]) {
    const [lost] = await cluster.pods(name);
    await remove(cluster.bed, node(lost.spec.nodeName), object("v1", "Pod", lost.metadata.name));
  }
  await cluster.untilBound("", 14);
  await untilPods("", 24);
  await edit(second, { suspend: true });
  await cluster.untilBound("first", 8);
  await untilPods("second", 0);
  await edit(second, { suspend: false });
  await remove(cluster.bed, later, first);
  await cluster.untilBound("second", 8);
});

test("a pending Job of a moved namespace is suspended and resumed, and pays no retry", async () => {
  const job = lastingJob("old", 8, inGang("old", 8));
  await cluster.bed.kubectl("apply", "-f", join(manifests, "route-policy.yaml"));
  await cluster.add(...nodesOf(8), job);
  await untilPods("old", 8);
  await cluster.bed.kubectl("label", "namespace", "default", "ganger/tenant=true");
  await cluster.start();
  await untilEvent("suspend its Job until the pods are gone");
  await edit(job, { suspend: true });
  await untilPods("old", 0);
  await edit(job, { suspend: false });
  await cluster.untilBound("old", 8);
  expect((await statusOf(job)).failed).toBeUndefined();
});
