// `explain` on the export of a cluster whose scheduler knows more than its objects show.

import { describe, expect, test } from "vitest";
import { waitingPods } from "../../src/kubernetes/reconcile/reports/waiting-pods.js";
import type { Json } from "../kubernetes/bed/api.js";
import { ObjectCluster } from "../kubernetes/support/object-cluster.js";
import {
  annotated,
  inGang,
  inNamespace,
  merge,
  nodes,
  pod,
  pods,
  queueFile,
  runningOn,
} from "../kubernetes/support/objects.js";
import { group, inGroup, inPhase, job, ownedBy } from "../kubernetes/support/operator-pods.js";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";

const folder = new Folder();
const minute = 60_000;

const pendingFor = (message: string, reason = "Unschedulable"): Json => ({
  status: { conditions: [{ type: "PodScheduled", status: "False", reason, message }] },
});

/** The objects of a cluster, with the pending reasons that its scheduler writes. */
function exportOf({ objects, shim }: ObjectCluster): Json[] {
  const reasons = new Map(waitingPods(shim, shim.book.now).map((each) => [each.uid, each]));
  return [...objects.values()].map((object) => {
    const sentence = reasons.get(object.metadata.uid)?.sentence;
    return sentence ? merge(object, pendingFor(sentence)) : object;
  });
}

function explain(items: readonly Json[], ...args: string[]): string {
  const file = (name: string, isNode: boolean) => {
    const own = items.filter(({ kind }) => (kind === "Node") === isNode);
    return `--${name}=${folder.file(`${name}.json`, JSON.stringify({ kind: "List", items: own }))}`;
  };
  const queues = `--queues=${folder.file("queues.yaml", queueFile)}`;
  const { stdout, stderr } = ganger(
    "explain",
    file("nodes", true),
    file("pods", false),
    queues,
    ...args,
  );
  return stdout || stderr;
}

/** A gang waits for one busy node, and has reserved the other three. Then another namespace submits `small`. */
function behindReservation(schedulerName = "ganger"): Json[] {
  const named = { metadata: { namespace: "other" }, spec: { schedulerName } };
  const settings = { additionalSchedulerNames: ["yunikorn"] };
  const cluster = new ObjectCluster([...nodes("a1 a2 a3 a4"), pod("long")], settings).wait(minute);
  cluster.add(group("wide", 4), ...pods("wide", 4, inGroup("wide"))).wait(20 * minute);
  return exportOf(cluster.add(pod("small", named)).wait(5 * minute));
}

describe("a job beside idle nodes waits for the scheduler's reason", () => {
  test("if a waiting gang has reserved them", () => {
    const items = behindReservation();
    expect(explain(items, "small")).toMatch(
      /waits in queue .*: the scheduler reports ".*reserved.*"\. .* would place small on a\d\.\n$/,
    );
    expect(JSON.parse(explain(items, "small", "--json")).applications).toMatchObject([
      { outcome: "waits", pods: [{ nodeName: null, waitsFor: { kind: "reported" } }] },
    ]);
  });

  test("if they are held for a restarting gang", () => {
    const members = pods("w", 2, inGroup("w"), ownedBy("Job", "w"));
    const cluster = new ObjectCluster([...nodes("a1 a2"), job("w", 2), group("w", 2), ...members]);
    cluster.wait(20 * minute).add(pod("small"));
    for (const name of ["w-0", "w-1"]) cluster.patch(`Pod/${name}`, inPhase("Failed"));
    expect(explain(exportOf(cluster.wait(5000)), "small")).toMatch(/reports ".*(held|reserved)/);
  });

  test("if the free node has rejected its pod", () => {
    const member = (name: string) => pod(name, ownedBy("Job", "small"));
    const cluster = new ObjectCluster([...nodes("a1"), job("small", 1), member("first")]);
    cluster.patch("Pod/first", { status: { phase: "Failed", reason: "UnexpectedAdmissionError" } });
    cluster.add(member("second")).wait(5000);
    expect(explain(exportOf(cluster), "small")).toMatch(/reports ".*UnexpectedAdmissionError/);
  });

  test("under another scheduler's name that ganger serves", () => {
    const items = behindReservation("yunikorn");
    expect(explain(items, "small", "--scheduler-name=ganger,yunikorn")).toMatch(
      /reports ".*reserved/,
    );
  });

  test("in the overview, which does not say that it can never start", () => {
    const line = explain(behindReservation(), "--run-time=1h").match(/^"other.*/m)?.[0];
    expect(line).toMatch(/waits in queue .* would place small on a\d\.$/);
  });

  test("with all its pods, although only one has a reason yet", () => {
    const [first, second] = pods("w", 2, inGroup("w"));
    const items = [...nodes("a1 a2"), group("w", 2), first, merge(second, pendingFor("a\nb"))];
    const [{ pods: found }] = JSON.parse(explain(items, "w", "--json")).applications;
    expect(found.map(({ nodeName }: Json) => nodeName)).toEqual([null, null]);
    expect(explain(items, "w").trim()).not.toContain("\n");
  });

  test("under a name whose pods ganger has bound", () => {
    const named = { spec: { schedulerName: "volcano" } };
    const bound = pod("long", named, runningOn("a1"), annotated({ "ganger/application": "" }));
    const items = [...nodes("a1 a2"), bound, pod("small", named, pendingFor("it is held"))];
    expect(explain(items, "small")).toContain('reports "it is held"');
  });
});

describe("the holder of a reservation is explained without the jobs that wait behind it", () => {
  const cluster = new ObjectCluster([...nodes("a1 a2 a3 a4"), pod("long")]).wait(minute);
  cluster.add(group("wide", 4), ...pods("wide", 4, inGroup("wide"))).wait(20 * minute);
  const other = inNamespace("other");
  const pair = pods("pair", 2, inGroup("pair"), ownedBy("Job", "pair"), other);
  const alone = exportOf(cluster);
  cluster.add(pod("small", other), job("pair", 2, other), group("pair", 2, 2, other), ...pair);
  const items = exportOf(
    cluster
      .wait(minute)
      .add(...pods("later", 4, other))
      .wait(minute),
  );
  const asIfAlone = /8 of 32 .* Largest consumer: "default\/Pod\/long" .* add 1 node/;

  test("in full", () => {
    expect(explain(items, "wide")).toMatch(asIfAlone);
  });

  test("in the overview", () => {
    const overview = explain(items, "--run-time=1h");
    expect(overview).not.toMatch(/32 of 32|cannot start/);
    expect(overview.match(/waits in queue root.other: /g)).toHaveLength(6);
    // A new scheduler has nodes for only the first two of them.
    expect(overview.match(/would place/g)).toHaveLength(2);
  });

  test("also if they are a gang of task groups", () => {
    const gang = pods("tasks", 2, inGang("tasks", 2), other, pendingFor("the nodes are reserved"));
    expect(explain([...alone, ...gang], "wide")).toMatch(asIfAlone);
  });

  test("which have no forecast", () => {
    const [found] = JSON.parse(explain(items, "pair", "--json")).applications;
    expect(found).toMatchObject({ explanation: null, startsIn: null, noStartReason: null });
  });
});

test.each([
  ["that no scheduler has seen", {}],
  ["whose gates have just been removed", pendingFor("Scheduling is blocked", "SchedulingGated")],
  [
    "of another scheduler",
    merge(pendingFor("queue is full"), { spec: { schedulerName: "volcano" } }),
  ],
])("a pod %s gets the dry run's answer", (_, more) => {
  expect(explain([...nodes("a1"), pod("small", more)], "small")).toContain("starts at once");
});
