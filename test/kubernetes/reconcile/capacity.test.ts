import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { OfflineCluster } from "../../../src/kubernetes/offline/offline-cluster.js";
import { configureRequest, defaultConfig } from "../../../src/protocol/config/index.js";
import { ganger } from "../../support/cli.js";
import { Folder } from "../../support/folder.js";
import { ObjectCluster } from "../support/object-cluster.js";
import {
  annotated,
  container,
  driver,
  flavoredQueues,
  gpu,
  inQueue,
  inVolcano,
  labelled,
  node,
  nodes,
  object,
  pod,
  pods,
  volcanoGroup,
  withWindows,
} from "../support/objects.js";
import { record } from "../support/recording.js";

const folder = new Folder();
const hour = 3_600_000;
const at = (hours: number) => new Date(hours * hour).toISOString();
const limited = (hours: number) => ({ spec: { activeDeadlineSeconds: hours * 3600 } });
const rowsOf = ({ shim }: ObjectCluster, table: "asks" | "allocations") =>
  [...shim.book.partition.applications.rows()]
    .flatMap((app) => [...app[table].rows()])
    .map(({ shape }) => shape);
const models = [
  node("fast", labelled({ model: "H100" })),
  node("slow", labelled({ model: "A100" })),
];
const preferring = (names: string) => annotated({ "ganger/flavors": names });

describe("flavors", () => {
  const selecting = (model: string) => ({ spec: { nodeSelector: { model } } });
  const requiring = (...terms) => {
    const nodeSelectorTerms = terms.map(([operator, ...values]) => ({
      matchExpressions: [{ key: "model", operator, values }],
    }));
    const nodeAffinity = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms } };
    return { spec: { affinity: { nodeAffinity } } };
  };
  const clusterOf = (...objects) => new ObjectCluster(objects, {}, flavoredQueues());
  const reload = (cluster, text) =>
    cluster.tell({ kind: "queues", request: configureRequest(text) });

  test.each([
    [undefined, [{ spec: { nodeSelector: { zone: "a" } } }]],
    [undefined, [selecting("A100"), container(0)]],
    ["slow", [selecting("A100"), preferring("fast")]],
    ["other", [selecting("T4")]],
    ["other", [requiring(["DoesNotExist"])]],
    ["fast,slow", [requiring(["In", "A100", "H100"])]],
    ["fast,other", [requiring(["In", "T4"], ["In", "H100"])]],
    ["slow,other", [requiring(["NotIn", "H100"])]],
    ["slow,fast,other", [preferring(" slow, slow,")]],
  ])("a pod asks for %s (%#)", (flavors, parts) => {
    expect(rowsOf(clusterOf(pod("p", ...parts)), "asks")[0].flavors?.join()).toBe(flavors);
  });

  test("an unknown name is skipped with a warning", () => {
    const cluster = clusterOf(...models, pod("p", preferring("quick,slow")));
    expect(cluster.nodesOf("p")).toBe("slow");
    expect(cluster.warnings).toEqual([
      '"quick" in ganger/flavors is ignored: the queue file has fast, slow, other.',
    ]);
  });

  test("roles that select different models start, also after a change of leader", () => {
    const role = (name, model) => pod(name, inVolcano, selecting(model));
    const cluster = clusterOf(
      ...models,
      volcanoGroup({ minMember: 2 }),
      role("p1", "H100"),
      role("p2", "A100"),
    );
    expect(cluster.nodesOf("p")).toBe("fast slow");
    expect(
      rowsOf(cluster.restart(), "allocations")
        .map(({ flavors }) => flavors)
        .sort(),
    ).toEqual([["fast"], ["slow"]]);
    expect(cluster.delete("Pod/p2").add(role("p3", "A100")).nodesOf("p3")).toBe("slow");
  });

  test.each(["fit", "quota"])("pods and placeholders follow a reload under %s", (startGate) => {
    const small = (name) => pod(name, container(4), selecting("H100"));
    const cluster = new ObjectCluster(
      [small("p1"), driver("job", 1, preferring("cheap"))],
      { startGate },
      flavoredQueues(),
    ).wait(3000);
    cluster.unseen(() => cluster.add(small("p2")));
    reload(cluster, flavoredQueues().replace("fast", "new").replace("slow", "cheap")).wait(3000);
    const asked = rowsOf(cluster, "asks").flatMap(({ flavors }) => flavors?.join() ?? []);
    expect(asked.sort()).toEqual(["cheap,new,other", "new", "new"]);
    cluster.add(...models);
    expect([cluster.nodesOf("p"), cluster.nodesOf("job-driver-")]).toEqual(["fast fast", "slow"]);
  });

  test("a pending pod follows an edit of its annotation", () => {
    const cluster = clusterOf(pod("p")).patch("Pod/p", preferring("slow"));
    expect(cluster.add(...models).nodesOf("p")).toBe("slow");
  });

  test("a pod wants a node only if it has quota in a flavor that lacks nodes", () => {
    const inLab = inQueue("lab");
    const objects = [...models, pod("a", inLab), pod("b", inLab, container(4))];
    const cluster = new ObjectCluster(objects, {}, flavoredQueues(`${gpu}@fast: 4`));
    cluster.add(
      pod("any", inLab, container(4)),
      pod("picky", inLab, container(4), selecting("H100")),
    );
    expect(["any", "picky"].map((name) => cluster.pending(name).wantsNode)).toEqual([true, false]);
  });
});

