// Follows the guides on a cluster that has the chart's queues and already runs jobs.
import { readFileSync } from "node:fs";
import { dump, load } from "js-yaml";
import { expect, test } from "vitest";
import type { Json } from "../kubernetes/bed/api.js";
import { annotated, gpu, merge, object, yunikorn } from "../kubernetes/support/objects.js";
import {
  hour,
  type Job,
  minute,
  SimulatedCluster,
} from "../kubernetes/support/simulated-cluster.js";
import { blockIn, readPage, sectionNamed } from "../support/markdown.js";

const defaults = readFileSync("docs/kubernetes/chart/files/default-queues.yaml", "utf8");
const listing = (queue: string) => `${defaults}        queues: [${queue}]`;
const gang = { members: 8 };

/** Runs a scenario after a gang of `vision` has filled all eight nodes. */
const besideGang = (
  options: Partial<Job>,
  scenario: (cluster: SimulatedCluster, first: Job) => Promise<void>,
) =>
  SimulatedCluster.run(8, async (cluster) => {
    cluster.setQueues(defaults);
    const first = cluster.submit("vision", "first", { ...gang, runMs: hour, ...options });
    await cluster.wait(15 * minute);
    await scenario(cluster, first);
  });

test("the quota annotation pauses the queue of a namespace", () =>
  besideGang({}, async (cluster, first) => {
    const [quota] = /\{"pods.*\}/.exec(readFileSync("docs/guides/operating.md", "utf8"));
    const namespace = object("v1", "Namespace", "vision");
    const next = cluster.submit("vision", "next", gang);
    cluster.put(merge(namespace, annotated({ [`${yunikorn}/namespace.quota`]: quota })));
    await cluster.wait(hour);
    expect([first.outcome, cluster.running(next)]).toEqual(["succeeded", 0]);
    cluster.put(namespace);
    await cluster.wait(minute);
    expect(cluster.running(next)).toBe(8);
  }));

test("a recipe takes pods that name no queue only with the shipped placement rules", () =>
  besideGang({}, async (cluster) => {
    const recipe = blockIn(
      sectionNamed(readPage("guides/queue-recipes.md"), "Tenants that do not trust each other"),
      "yaml",
    );
    cluster.setQueues(recipe);
    await cluster.wait(hour);
    const next = cluster.submit("speech", "next", gang);
    await cluster.wait(minute);
    expect(cluster.running(next)).toBe(0);
    const { data }: Json = load(readFileSync("docs/kubernetes/queues.yaml", "utf8"));
    const [own, shipped]: Json[] = [load(recipe), load(data["queues.yaml"])];
    own.partitions[0].placementrules = shipped.partitions[0].placementrules;
    cluster.setQueues(dump(own));
    await cluster.wait(minute);
    expect(cluster.running(next)).toBe(8);
  }));

test("the file that limits lending takes pods that name their queue", () =>
  besideGang({}, async (cluster) => {
    const section = sectionNamed(
      readPage("guides/from-kueue-or-slurm.md"),
      "Lend only part of a guarantee",
    );
    cluster.setQueues(blockIn(section, "yaml").replaceAll("gpu", gpu));
    await cluster.wait(hour);
    const jobs = [{}, { [`${yunikorn}/queue`]: "root.prod" }].map((annotations, i) =>
      cluster.submit("prod", `job${i}`, { ...gang, gpus: 1, annotations }),
    );
    await cluster.wait(minute);
    expect(jobs.map((job) => cluster.running(job))).toEqual([0, 8]);
  }));

test.each([
  ["a listed queue", 8, listing("{ name: vision, properties: { application.sort.policy: due } }")],
  ["the template", 8, defaults.replace("fence", "fence, application.sort.policy: due")],
])("with the policy due on %s, %i pods of a short job go first", (_, count, queues) =>
  besideGang({}, async (cluster) => {
    cluster.submit("vision", "long", gang);
    await cluster.wait(minute);
    const annotations = { "ganger/run-time-limit-seconds": "30m" };
    const short = cluster.submit("vision", "short", { ...gang, annotations });
    cluster.setQueues(queues);
    await cluster.wait(hour);
    expect(cluster.running(short)).toBe(count);
  }),
);

test.each([
  ["10m", 0],
  ["1h", 7],
])("under a cap of %s, %i members wait half an hour for a lost one", (cap, count) =>
  besideGang(
    { annotations: { "ganger/disruption": "gang", "ganger/grace-period-seconds": "1h" } },
    async (cluster, first) => {
      cluster.submit("speech", "next");
      cluster.setQueues(defaults.replace("10m", cap));
      cluster.removeNode([...first.pods][0].spec.nodeName);
      await cluster.wait(30 * minute);
      expect(cluster.running(first)).toBe(count);
    },
  ),
);

test("a gang evicts a newer job that ran before withinqueue was set", () =>
  besideGang({ members: 1, runMs: 26 * hour }, async (cluster) => {
    const wide = cluster.submit("vision", "wide", gang);
    await cluster.wait(hour);
    const long = cluster.submit("vision", "long");
    await cluster.wait(24 * hour);
    expect(cluster.running(long)).toBe(1);
    const [victim] = long.pods;
    const resources = `resources: { guaranteed: { ${gpu}: 64 } }`;
    cluster.setQueues(
      listing(`{ name: vision, ${resources}, properties: { preemption.withinqueue: newer } }`),
    );
    await cluster.wait(hour);
    expect(cluster.running(wide)).toBe(8);
    expect(JSON.stringify(victim.status)).toContain("it is older, and its queue has");
  }));
