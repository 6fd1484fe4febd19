import { describe, expect, test } from "vitest";
import { exits } from "../support/kubelet-statuses.js";
import { hour, minute, SimulatedCluster } from "../support/simulated-cluster.js";

/**
 * The gang "long" has a deadline of two hours on its pods, and "wide" waits for all three nodes.
 * Every second pod takes `lagMs` to stop.
 */
async function besideDeadline(cluster, options, lagMs = 0) {
  const bound = new Set();
  cluster.onChange = (pod) => {
    if (pod.kind !== "Pod" || pod.metadata.namespace !== "a") return;
    if (!pod.spec.activeDeadlineSeconds) {
      pod.spec.activeDeadlineSeconds = 7200;
      return cluster.put(pod);
    }
    if (!pod.spec.nodeName || bound.has(pod)) return;
    const status = { ...exits(143, "Error"), reason: "DeadlineExceeded" };
    const end = () => pod.status.phase === "Running" && cluster.report(pod, status);
    setTimeout(end, 2 * hour + (bound.add(pod).size % 2) * lagMs);
  };
  const long = cluster.submit("a", "long", { members: 2, runMs: 3 * hour, ...options });
  await cluster.wait(10 * minute);
  return { long, wide: cluster.submit("b", "wide", { members: 3, runMs: hour }) };
}

function giveDeadlines(cluster, seconds) {
  cluster.onChange = (pod) => {
    if (pod.kind !== "Pod" || pod.spec.activeDeadlineSeconds) return;
    pod.spec.activeDeadlineSeconds = seconds;
    cluster.put(pod);
  };
}

describe.each([
  ["a Job", {}],
  [
    "a Job with coupled members",
    { peerTimeoutMs: 10 * minute, annotations: { "ganger/disruption": "gang" } },
  ],
  ["an operator that replaces pods at once", { retries: Infinity }],
])("the gang of %s", (_, options) => {
  test.each([
    [0, false],
    [25_000, false],
    [25_000, true],
  ])("gives way at its pods' deadline (lag: %i ms, new leader: %s)", (lagMs, changesLeader) =>
    SimulatedCluster.run(3, async (cluster) => {
      const { long, wide } = await besideDeadline(cluster, options, lagMs);
      await cluster.wait(110 * minute + 5000);
      if (changesLeader) cluster.changeLeader();
      await cluster.wait(2 * minute);
      expect(cluster.running(wide)).toBe(3);
      await cluster.wait(3 * hour);
      expect([long.outcome, wide.outcome]).toEqual(["succeeded", "succeeded"]);
    }),
  );

  test("is repaired after a crash in its next attempt", () =>
    SimulatedCluster.run(3, async (cluster) => {
      const { long } = await besideDeadline(cluster, options);
      await cluster.wait(3 * hour + 10 * minute);
      for (const name of ["x", "y", "z"]) cluster.submit("c", name);
      await cluster.wait(minute);
      cluster.report([...long.pods][0], exits(1, "Error"));
      await cluster.wait(4 * minute);
      expect(cluster.running(long)).toBe(2);
    }));
});

test("a raised deadline of a bound Job lets other work backfill", () =>
  SimulatedCluster.run(3, async (cluster) => {
    const { uid } = cluster.submit("a", "long", { runMs: 11 * hour });
    const setDeadline = (hours) =>
      cluster.put({
        apiVersion: "batch/v1",
        kind: "Job",
        metadata: { namespace: "a", name: "long", uid },
        spec: { activeDeadlineSeconds: 3600 * hours },
      });
    setDeadline(2);
    await cluster.wait(minute);
    const wide = cluster.submit("b", "wide", { members: 3 });
    await cluster.wait(minute);
    const annotations = { "ganger/run-time-limit-seconds": `${8 * 3600}` };
    const filler = cluster.submit("c", "filler", { runMs: hour, annotations });
    await cluster.wait(minute);
    expect(cluster.running(filler)).toBe(0);
    setDeadline(12);
    await cluster.wait(minute);
    expect(cluster.running(filler)).toBe(1);
    await cluster.wait(11 * hour);
    expect(cluster.running(wide)).toBe(3);
  }));

test.each([
  ["unknown", "succeeded"],
  ["72h", undefined],
])("with one deadline for all pods and the estimate %s, a brief job has %s", (estimate, outcome) =>
  SimulatedCluster.run(3, async (cluster) => {
    giveDeadlines(cluster, 72 * 3600);
    const annotations = { "ganger/run-time-limit-seconds": estimate };
    const submit = (team, name, runMs, members = 1) =>
      cluster.submit(team, name, { runMs, members, annotations });
    for (const name of ["earlier0", "earlier1"]) submit("c", name, 5 * minute);
    submit("a", "long", 10 * hour);
    await cluster.wait(10 * minute);
    const wide = submit("b", "wide", hour, 3);
    await cluster.wait(20 * minute);
    const brief = submit("c", "brief", 5 * minute);
    await cluster.wait(10 * minute);
    expect(brief.outcome).toBe(outcome);
    await cluster.wait(11 * hour);
    expect([
      wide.outcome,
      cluster.messages.filter((text) => text.includes("run-time-limit")),
    ]).toEqual(["succeeded", []]);
  }),
);

test("a driver gets its executors in the minute before its deadline", () =>
  SimulatedCluster.run(3, async (cluster) => {
    giveDeadlines(cluster, 45);
    const job = cluster.submit("a", "spark", { members: 3, hasDriver: true, runMs: 5000 });
    await cluster.wait(40_000);
    expect(job.outcome).toBe("succeeded");
  }));
