import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { readHistory } from "../../../src/kubernetes/objects/read-history.js";
import { historyOf } from "../../../src/kubernetes/reconcile/history.js";
import { fewerInCI, slow, testMany } from "../../support/tiers.js";
import type { Json } from "../bed/api.js";
import { ObjectCluster } from "../support/object-cluster.js";
import {
  annotated,
  container,
  driver,
  inNamespace,
  inPodGroup,
  merge,
  namespaceWith,
  nodes,
  pod,
  podGroup,
  pods,
} from "../support/objects.js";
import { picker } from "../support/random.js";

const [minute, hour] = [60_000, 3_600_000];
const defaults = new URL(
  "../../../docs/kubernetes/chart/files/default-queues.yaml",
  import.meta.url,
);
const limited = (ms: number) => ({ spec: { activeDeadlineSeconds: ms / 1000 } });
const gang = (name: string, size: number, namespace: string, ...more: Json[]) =>
  [
    merge(podGroup(name, size), annotated({ "ganger/disruption": "gang" })),
    ...pods(name, size, inPodGroup(name), ...more),
  ].map((each) => merge(each, inNamespace(namespace)));

/** A pod runs until its deadline, and a victim goes at once. */
class TimedCluster extends ObjectCluster {
  readonly log: string[] = [];
  private readonly ends = new Map<string, number>();

  constructor(names: string, guaranteed: number) {
    super(
      [...nodes(names), namespaceWith("owner", { guaranteed })],
      {},
      readFileSync(defaults, "utf8"),
    );
  }

  protected override execute(action): void {
    super.execute(action);
    const { kind, pod } = action;
    if (kind !== "bind" && kind !== "evict") return;
    this.log.push(`${kind} ${pod.name} at ${this.now / minute}`);
    this.ends.set(
      pod.name,
      kind === "bind" ? this.now + (pod.runTimeLimitMs ?? Infinity) : Infinity,
    );
    if (kind === "evict") this.drop(`Pod/${pod.name}`);
  }

  run(ms: number): this {
    for (const end = this.now + ms; this.now < end;) {
      this.wait(Math.min(end, this.shim.wakeAt ?? end, ...this.ends.values()) - this.now);
      const ended = [...this.ends].filter(([, at]) => at <= this.now).map(([name]) => name);
      for (const name of ended) this.ends.delete(name);
      const succeeded = { status: { phase: "Succeeded" } };
      this.add(...ended.map((name) => merge(this.objects.get(`Pod/${name}`), succeeded)));
    }
    return this;
  }

  /** An API server lists by name, not by age. */
  changeLeader(): this {
    const sorted = [...this.objects].sort(([a], [b]) => (a < b ? -1 : 1));
    this.objects.clear();
    for (const [key, each] of sorted) this.objects.set(key, each);
    return this.restart(readHistory({ format: 1, ...historyOf(this.shim.state) }));
  }
}

test("a reservation keeps its time under a new leader", () => {
  const cluster = new TimedCluster("a1 a2", 0).add(pod("long", limited(24 * hour))).run(22 * hour);
  cluster
    .add(...gang("wide", 2, "b", limited(4 * hour)))
    .run(hour)
    .changeLeader()
    .run(minute);
  cluster.add(pod("later", inNamespace("b"), limited(20 * hour))).run(2 * hour);
  expect(cluster.log).toContain(`bind wide-0 at ${24 * 60}`);
});

test.each([
  ["loses least", 4, 72 * hour],
  ["started last, among equally cheap ones", 8, minute],
])("a new leader evicts the job that %s", (_, gpus, age) => {
  const cluster = new TimedCluster("a1 a2", 4)
    .add(...pods("old", 8 / gpus, container(gpus)))
    .run(age);
  cluster.add(pod("new")).run(minute).changeLeader().run(minute);
  expect(cluster.add(pod("p", container(4), inNamespace("owner"))).run(minute).evicted).toEqual([
    "new",
  ]);
});

test.each([
  ["a gang", gang("wide", 2, "default")],
  ["a driver", [driver("wide", 2)]],
])("%s that waits for work without a limit keeps its reservation", (_, objects) => {
  const cluster = new TimedCluster("a1 a2", 0)
    .add(pod("long"))
    .add(...objects)
    .run(hour);
  // Its queue uses less, and so is ahead.
  cluster.add(pod("later", inNamespace("b"))).run(hour);
  expect(cluster.changeLeader().run(hour).nodesOf("later")).toBe("");
});

/** The starts and evictions of random jobs, with a change of leader before one of them. */
function play(seed: number, changesLeader: boolean): string[] {
  const pick = picker(`leader ${seed}`);
  const cluster = new TimedCluster("a1 a2 a3 a4", 16);
  const changeAt = pick(4, 6, 8, 10);
  for (let i = 0; i < 16; i++) {
    if (changesLeader && i === changeAt) cluster.changeLeader();
    cluster.run(minute);
    const [name, namespace] = [`${pick(..."abcdef")}${i}`, pick("lab", "lab", "lab", "owner")];
    const limit = limited(pick(1, 2, 4, 9) * hour + i * 7000);
    const single = [pod(name, container(pick(2, 4, 8)), inNamespace(namespace), limit)];
    cluster.add(...pick(single, single, gang(name, pick(2, 3), namespace, limit)));
    cluster.run(pick(13, 41, 97) * minute);
  }
  return cluster.run(100 * hour).log.sort();
}

const seeds = Array.from({ length: Number(process.env.SEEDS ?? 40) }, (_, seed) => seed);

testMany(fewerInCI(seeds))(
  "a change of leader changes no later start or victim: seed %i",
  slow,
  (seed) => {
    const expected = play(seed, false);
    expect(expected.length).toBeGreaterThanOrEqual(16);
    expect(play(seed, true)).toEqual(expected);
  },
);
