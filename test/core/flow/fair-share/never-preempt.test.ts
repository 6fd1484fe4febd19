import { describe, expect, test } from "vitest";
import { explain, outstanding } from "../../../../src/index.js";
import { aConfig } from "../../../../src/testing/a-config.js";
import { aGang, anApplication, anAsk, aPlaceholder } from "../../../../src/testing/builders.js";
import { hour, minute, SharedCluster } from "./shared-cluster.js";

const confined = "preemption.neverpreempt=guaranteed";
const pinned = { queue: "a", neverPreempt: true };
const marked = {
  taskGroupName: "w",
  preemptionPolicy: { allowPreemptSelf: true, allowPreemptOther: true, neverPreempt: true },
};

function clusterOf(settings = `guaranteed gpu=4 ${confined}`): SharedCluster {
  return new SharedCluster(
    aConfig("root fairshare.reclaim=enabled", `root.a ${settings}`, "root.b guaranteed gpu=4"),
    2,
    "gpu=8 vcore=8",
  );
}

function reasonOf({ state }: SharedCluster, applicationID: string): unknown {
  return explain(state, { applicationID, allocationKey: `${applicationID}-0` })?.obstacle;
}

describe.each([1, 2])("B-16 never-preemptible jobs of %i members", (members) => {
  const job = { ...pinned, members, size: `gpu=${2 / members} vcore=1` };

  test("may borrow by default, and are never victims", () => {
    const cluster = clusterOf("guaranteed gpu=4").submit(8, job).submit(4, { queue: "b" });
    expect(cluster.run(hour).held("a b")).toEqual([16, 0]);
  });

  test("wait at the guarantee, ask for no nodes, and block nothing", () => {
    const cluster = clusterOf().submit(3, job).run(hour);
    expect(reasonOf(cluster, "j3")).toMatchObject({
      kind: "never-preempt-limit",
      resource: "gpu",
      used: 4,
      max: 4,
      wanted: 2,
    });
    expect(cluster.submit(6, { ...job, neverPreempt: false }).held("a")).toEqual([16]);
    expect(JSON.stringify(outstanding(cluster.state))).toContain('"held"');
  });

  test("start when another one ends", () => {
    const cluster = clusterOf().submit(5, { ...job, runMs: hour, hasLimit: true });
    expect([0, hour, hour].map((ms) => cluster.run(ms).starts.length)).toEqual([2, 4, 5]);
  });

  test("preempt only up to the guarantee", () => {
    const cluster = clusterOf().submit(16, { queue: "b" }).submit(4, job).run(hour);
    expect([...cluster.held("a b"), cluster.evictions.length]).toEqual([4, 12, 4]);
  });

  test("wait without a guarantee, until a reload gives one", () => {
    const cluster = clusterOf(confined).submit(1, job).run(minute);
    expect(reasonOf(cluster, "j1")).toMatchObject({ kind: "never-preempt-limit", max: 0 });
    cluster.send([{ kind: "configure", config: aConfig(`root.a guaranteed gpu=2 ${confined}`) }]);
    expect(cluster.held("a")).toEqual([2]);
  });

  test("share the guarantee of their parent queue", () => {
    const config = aConfig(
      "root.p guaranteed gpu=4",
      `root.p.a ${confined}`,
      `root.p.b ${confined}`,
    );
    const cluster = new SharedCluster(config, 1, "gpu=8 vcore=8");
    expect(cluster.submit(2, { ...job, queue: "p.a" }, { ...job, queue: "p.b" }).held("p")).toEqual(
      [4],
    );
  });
});

test("B-16 a gang that one member protects counts whole", () => {
  const gang = { taskGroups: [{ name: "w", minMember: 2 }] };
  const cluster = clusterOf().send([
    anApplication("g", { gang }),
    anAsk("g", "g-0", "gpu=3", marked),
    anAsk("g", "g-1", "gpu=3", { taskGroupName: "w" }),
  ]);
  expect(reasonOf(cluster, "g")).toMatchObject({ kind: "never-preempt-limit", wanted: 6 });
});

test.each([
  [2, true],
  [3, false],
])("B-16 members of %i GPUs replace preemptible placeholders: %s", (gpus, replaces) => {
  const size = `gpu=${gpus}`;
  const cluster = clusterOf().send([
    aGang("g", `gpu=${2 * gpus}`, { gangSchedulingStyle: "Hard" }),
    ...["p", "q"].map((key) => aPlaceholder("g", key, size, "w")),
  ]);
  cluster.send(["g-0", "g-1"].map((key) => anAsk("g", key, size, marked)));
  const released = cluster.effects.flatMap((effect) =>
    effect.kind === "releasedAllocations" ? effect.releases : [],
  );
  expect(released).toHaveLength(replaces ? 2 : 0);
  if (!replaces) expect(reasonOf(cluster, "g")).toMatchObject({ kind: "never-preempt-limit" });
});
