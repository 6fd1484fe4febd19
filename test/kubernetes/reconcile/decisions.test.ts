import { expect, test } from "vitest";
import { createLog } from "../../../src/cli/output/service-log.js";
import {
  annotated,
  driver,
  inGang,
  inQueue,
  node,
  pod,
  pods,
  yunikorn,
} from "../support/objects.js";
import { clusterOf, group, inGroup } from "../support/operator-pods.js";

const minute = 60_000;
const logged = (cluster, event) => cluster.decisions.filter((each) => each.event === event);
const application = "default/PodGroup.volcano/train";
const soft = annotated({ [`${yunikorn}/schedulingPolicyParameters`]: "gangSchedulingStyle=Soft" });

test("a gang's start is logged once, and not again by the next leader", () => {
  const cluster = clusterOf("a1", [group("train", 2), ...pods("train", 2, inGroup("train"))]);
  cluster.add(node("a2")).wait(minute).restart();
  expect(logged(cluster, "gang-started")).toEqual([
    {
      event: "gang-started",
      application,
      queue: "root.default",
      pods: 2,
      nodes: 2,
      waitedSeconds: 3,
    },
  ]);
  expect(logged(cluster, "queues-loaded")).toHaveLength(2);
});

test("a preempted gang is one line that names the preemptor and the rule", () => {
  const whole = annotated({ "ganger/disruption": "gang" });
  const cluster = clusterOf("a1 a2", [
    group("train", 2, undefined, whole),
    ...pods("train", 2, inGroup("train")),
  ]);
  expect(
    logged(cluster.add(pod("urgent", inQueue("org.prod"))).wait(minute), "preempted"),
  ).toMatchObject([
    {
      application,
      pods: 2,
      victims: "train-0,train-1",
      rule: "guarantee",
      preemptorQueue: "root.org.prod",
      preemptor: expect.stringContaining("urgent"),
    },
  ]);
});

test.each([
  [/placeholders end/, "a1 a2", [driver("spark", 2)], {}],
  [/fails/, "a1", pods("train", 2, inGang("train", 2)), { startGate: "quota" }],
  [
    /1 of 2 members.*single pods/,
    "a1",
    [group("train", 2, undefined, soft), pod("p", inGroup("train"))],
    {},
  ],
])("a timeout is logged once: %s", (reason, names, objects, settings) => {
  const cluster = clusterOf(names, objects, settings)
    .wait(60 * minute)
    .add(node("z1"));
  expect(logged(cluster, "timed-out")).toMatchObject([{ reason: expect.stringMatching(reason) }]);
});

test("a rejection is logged once", () => {
  const cluster = clusterOf("a1", [pod("p-0", inGang("big", 3), inQueue("small"))]);
  cluster.add(pod("p-1", inGang("big", 3), inQueue("small"))).wait(minute);
  expect(logged(cluster, "rejected")).toHaveLength(1);
});

test.each([
  ["text", / level=warn event=rejected application="a b\\nlevel=error\\u\{9b\}"$/],
  ["json", /"level":"warn","event":"rejected","application":"a b\\nlevel=error\\u009b"\}$/],
])("a %s line cannot be forged by a name, and lower levels are left out", (logFormat, expected) => {
  let text = "";
  const stderr = { write: (more) => (text += more) };
  const log = createLog({ stderr }, { logLevel: "warn", logFormat });
  log("info", "hidden");
  log("warn", { event: "rejected", application: "a b\nlevel=error\x9b" });
  expect(text.split("\n")).toEqual([expect.stringMatching(expected), ""]);
});

test.each([
  ["minResources after a restart", [group("train", 1, 2), pod("driver", inGroup("train"))], true],
  ["minResources", [group("train", 1, 2), pod("driver", inGroup("train"))], false],
])("reclaiming the capacity held for %s is logged", (_, objects, restarts) => {
  const cluster = clusterOf("a1 a2", objects);
  (restarts ? cluster.restart() : cluster).add(pod("urgent", inQueue("org.prod"))).wait(minute);
  expect([cluster.evicted, logged(cluster, "hold-reclaimed")]).toEqual([
    [],
    [
      {
        event: "hold-reclaimed",
        application,
        queue: "root.default",
        places: 1,
        preemptor: expect.stringContaining("urgent"),
      },
    ],
  ]);
});

test.each([
  ["expires", (cluster) => cluster.add(pod("other")).wait(20 * minute)],
  ["is used", (cluster) => cluster.add(pod("executor", inGroup("train")))],
  ["is lowered", (cluster) => cluster.add(pod("other"), group("train", 1, 1))],
  [
    "loses its node",
    (cluster) => cluster.delete(`Node/${cluster.nodesOf("") === "a1" ? "a2" : "a1"}`),
  ],
])("a hold that %s is not logged as reclaimed", (_, act) => {
  const cluster = clusterOf("a1 a2", [group("train", 1, 2), pod("driver", inGroup("train"))]);
  const held = () => cluster.shim.book.partition.applications.get(application).held?.length ?? 0;
  expect(held()).toBe(1);
  act(cluster);
  expect([held(), logged(cluster, "hold-reclaimed")]).toEqual([0, []]);
});
