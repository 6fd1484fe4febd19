// A gang of eight starts on eight nodes, with a backlog behind it, and some of its bindings fail.
import { describe, expect, test } from "vitest";
import { pendingReasons } from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import type { Json } from "../bed/api.js";
import {
  container,
  driver,
  gpu,
  inNamespace,
  inVolcano,
  node,
  object,
  pod,
  selecting,
  yunikorn,
} from "../support/objects.js";
import {
  ApiError,
  hour,
  type Job,
  minute,
  SimulatedCluster,
} from "../support/simulated-cluster.js";

/** Returns the minutes from the gang's turn to each job's start, and the pods that the gang lost. */
const run = (status: number, fails: (binding: number, ms: number) => boolean, options = {}) =>
  SimulatedCluster.run(8, async (cluster) => {
    cluster.submit("first", "first", { members: 8, runMs: hour });
    const turnAt = Date.now() + hour;
    await cluster.wait(15 * minute);
    let bindings = 0;
    cluster.admit = (write, namespace) => {
      if (write === "binding" && namespace === "vision" && fails(++bindings, Date.now() - turnAt))
        throw new ApiError(status, status === 500 ? "failed calling webhook" : "denied");
    };
    const gang = cluster.submit("vision", "gang", { members: 8, runMs: hour, ...options });
    await cluster.wait(15 * minute);
    const backlog = cluster.submit("speech", "backlog", { runMs: 2 * hour });
    await cluster.wait(6 * hour);
    for (const { name, outcome } of cluster.jobs) expect(outcome, name).toBe("succeeded");
    const startOf = ({ waitedUntil }) => Math.floor((waitedUntil - turnAt) / minute);
    return { gang: startOf(gang), backlog: startOf(backlog), losses: gang.losses };
  });

test.each([
  [500, [5]],
  [403, [1]],
  [403, [5]],
  [403, [8]],
  [403, [2, 3, 7]],
])("a gang keeps its nodes after status %i for the bindings %j", async (status, failed) => {
  const result = await run(status, (binding) => failed.includes(binding));
  expect(result).toEqual({ gang: 0, backlog: 60, losses: 0 });
});

test("a gang with placeholder pods keeps the node of a denied worker", async () => {
  const result = await run(403, (binding) => binding === 5, { hasDriver: true });
  expect(result).toEqual({ gang: 0, backlog: 60, losses: 0 });
});

test("a partly bound gang keeps its nodes while its retries are denied for a minute", async () => {
  const result = await run(403, (binding, ms) => binding > 5 && ms < minute);
  expect(result).toEqual({ gang: 1, backlog: 61, losses: 0 });
});

test.each([0, 5])(
  "a gang that is denied for an hour after %i bindings frees its nodes within the grace period",
  async (bound) => {
    const fails = (binding: number, ms: number) => binding > bound && ms < hour;
    const { backlog, losses } = await run(403, fails, { retries: 20 });
    expect(backlog).toBeLessThanOrEqual(5);
    expect(losses).toBe(0);
  },
);

test.each([
  ["a webhook that is down", 500, {}],
  ["denied surplus members", 403, { minMember: 2, quorum: 2 }],
])("no node stays idle for %s", async (_, status, options) => {
  const fails = (binding: number, ms: number) => binding > 2 && ms < 10 * minute;
  expect((await run(status, fails, options)).backlog).toBe(0);
});

test.each([
  ["once on an idle cluster", 1, 0, [3, 0]],
  ["once beside a backlog", 1, 3, [3, 0]],
  ["twice beside a backlog", 2, 3, [0, 3]],
  ["for good beside a backlog", Infinity, 3, [0, 3]],
])(
  "a first member is denied %s: its gang is not partial, and idles no node",
  (_, times, jobs, outcome) =>
    SimulatedCluster.run(3, async (cluster) => {
      const backlog = [];
      let left = times;
      cluster.admit = (write, namespace) => {
        if (write !== "binding" || namespace !== "a" || left-- <= 0) return;
        while (backlog.length < jobs)
          backlog.push(cluster.submit("b", `small${backlog.length}`, { runMs: 10 * minute }));
        throw new ApiError(403, "denied");
      };
      const gang = cluster.submit("a", "train", { members: 3, hasDriver: true });
      await cluster.wait(2 * minute);
      expect([cluster.running(gang), backlog.filter(({ work }) => work).length]).toEqual(outcome);
      left = 0;
      await cluster.wait(10 * minute);
      expect(cluster.running(gang)).toBe(3);
    }),
);

