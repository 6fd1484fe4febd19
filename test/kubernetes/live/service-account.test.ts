import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, onTestFinished, test } from "vitest";
import type { Json } from "../bed/api.js";
import { pathOf } from "../bed/apply.js";
import { until } from "../bed/until.js";
import { InstalledCluster, podsPath } from "../support/installed-cluster.js";
import {
  attachLimit,
  boundClaim,
  boundTo,
  claim,
  container,
  foreign,
  inQueue,
  mounting,
  node,
  nodes,
  pod,
  pods,
  runningOn,
  storageClass,
  volume,
} from "../support/objects.js";

const cluster = new InstalledCluster();
const program = join(import.meta.dirname, "../../../dist/cli/main.js");

test("ganger explain works with the scheduler's rights", async () => {
  await cluster.add(...nodes("a1 b1"), ...pods("x", 2, inQueue("small")));
  await cluster.add(attachLimit("a1", 0), attachLimit("b1", 0), ...boundClaim("data"));
  await cluster.add(pod("disk", container(0), mounting("data")));
  const kubeconfig = await cluster.bed.kubeconfigOf("ganger", "ganger");
  const args = [program, "explain", "--kubeconfig", kubeconfig, "--namespace", "ganger"];
  const { stdout } = await promisify(execFile)(process.execPath, args);
  expect(stdout).toContain('x-1" waits in queue root.small');
  expect(stdout).toContain("cannot attach more volumes");
});

test("the Lease is renewed in the priority level leader-election", async () => {
  await cluster.start();
  const dispatched = /^apiserver_flowcontrol_dispatched_requests_total.*ganger-leader.*/gm;
  await until(async () => {
    expect((await cluster.bed.api.get("/metrics")).match(dispatched)).toEqual([
      expect.stringMatching(/priority_level="leader-election"} [1-9]/),
    ]);
  });
});

test("kubectl shows that a pod was scheduled, and that its node is overcommitted", async () => {
  await cluster.add(node("a1"), pod("p"));
  await cluster.start();
  const describe = (kind: string, name: string) => cluster.bed.kubectl("describe", kind, name);
  await until(async () =>
    expect(await describe("pod", "p")).toMatch(/Normal +Scheduled .* Assigned default\/p to a1/),
  );
  await cluster.add(pod("intruder", foreign, runningOn("a1")));
  await until(async () =>
    expect(await describe("node", "a1")).toMatch(/Warning +Overcommitted .* 16 of 8 nvidia/),
  );
  expect(cluster.log()).toContain('node "a1" is overcommitted');
});

test("a pod is nominated while it waits for its volume, and not bound to a full node", async () => {
  const data = claim("slow", "disk");
  await cluster.add(node("a1"), storageClass("disk"), data, pod("p", mounting("slow")));
  await cluster.start();
  const read = (): Promise<Json> => cluster.bed.api.get(`${podsPath}/p`);
  await until(async () => expect((await read()).status.nominatedNodeName).toBe("a1"));
  await cluster.add(pod("intruder", foreign, runningOn("a1")));
  // Only the events of one watch are ordered, so a later pod shows that ganger knows the intruder.
  await cluster.add(pod("later"));
  await cluster.untilPending("later", /^Unschedulable/);
  await cluster.add(volume("slow", "disk", "a"));
  await cluster.bed.api.patch(pathOf(data), boundTo("slow"));
  await cluster.untilPending("p", /^Unschedulable/);
  const { spec, status } = await read();
  expect([spec.nodeName, status.nominatedNodeName]).toEqual([undefined, undefined]);
});

test("without the right to watch LeaderWorkerSets, ganger says so once and schedules", async () => {
  const path = "/apis/rbac.authorization.k8s.io/v1/clusterroles/ganger";
  const { rules } = await cluster.bed.api.get(path);
  onTestFinished(() => cluster.bed.api.patch(path, { rules }));
  const earlier = rules.filter(({ resources }: Json) => !resources.includes("leaderworkersets"));
  await cluster.bed.api.patch(path, { rules: earlier });
  await cluster.add(node("a1"), pod("p"));
  await cluster.start();
  await cluster.untilBound("p", 1);
  expect(cluster.log().match(/continuing without \w+/g)).toEqual([
    "continuing without leaderworkersets",
  ]);
});
