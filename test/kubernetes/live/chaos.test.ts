import { setTimeout as sleep } from "node:timers/promises";
import { expect, test } from "vitest";
import type { Json } from "../bed/api.js";
import { admissionPolicy, create, endPod, remove } from "../bed/apply.js";
import { until } from "../bed/until.js";
import { InstalledCluster, podsPath } from "../support/installed-cluster.js";
import {
  annotated,
  container,
  gpu,
  inQueue,
  inTaskGroups,
  merge,
  node,
  object,
  pods,
  queueFile,
} from "../support/objects.js";
import { picker } from "../support/random.js";

const cluster = new InstalledCluster({ hasControllers: true });
const pick = picker(process.env["SEED"] ?? "1");
const names = ["a1", "a2", "a3", "a4", "a5", "a6"];
/** In pods, each of which needs a node. */
const quota = 5;
const graceSeconds = 3;
/** The Job controller delays a replacement by 10 s, doubled for each further failure. */
const replacementMs = 45_000;

/** A Job that runs until it is deleted, as a native gang or with YuniKorn's annotations. */
function job(name: string, size: number): Json {
  const stage = "pod-complete.stage.kwok.x-k8s.io";
  const template = merge(
    container(8),
    inQueue("small"),
    { spec: { schedulerName: "ganger", restartPolicy: "Never" } },
    annotated({
      size: `${size}`,
      "ganger/disruption": "gang",
      "ganger/grace-period-seconds": `${graceSeconds}`,
      [`${stage}/delay`]: "1h",
      [`${stage}/jitter-delay`]: "1h",
    }),
    pick({}, inTaskGroups(name, [{ name: "workers", minMember: size }])),
  );
  return object("batch/v1", "Job", name, {
    spec: {
      parallelism: size,
      completions: size,
      completionMode: "Indexed",
      scheduling: { schedulingPolicy: { gang: {} } },
      backoffLimitPerIndex: 100,
      template,
    },
  });
}

const holdsNode = ({ spec, status }: Json) =>
  spec.nodeName && !["Failed", "Succeeded"].includes(status.phase);
const jobOf = ({ metadata }: Json): string | undefined => metadata.labels["job-name"];

/** Follows every version of every pod. */
class Observer {
  readonly all = new Map<string, Json>();
  readonly violations = new Set<string>();
  readonly started = new Set<string>();
  /** Since when each gang has had both running and pending members. */
  readonly partialSince = new Map<string, number>();

  onEvent(type: string, changed: Json): void {
    if (type === "DELETED") this.all.delete(changed.metadata.uid);
    else this.all.set(changed.metadata.uid, changed);
    const holders = [...this.all.values()].filter(holdsNode);
    if (holders.filter(jobOf).length > quota) this.violations.add("the quota was exceeded");
    if (new Set(holders.map(({ spec }) => spec.nodeName)).size < holders.length)
      this.violations.add("a node was overcommitted");
    const name = jobOf(changed);
    if (name === undefined) return;
    const running = this.running(name).length;
    const isWhole = running === Number(changed.metadata.annotations.size);
    const hasPending = [...this.all.values()].some(
      (each) => jobOf(each) === name && !each.spec.nodeName && !each.metadata.deletionTimestamp,
    );
    if (isWhole) this.started.add(name);
    const since = this.partialSince.get(name) ?? Date.now();
    // The margin covers a restart of the scheduler and a busy machine.
    if (Date.now() - since > graceSeconds * 1000 + 20_000)
      this.violations.add(`${name} stayed partly started`);
    if (running > 0 && !isWhole && hasPending) this.partialSince.set(name, since);
    else this.partialSince.delete(name);
  }

  running(name?: string): Json[] {
    return [...this.all.values()].filter(
      (each) =>
        holdsNode(each) &&
        !each.metadata.deletionTimestamp &&
        jobOf(each) === (name ?? jobOf(each) ?? ""),
    );
  }

  async untilWholeOrStopped(): Promise<void> {
    await until(async () => {
      const partial = this.running().filter(
        (each) => this.running(jobOf(each)).length < Number(each.metadata.annotations.size),
      );
      expect(partial.map(({ metadata }) => metadata.name)).toEqual([]);
    }, replacementMs * 2);
  }
}

test(
  "under failures, Job gangs never stay partly started and the quota holds",
  { tags: ["native"] },
  async ({ onTestFinished }) => {
    const { bed } = cluster;
    const observer = new Observer();
    onTestFinished(
      await bed.api.watch(`${podsPath}?watch=true`, (type, each) => observer.onEvent(type, each)),
    );
    await cluster.setQueues({
      data: { "queues.yaml": queueFile.replace(`${gpu}: 8`, `${gpu}: ${quota * 8}`) },
    });
    await cluster.add(...names.map((name) => node(name)));
    await cluster.start();
    /** Each takes a running member, and returns the objects to delete after the round. */
    const faults: readonly ((victim: Json) => Promise<readonly Json[]>)[] = [
      async ({ metadata }) => {
        await endPod(bed, metadata.name);
        return [];
      },
      async (victim) => remove(bed, victim).then(() => []),
      async (victim) => {
        // The idle nodes are lost too, so the member cannot be replaced.
        const free = names.filter(
          (name) => !observer.running().some(({ spec }) => spec.nodeName === name),
        );
        await endPod(bed, victim.metadata.name);
        await remove(bed, ...[victim.spec.nodeName, ...free].map((name) => node(name)));
        return [];
      },
      async (victim) => {
        const policy = admissionPolicy(
          "deny",
          "pods/binding",
          `object.target.name == '${pick(...names)}'`,
        );
        await create(bed, ...policy);
        await remove(bed, victim);
        return policy;
      },
      async () => {
        const urgent = pods(
          "urgent",
          2,
          inTaskGroups("urgent", [{ name: "w", minMember: 2 }]),
          inQueue("org.prod"),
        );
        await create(bed, ...urgent);
        await cluster.untilBound("urgent", 2);
        return urgent;
      },
    ];
    for (const [round, fault] of [...faults, ...faults].entries()) {
      const jobs = [2, 3, 3].map((size, i) => job(`job-${round}-${i}`, size));
      await create(bed, ...jobs);
      await sleep(pick(0, 50, 100, 200));
      if (pick(true, false)) await cluster.start();
      await until(async () => expect(observer.running()).toHaveLength(quota), 120_000);
      const leftovers = await fault(pick(...observer.running()));
      await sleep(1000);
      if (pick(true, false)) await cluster.start();
      await observer.untilWholeOrStopped();
      await remove(bed, ...leftovers, ...jobs);
      await until(async () => {
        // No kubelet finishes the deletion of a pod on a lost node.
        await bed.api.delete(`${podsPath}?gracePeriodSeconds=0`);
        expect([...observer.all.values()].filter(holdsNode)).toEqual([]);
      }, 120_000);
      const { items } = await bed.api.get("/api/v1/nodes");
      await create(
        bed,
        ...names
          .filter((name) => !items.some(({ metadata }: Json) => metadata.name === name))
          .map((name) => node(name)),
      );
    }
    expect([...observer.violations]).toEqual([]);
    expect(observer.started.size).toBeGreaterThanOrEqual(20);
  },
  900_000,
);
