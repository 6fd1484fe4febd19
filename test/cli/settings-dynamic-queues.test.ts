import { describe, expect, test } from "vitest";
import { applySettings } from "../../src/cli/input/apply-settings.js";
import type { RunSettings } from "../../src/cli/input/run-settings.js";
import { decodeConfig } from "../../src/protocol/config/index.js";
import { queueBounds } from "../../src/report/page/queue-bounds.js";
import { simulate } from "../../src/sim/run/simulate.js";
import type { Job, Workload } from "../../src/sim/workload.js";
import { aJob, aWorkload, minutes, promptly } from "../sim/run/a-workload.js";

/** Jobs on one node with two GPUs, in queues that are created on demand. */
function workloadOf(jobs: readonly Job[], root: object = {}): Workload {
  const placementrules = [{ name: "provided", create: true }];
  const queues = [{ name: "root", submitacl: "*", ...root }];
  const decoded = decodeConfig({ partitions: [{ name: "default", placementrules, queues }] });
  if (!decoded.ok) throw new Error(JSON.stringify(decoded.issues));
  const nodes = [{ id: "n", capacity: { gpu: 2, vcore: 8000 } }];
  return aWorkload(jobs, { config: decoded.config, nodes });
}

function apply(workload: Workload, settings: Partial<RunSettings>): Workload {
  const spec = { workload: { file: "" }, settings: { text: "", ...settings }, seed: 1 };
  const applied = applySettings(workload, spec, undefined);
  if (!applied.ok) throw new Error(applied.message);
  return applied.workload;
}

function run(workload: Workload, settings: Partial<RunSettings>) {
  return simulate(apply(workload, settings), { ...promptly, profile: "batch" }).jobs;
}

/** When each job started, in whole minutes; null: never. */
function starts(workload: Workload, settings: Partial<RunSettings>): (number | null)[] {
  return run(workload, settings).map(({ startedAt }) =>
    startedAt == null ? null : Math.floor(startedAt / minutes(1)),
  );
}

describe("sort", () => {
  const parent = (more: object) => ({ queues: [{ name: "p", parent: true, ...more }] });
  const sorted = (policy: string) => ({
    childtemplate: { properties: { "application.sort.policy": policy } },
  });

  test.each<[string, object]>([
    ["without a template", {}],
    ["below a parent without a template", parent({})],
    ["with the root's template", sorted("fair")],
    ["with its parent's template", parent(sorted("fifo"))],
    ["with the nearer of two templates", { ...sorted("fifo"), ...parent(sorted("fair")) }],
  ])("reaches a dynamic queue %s", (_, root) => {
    const workload = workloadOf([aJob("gang", { members: 2, queue: "root.p.a" })], root);
    expect(run(workload, { sort: "fair" })[0]?.outcome).toBe("rejected");
    expect(run(workload, { sort: "fifo" })[0]?.outcome).toBe("done");
  });

  test("small-first overrides a template that ignores priorities", () => {
    const jobs = [
      aJob("first", { size: { gpu: 2 } }),
      aJob("large", { size: { gpu: 2 }, submitAt: 1000 }),
      aJob("small", { submitAt: 2000 }),
    ];
    const childtemplate = { properties: { "application.sort.priority": "disabled" } };
    const workload = workloadOf(jobs, { childtemplate });
    expect(starts(workload, {})).toEqual([0, 10, 20]);
    expect(starts(workload, { sort: "small-first" })).toEqual([0, 20, 10]);
  });

  test("keeps the quota of an inherited template", () => {
    const jobs = ["x", "y"].map((id) => aJob(id, { queue: "root.p.a" }));
    const root = { childtemplate: { resources: { max: { gpu: 1 } } }, ...parent({}) };
    expect(starts(workloadOf(jobs, root), { sort: "due" })).toEqual([0, 10]);
  });
});

describe("quotas=shared", () => {
  const shared = { quotas: "shared" } as const;
  const oneGpu = '{"resources":{"gpu":{"value":1}}}';
  const tags = { "namespace.resourcequota": oneGpu };

  test.each<[string, Record<string, string>, object]>([
    ["a template", {}, { childtemplate: { resources: { max: { gpu: 1 } } } }],
    ["a tag", tags, {}],
    ["a tag in another spelling", { "Namespace.ResourceQuota": oneGpu }, {}],
    [
      "a tag that overrides a template",
      tags,
      { childtemplate: { resources: { max: { gpu: 2 } } } },
    ],
  ])("lets a dynamic queue borrow beyond the maximum of %s", (_, tags, root) => {
    const workload = workloadOf([aJob("x", { tags }), aJob("y", { tags })], root);
    expect(starts(workload, {})).toEqual([0, 10]);
    expect(starts(workload, shared)).toEqual([0, 0]);
  });

  test("a queue reclaims the quota of its tag from a borrower with a higher priority", () => {
    const busy = { tags, priority: 100, runsForMs: minutes(600) };
    const owner = aJob("owner", { tags, queue: "root.b", submitAt: minutes(60) });
    const workload = workloadOf([aJob("x", busy), aJob("y", busy), owner]);
    expect(starts(workload, shared)[2]).toBe(60);
  });

  const resources = { max: { gpu: 0, vcore: 1 } };
  const noGpu = '{"resources":{"gpu":{"value":0},"vcore":{"value":1000}}}';

  test.each<[string, Record<string, string>, object]>([
    ["a configured queue", {}, { queues: [{ name: "a", resources }] }],
    ["a template", {}, { childtemplate: { resources } }],
    ["a tag", { "namespace.resourcequota": noGpu }, {}],
  ])("a maximum of 0 in %s still forbids its resource", (_, tags, root) => {
    const jobs = [aJob("cores", { tags, size: { vcore: 4000 } }), aJob("gpu", { tags })];
    expect(starts(workloadOf(jobs, root), shared)).toEqual([0, null]);
  });

  test("a report shows no maximum for the resources beside a forbidden one", () => {
    const { config } = apply(workloadOf([], { queues: [{ name: "a", resources }] }), shared);
    expect(queueBounds(config, "vcore").get("root.a")).toMatchObject({ max: null });
    expect(queueBounds(config, "gpu").get("root.a")).toMatchObject({ max: 0 });
  });

  test("a tag is no quota where no queue is dynamic", () => {
    expect(() => apply(aWorkload([aJob("x", { tags })]), shared)).toThrow("no queue has a maximum");
  });
});
