// Gangs whose members need each other: they exit when a peer is lost, or has not joined in ten minutes.

import { readFileSync } from "node:fs";
import { load } from "js-yaml";
import { describe, expect, test } from "vitest";
import { slow } from "../../support/tiers.js";
import type { Json } from "../bed/api.js";
import { cannotMount, registryDown, runs } from "../support/kubelet-statuses.js";
import { namespaceWith } from "../support/objects.js";
import { hour, type Job, minute, SimulatedCluster } from "../support/simulated-cluster.js";

const { run } = SimulatedCluster;
const coupled = { peerTimeoutMs: 10 * minute, runMs: hour };
const pair = { ...coupled, members: 2, retries: 0 };

function breakNode(cluster: SimulatedCluster, status = registryDown): void {
  cluster.kubelet = ({ spec }) => (spec.nodeName === "n0" ? status : runs);
}

const warningsOf = ({ messages }: SimulatedCluster) =>
  messages.filter((text) => text.startsWith("FailedStart n0"));
const countBound = ({ pods }: Job) => [...pods].filter(({ spec }) => spec.nodeName).length;

describe("a node that cannot pull", () => {
  test.for([
    [20, { ...coupled, members: 8 }, 9],
    [40, pair, 5],
    [30, { ...pair, members: 4, gpus: 4 }, 5],
  ] as const)("fails at most four of %i gangs like %j", slow, ([count, job, nodes]) =>
    run(nodes, async (cluster) => {
      breakNode(cluster);
      for (let i = 0; i < count; i++) cluster.submit("lab", `train${i}`, job);
      await cluster.wait(24 * hour);
      const succeeded = cluster.jobs.filter(({ outcome }) => outcome === "succeeded");
      expect(succeeded.length).toBeGreaterThanOrEqual(count - 4);
    }),
  );

  test("is reported when a peer gives up, and used again after 15 minutes", () =>
    run(2, async (cluster) => {
      cluster.submit("lab", "first", pair);
      await cluster.outage(11 * minute, registryDown, ["n0"]);
      expect(warningsOf(cluster)).toEqual([expect.stringContaining("ImagePullBackOff")]);
      const next = cluster.submit("lab", "next", pair);
      await cluster.wait(13 * minute);
      expect(countBound(next)).toBe(0);
      await cluster.wait(2 * minute);
      expect(cluster.running(next)).toBe(2);
    }));

  test.each([
    ["lab", "other"],
    ["other", "train"],
  ])("stays open to namespace %s with image %s, without a trial pod", (namespace, image) =>
    run(2, async (cluster) => {
      breakNode(cluster);
      cluster.submit("lab", "first", pair);
      await cluster.wait(11 * minute);
      const next = cluster.submit(namespace, "next", { ...pair, members: 4, gpus: 4, image });
      await cluster.wait(minute);
      expect(countBound(next)).toBe(4);
    }),
  );

  test("counts a stuck pod once, however often its peer is replaced, and does not evict it", () =>
    run(2, async (cluster) => {
      breakNode(cluster);
      const job = cluster.submit("lab", "train", { members: 2, peerTimeoutMs: 4 * minute });
      await cluster.wait(minute);
      const stuck = cluster.pods.find(({ spec }) => spec.nodeName === "n0");
      await cluster.wait(27 * minute);
      expect(job.losses).toBe(5);
      expect(warningsOf(cluster)).toHaveLength(1);
      expect(job.pods).toContain(stuck);
    }));

  test("is refused to the program for hours if the stuck pod then times out", () =>
    run(3, async (cluster) => {
      breakNode(cluster);
      const job = cluster.submit("lab", "first", { ...pair, retries: 6, runMs: 9 * hour });
      await cluster.wait(hour);
      expect(cluster.running(job)).toBe(2);
      const next = cluster.submit("lab", "next");
      await cluster.wait(3 * hour);
      expect(countBound(next)).toBe(0);
    }));
});

test.each([
  ["node refusals are off", registryDown, pair, { nodeRefusals: false }],
  ["the start timeout is off", registryDown, pair, { podStartTimeoutMs: 0 }],
  ["its peer only lacks a sandbox", cannotMount, pair, {}],
  ["its peer has just been bound", registryDown, { ...pair, peerTimeoutMs: minute }, {}],
])("a member that fails closes no node if %s", (_, status, job, settings) => {
  const scenario = async (cluster: SimulatedCluster) => {
    const first = cluster.submit("lab", "first", job);
    await cluster.outage(11 * minute, status, ["n0"]);
    const next = cluster.submit("lab", "next", job);
    await cluster.wait(minute);
    expect([first.outcome, cluster.running(next), warningsOf(cluster)]).toEqual(["failed", 2, []]);
  };
  return run(2, scenario, settings);
});

describe("when an owner reclaims one GPU from a Job of eight", () => {
  const preempt = (annotations: Job["annotations"]) =>
    run(1, async (cluster) => {
      cluster.put(namespaceWith("owner", { guaranteed: 8 }));
      const job = cluster.submit("lab", "train", { ...coupled, members: 8, gpus: 1, annotations });
      await cluster.wait(15 * minute);
      cluster.submit("owner", "urgent", { gpus: 1, runMs: 20 * minute });
      await cluster.wait(2 * hour);
      const event = cluster.messages.find((text) => text.startsWith("Preempted"));
      return { ...job, hasAdvice: event.includes("ganger/disruption: gang") };
    });

  test("it loses no retry with the disruption mode of the manual's example", async () => {
    const example: Json = load(readFileSync("docs/kubernetes/gang-job.yaml", "utf8"));
    const mode = example.spec.template.metadata.annotations["ganger/disruption"];
    const result = await preempt({ "ganger/disruption": mode });
    expect(result).toMatchObject({ outcome: "succeeded", losses: 0, hasAdvice: false });
  });

  test.each([
    [{}, true],
    [{ "ganger/disruption": "member" }, false],
  ])("it fails with %j, and the event names the remedy: %s", async (annotations, hasAdvice) => {
    expect(await preempt(annotations)).toMatchObject({ outcome: "failed", hasAdvice });
  });
});

test("one role's wrong image gets no node blamed when its peer gives up", () =>
  run(2, async (cluster) => {
    cluster.kubelet = ({ spec }) => (spec.containers[0].image === "typo" ? registryDown : runs);
    const job = cluster.submit("lab", "train", pair);
    const [worker] = job.pods;
    worker.spec.containers[0].image = "typo";
    cluster.put(worker);
    await cluster.wait(12 * minute);
    expect(job.outcome).toBe("failed");
    expect(cluster.messages.filter((text) => text.startsWith("FailedStart n"))).toEqual([]);
  }));