test("a driver is denied once: the placeholders of another task group do not time out its Hard gang", () =>
  SimulatedCluster.run(3, async (cluster) => {
    let backlog: unknown;
    cluster.admit = (write, namespace) => {
      if (write !== "binding" || namespace !== "a" || backlog) return;
      backlog = cluster.submit("b", "long", { runMs: hour });
      throw new ApiError(403, "denied");
    };
    const groups = [
      { name: "driver", minMember: 1, minResource: { [gpu]: "8" } },
      { name: "executor", minMember: 2, minResource: { [gpu]: "8" } },
    ];
    const annotations = {
      [`${yunikorn}/task-group-name`]: "driver",
      [`${yunikorn}/task-groups`]: JSON.stringify(groups),
      [`${yunikorn}/schedulingPolicyParameters`]: "gangSchedulingStyle=Hard",
    };
    const driver = cluster.submit("a", "train", { annotations, retries: 0, runMs: minute });
    await cluster.wait(2 * hour);
    expect(driver.outcome).toBe("succeeded");
  }));

describe("the driver of a gang that needs all three nodes is denied, as long jobs arrive", () => {
  const policy = (text: string) => ({ [`${yunikorn}/schedulingPolicyParameters`]: text });
  const timeout = (seconds: number) => ({
    annotations: policy(`gangSchedulingStyle=Hard placeholderTimeoutInSeconds=${seconds}`),
  });
  const working = ({ jobs }: SimulatedCluster) =>
    jobs.flatMap(({ namespace, work }) => (work ? namespace : [])).join("");

  function deny(cluster: SimulatedCluster, times: number): void {
    let count = 0;
    cluster.admit = (write, namespace) => {
      if (write !== "binding" || namespace !== "a" || count++ >= times) return;
      if (count === 1) for (const i of [0, 1, 2]) cluster.submit("b", `long${i}`);
      throw new ApiError(403, "denied");
    };
  }
  const submit = (cluster: SimulatedCluster, options: Partial<Job> = {}) =>
    cluster.submit("a", "train", { members: 3, hasDriver: true, ...options });

  const quota = object("v1", "ResourceQuota", "pods", inNamespace("a"), {
    spec: { hard: { pods: "9" } },
  });
  describe.each<[string, Partial<Job>, Json?]>([
    ["a Hard gang", {}],
    ["a Soft gang", { annotations: policy("gangSchedulingStyle=Soft") }],
    ["bare pods", { kind: null }],
    ["a placeholder timeout of a minute", timeout(60)],
    ["placeholders without pods", {}, quota],
  ])("with %s", (_, options, existing) => {
    test.each([
      [1, "a"],
      [Infinity, "bbb"],
    ])("after %d denials, the jobs of '%s' work within a minute", (times, expected) =>
      SimulatedCluster.run(3, async (cluster) => {
        if (existing) cluster.put(existing);
        deny(cluster, times);
        const gang = submit(cluster, options);
        await cluster.wait(minute);
        expect(working(cluster)).toBe(expected);
        await cluster.wait(20 * minute);
        expect([working(cluster), gang.losses]).toEqual([expected, 0]);
      }),
    );
  });

  test.each([1, Infinity])("a driver without GPUs is denied %d times", (times) =>
    SimulatedCluster.run(3, async (cluster) => {
      deny(cluster, times);
      const leader = driver("train", 3, inNamespace("a"), { status: { phase: "Pending" } });
      cluster.put(leader);
      await cluster.wait(minute);
      const bound = cluster.pods.filter(({ spec }) => spec.nodeName);
      expect(bound.map(({ metadata }) => metadata.namespace).join("")).toBe(
        times === 1 ? "aaaa" : "bbb",
      );
    }),
  );

  test.each([
    [1, "a"],
    [Infinity, "b"],
  ])("with minResources on one node, %d denials leave it to '%s'", (times, expected) =>
    SimulatedCluster.run(1, async (cluster) => {
      deny(cluster, times);
      const spec = { minMember: 1, minResources: { cpu: "2", [gpu]: "8" } };
      cluster.put(
        object("scheduling.volcano.sh/v1beta1", "PodGroup", "train", inNamespace("a"), { spec }),
      );
      const member = [inNamespace("a"), inVolcano, { status: { phase: "Pending" } }];
      cluster.put(pod("driver", container(0), ...member));
      await cluster.wait(minute);
      cluster.put(pod("executor", ...member));
      await cluster.wait(minute);
      const holders = cluster.pods.filter(
        ({ metadata, spec }) => spec.nodeName && metadata.name !== "driver",
      );
      expect(holders.map(({ metadata }) => metadata.namespace).join("")).toBe(expected);
    }),
  );

  test("its second attempt takes the only placeholder, and is denied too: no node idles", () =>
    SimulatedCluster.run(2, async (cluster) => {
      deny(cluster, 2);
      submit(cluster, { members: 2 });
      await cluster.wait(10_000);
      expect(working(cluster)).toBe("bb");
    }));

  test("its only node is cordoned before the second attempt: the placeholder pods are deleted", () =>
    SimulatedCluster.run(3, async (cluster) => {
      deny(cluster, 1);
      const pending = { status: { phase: "Pending" } };
      cluster.put(driver("train", 2, inNamespace("a"), container(8), selecting("n0"), pending));
      await cluster.wait(15_000);
      expect(working(cluster)).toBe("");
      cluster.put(node("n0", { spec: { unschedulable: true } }));
      await cluster.wait(minute);
      expect(working(cluster)).toBe("bb");
    }));

  test.each<[string, Partial<Job>]>([
    ["its placeholders would time out first", timeout(30)],
    ["its held place expires first", { annotations: { "ganger/grace-period-seconds": "10" } }],
  ])("it starts anew, and does not fail, if %s", (_, options) =>
    SimulatedCluster.run(3, async (cluster) => {
      deny(cluster, 1);
      const gang = submit(cluster, options);
      await cluster.wait(minute);
      expect(working(cluster)).toBe("bbb");
      await cluster.wait(20 * minute);
      for (const job of cluster.jobs) if (job !== gang) cluster.end(job, "deleted");
      await cluster.wait(minute);
      expect([working(cluster), gang.losses]).toEqual(["a", 0]);
    }),
  );

  test.each<[string, (cluster: SimulatedCluster) => void, string]>([
    ["the leader changes", (cluster) => cluster.changeLeader(), "a"],
    ["the gang is deleted", (cluster) => cluster.end(cluster.jobs[0], "deleted"), "bbb"],
  ])("no node idles if %s before the second attempt", (_, act, expected) =>
    SimulatedCluster.run(3, async (cluster) => {
      deny(cluster, 1);
      submit(cluster);
      await cluster.wait(15_000);
      act(cluster);
      await cluster.wait(15_000);
      expect(working(cluster)).toBe(expected);
    }),
  );
});

test("a gang with a pod that is denied for good is evicted only once, and says why it waits", () =>
  SimulatedCluster.run(2, async (cluster) => {
    const gang = cluster.submit("a", "train", { members: 2 });
    const { name } = [...gang.pods][1].metadata;
    let evictions = 0;
    cluster.admit = (write, _, body) => {
      if (write === "eviction") evictions += 1;
      else if (body.metadata.name === name) throw new ApiError(403, "denied by policy");
    };
    await cluster.wait(2 * hour);
    expect(evictions).toBe(1);
    expect(pendingReasons(cluster.shim, Date.now())[0].sentence).toContain("denied by policy");
    cluster.admit = () => {};
    await cluster.wait(minute);
    expect([cluster.running(gang), gang.losses]).toEqual([2, 0]);
  }));