describe("windows", () => {
  const maintenance = withWindows({ startAt: at(4), endAt: "1970-01-01 07:00:00+01:00" });

  test("only a pod that ends in time starts before a window", () => {
    const cluster = new ObjectCluster([
      node("a1", maintenance),
      node("a2", maintenance),
      pod("short", limited(4)),
      pod("long", limited(5)),
    ]);
    expect(cluster.nodesOf("short")).toMatch(/^a/);
    expect(cluster.restart().pending("long")).toMatchObject({ kind: "window", wantsNode: false });
    expect(cluster.wait(6 * hour - 1).nodesOf("long")).toBe("");
    expect(cluster.wait(1).nodesOf("long")).toMatch(/^a/);
  });

  test("a pod wants another node until the expiry of the only one is removed", () => {
    const cluster = new ObjectCluster([node("a1", withWindows({ startAt: at(4) })), pod("p")]);
    expect(cluster.pending("p")).toMatchObject({ kind: "window", wantsNode: true });
    expect(cluster.add(node("a1")).nodesOf("p")).toBe("a1");
  });

  test("a booking evicts the pods of other queues at its start", () => {
    const cluster = new ObjectCluster([
      node("a1"),
      pod("p", container(4)),
      pod("own", container(4), inQueue("small")),
    ]);
    cluster.patch("Node/a1", withWindows({ startAt: at(1), queues: ["root.small"], evict: true }));
    expect(cluster.wait(hour - 1).evicted).toEqual([]);
    expect(cluster.wait(1).evicted).toEqual(["p"]);
    expect(cluster.decisions.at(-1)).toMatchObject({ event: "preempted", rule: "window" });
  });

  test.each([
    ["tomorrow", "expected a JSON list"],
    [[null], "windows[0]: Invalid input"],
    [[{ startAt: "2030-01-01T08:00:00" }], "windows[0].startAt: expected an RFC 3339 time"],
    [[{ startAt: "2030-02-30T08:00:00Z" }], "expected an RFC 3339 time"],
    [[{ startAt: at(1), end: at(2) }], 'Unrecognized key: "end"'],
    [[{ startAt: at(1), endAt: at(1) }], "endAt must be after startAt"],
    [[{ startAt: at(1), queues: ["demo"] }], "full paths"],
    [Array(17).fill({ startAt: at(1) }), "at most 16 windows"],
  ])("a malformed annotation gets one warning, and the node is used (%#)", (value, problem) => {
    const text = typeof value === "string" ? value : JSON.stringify(value);
    const cluster = new ObjectCluster([
      node("a1", annotated({ "ganger/windows": text })),
      pod("p"),
    ]);
    expect(cluster.patch("Node/a1", labelled({ a: "b" })).nodesOf("p")).toBe("a1");
    expect(cluster.warnings).toEqual([expect.stringContaining(problem)]);
  });

  test("an export is as old as the heartbeat of a node with windows", () => {
    const status = { conditions: [{ type: "Ready", lastHeartbeatTime: at(3) }] };
    const cluster = new OfflineCluster(
      defaultConfig(),
      [node("a1", maintenance, { status })],
      "ganger",
    );
    expect(cluster.now).toBe(3 * hour);
  });
});

