import { setTimeout as sleep } from "node:timers/promises";
import { expect, test } from "vitest";
import { podGroupVersion } from "../bed/api-server.js";
import { pathOf } from "../bed/apply.js";
import { until } from "../bed/until.js";
import { InstalledCluster, podsPath } from "../support/installed-cluster.js";
import { exits, noSecret } from "../support/kubelet-statuses.js";
import { container, inPodGroup, lastingJob, node, pod, podGroup } from "../support/objects.js";

const cluster = new InstalledCluster({ hasControllers: true });
const version = await podGroupVersion();
const basic = (name: string) => podGroup(name, 0, { schedulingPolicy: { basic: {} } }, version);

test("a plain Job in a basic group survives a Secret that comes after the start timeout", {
  tags: ["native"],
}, async () => {
  const { api } = cluster.bed;
  // From 1.37 on, the Job controller creates the group.
  const needsGroup = version === "v1alpha2";
  if (needsGroup) await cluster.add(basic("plain"));
  const membership = needsGroup ? inPodGroup("plain") : {};
  const job = lastingJob("plain", 8, container(1), membership, {
    spec: { schedulerName: "ganger" },
  });
  await cluster.add(node("a1"), job);
  await cluster.start("--pod-start-timeout=5s");
  await until(async () => expect((await api.get(pathOf(job))).status.ready).toBe(8));
  const pods = await cluster.pods("plain");
  const group = await api.get(pathOf(basic(pods[0].spec.schedulingGroup.podGroupName)));
  expect(group.spec.schedulingPolicy).toEqual({ basic: {} });
  const report = (status: object) =>
    Promise.all(
      pods.map(({ metadata }) => api.patch(`${podsPath}/${metadata.name}/status`, { status })),
    );
  await cluster.add(pod("waiting"));
  await report(noSecret);
  await until(async () => expect(cluster.log().match(/It stays bound\./g)).toHaveLength(8));
  await sleep(2000);
  await report(exits(0, "Completed"));
  await until(async () => {
    const { succeeded, failed = 0 } = (await api.get(pathOf(job))).status;
    expect([succeeded, failed]).toEqual([8, 0]);
  });
});
