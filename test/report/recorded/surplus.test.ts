import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { advance } from "../../../src/core/advance.js";
import { Scheduler } from "../../../src/host/scheduler.js";
import { Follower } from "../../../src/report/recorded/follower.js";
import { sqliteStore } from "../../../src/sqlite/index.js";
import {
  aConfig,
  aNode,
  anApplication,
  anAsk,
  anAskRelease,
  aRelease,
  ManualClock,
} from "../../../src/testing/index.js";
import { ObjectCluster } from "../../kubernetes/support/object-cluster.js";
import {
  annotated,
  container,
  inVolcano,
  nodes,
  pod,
  pods,
  volcanoGroup,
} from "../../kubernetes/support/objects.js";
import { record } from "../../kubernetes/support/recording.js";
import { ganger } from "../../support/cli.js";
import { Folder } from "../../support/folder.js";
import { slow } from "../../support/tiers.js";

const folder = new Folder();
const hour = 3_600_000;
const trainer = { name: "trainer", minMember: 1 };
const flat = { taskGroups: [trainer, { name: "worker", minMember: 0 }] };
const tree = { taskGroups: [trainer, { name: "worker", minMember: 2 }], minGroups: 1 };
const removal = { kind: "removeApplication", applicationID: "job" };
const ask = (key, size, taskGroupName) => anAsk("job", key, size, { taskGroupName });
const workers = (...keys) => keys.map((key) => ask(key, "gpu=2", "worker"));
const success = { ...aRelease("job", "t"), succeeded: true };
const stopped = ["w1", "w2"].map((key) => aRelease("job", key, "PREEMPTED_BY_SCHEDULER"));
const askAgain = [...stopped, ...workers("w3", "w4")];

/** A trainer of 4 GPUs loses its node after an hour, and takes that of its two workers. */
function shed(gang) {
  return [
    [0, aNode("n1", "gpu=4"), anApplication("job", { gang }), ask("lost", "gpu=4", "trainer")],
    [0, aNode("n2", "gpu=4"), ...workers("w1", "w2")],
    [1, aNode("n1", "", { action: "DECOMMISSION" }), ask("t", "gpu=4", "trainer")],
  ];
}

function follow(calls) {
  let { state } = new Scheduler(
    { config: aConfig("root.a"), profile: "batch" },
    { clock: new ManualClock(0) },
  );
  const follower = new Follower(state, "gpu", 0);
  for (const [hours, ...requests] of calls) {
    const next = advance(state, { requests, events: true }, hours * hour);
    follower.hear({ requests }, next);
    state = next.state;
  }
  const [{ outcome, worked, lost }] = follower.record("run", null).jobs;
  return { outcome, worked: worked / hour, lost: lost / hour };
}

describe.each([
  ["a gang", flat],
  ["a tree", tree],
])("%s whose shed members have not restarted", (_, gang) => {
  test.each([
    ["is removed", [[3, success, removal]]],
    ["withdraws their asks", [[3, anAskRelease("job", "w3"), anAskRelease("job", "w4"), success]]],
    [
      "is removed once they are placed",
      [
        [3, success],
        [3, removal],
      ],
    ],
  ])("is done if it succeeds and %s", (_, end) => {
    const job = follow([...shed(gang), [1, ...askAgain], ...end]);
    expect(job).toEqual({ outcome: "done", worked: 8, lost: 8 });
  });

  test("is unfinished if it is cancelled", () => {
    const job = follow([...shed(gang), [1, ...askAgain], [3, removal]]);
    expect(job).toEqual({ outcome: "unfinished", worked: 0, lost: 16 });
  });
});

test("a gang that is cancelled while a needed member waits is unfinished", () => {
  const gang = { taskGroups: [{ ...trainer, minMember: 2 }], disruption: "member" };
  const trainers = ["t", "lost"].map((key) => ask(key, "gpu=4", "trainer"));
  const job = follow([
    [0, aNode("n1", "gpu=4"), aNode("n2", "gpu=4"), anApplication("job", { gang }), ...trainers],
    [1, success],
    [1, { ...aRelease("job", "lost"), succeeded: false }, ask("again", "gpu=8", "trainer")],
    [2, removal],
  ]);
  expect(job.outcome).toBe("unfinished");
});

test.each([
  [true, { outcome: "done", worked: 8, lost: 0 }],
  [undefined, { outcome: "unfinished", worked: 0, lost: 8 }],
])("one release without a key and with succeeded: %s ends the whole gang", (succeeded, end) => {
  const gang = { taskGroups: [{ ...trainer, minMember: 2 }] };
  const trainers = ["a", "b"].map((key) => ask(key, "gpu=4", "trainer"));
  const { allocationKey: _, ...ofAll } = success;
  const job = follow([
    [0, aNode("n1", "gpu=8"), anApplication("job", { gang }), ...trainers],
    [1, { ...ofAll, succeeded }],
    [2, removal],
  ]);
  expect(job).toEqual(end);
});

function expectDone(path) {
  const { code, stdout } = ganger("report", path, "--out", `${path}.html`);
  expect([code, stdout]).toEqual([0, expect.stringContaining("1 done, 0 rejected, 0 unfinished")]);
}

test("a store shows such a gang as done", slow, () => {
  const [path, clock] = [join(folder.path, "shed.db"), new ManualClock(0)];
  const scheduler = new Scheduler(
    { config: aConfig("root.a"), profile: "batch" },
    { clock, store: sqliteStore(path) },
  );
  for (const [hours, ...requests] of [...shed(flat), [1, ...askAgain], [3, success, removal]]) {
    clock.setTo(hours * hour);
    scheduler.submit(requests);
  }
  scheduler.stop();
  expectDone(path);
});

test("a Kubernetes recording shows such a gang as done", slow, async () => {
  const role = (name) => annotated({ "volcano.sh/task-spec": name });
  const workerPods = (name, count) => pods(name, count, inVolcano, role("worker"), container(4));
  const [cluster, path] = [new ObjectCluster(nodes("a1 a2 a3")), join(folder.path, "recording")];
  const recording = record(cluster, path);
  cluster.add(
    volcanoGroup({ minMember: 2, minTaskMember: { trainer: 1, worker: 1 } }),
    pod("trainer", inVolcano, role("trainer")),
    ...workerPods("worker", 4),
  );
  cluster.wait(hour).patch(`Node/${cluster.nodesOf("trainer")}`, { spec: { unschedulable: true } });
  cluster
    .delete("Pod/trainer")
    .add(pod("trainer-new", inVolcano, role("trainer")))
    .wait(10_000);
  const victims = cluster.evicted.map((name) => `Pod/${name}`);
  expect(victims).toHaveLength(2);
  cluster
    .delete(...victims)
    .add(...workerPods("again", 2))
    .wait(hour);
  cluster.delete("Pod/again-0", "Pod/again-1");
  for (const key of [...cluster.objects.keys()])
    if (key.startsWith("Pod/")) cluster.patch(key, { status: { phase: "Succeeded" } });
  cluster.wait(hour);
  await recording.flush();
  expectDone(path);
});