describe("updates", () => {
  const classes = Object.entries({ low: 1, high: 9, top: 99 }).map(([name, value]) =>
    object("scheduling.k8s.io/v1", "PriorityClass", name, { value }),
  );
  const withPriority = (priority: number) => ({ spec: { priority } });
  const inClass = (priorityClassName: string) => volcanoGroup({ minMember: 2, priorityClassName });
  const prioritiesOf = (cluster, table) =>
    rowsOf(cluster, table)
      .map(({ priority }) => priority)
      .sort();

  test("a waiting gang is promoted, but not above its pods", () => {
    const cluster = new ObjectCluster([
      ...classes,
      inClass("low"),
      pod("other", withPriority(5)),
      ...pods("p", 2, inVolcano, withPriority(9)),
    ]);
    expect(prioritiesOf(cluster.add(inClass("top")), "asks")).toEqual([5, 9, 9]);
    expect(cluster.add(...nodes("a1 a2")).nodesOf("p")).toBe("a1 a2");
    expect(prioritiesOf(cluster.add(inClass("low")), "allocations")).toEqual([1, 1]);
    expect(prioritiesOf(cluster.delete("PriorityClass/low"), "allocations")).toEqual([9, 9]);
  });

  test("no pod gains the priority of another in its gang", () => {
    const members = [3, 7].map((value) => pod(`p${value}`, inVolcano, withPriority(value)));
    const cluster = new ObjectCluster([...classes, inClass("low"), ...members]);
    expect(prioritiesOf(cluster.add(inClass("high")), "asks")).toEqual([3, 7]);
    cluster.add(...nodes("a1 a2")).add(inClass("low"));
    expect(prioritiesOf(cluster.add(inClass("high")), "allocations")).toEqual([3, 3]);
  });

  test.each([
    [at(5.9), "old", []],
    [at(7), "old", []],
    [at(1), "young", []],
    ["now", "young", [expect.stringContaining("expected an RFC 3339 time")]],
  ])("after a checkpoint at %s, the %s borrower is evicted", (time, victim, warnings) => {
    const cluster = new ObjectCluster([...nodes("a1 a2"), pod("old")]).wait(4 * hour);
    cluster.add(pod("young")).wait(2 * hour);
    cluster.patch("Pod/old", annotated({ "ganger/checkpoint-time": time }));
    expect(cluster.add(pod("owner", inQueue("org.prod"))).wait(40_000).evicted).toEqual([victim]);
    expect(cluster.warnings).toEqual(warnings);
  });
});

test("a recording with flavors, windows and updates replays", async () => {
  const path = join(folder.path, "recording");
  const cluster = new ObjectCluster(models, {}, flavoredQueues());
  const recording = record(cluster, path);
  cluster.add(pod("p", preferring("slow"))).wait(hour);
  cluster.patch("Pod/p", annotated({ "ganger/checkpoint-time": at(1) }));
  cluster.patch("Node/slow", withWindows({ startAt: at(2), evict: true })).wait(hour);
  expect(cluster.delete("Pod/p").evicted).toEqual(["p"]);
  await recording.flush();
  expect(ganger("replay", path)).toMatchObject({ code: 0, stderr: "" });
  expect(ganger("simulate", path).code).toBe(0);
});
