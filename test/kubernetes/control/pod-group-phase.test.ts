import { expect, test } from "vitest";
import { PodGroupPhaseWriter } from "../../../src/kubernetes/control/pod-group-phase.js";
import { waitingPods } from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import { foreign, labelled, node, object, pods, runningOn } from "../support/objects.js";
import { clusterOf, group, inGroup, inPhase } from "../support/operator-pods.js";

/** Returns a function that gives the statuses written since its last call. */
function observe(cluster) {
  const written = [];
  const api = { request: async (_method, _path, { status }) => written.push(status) };
  const writer = new PodGroupPhaseWriter(api, () => {});
  return async () => {
    await writer.update(cluster.shim.book, waitingPods(cluster.shim, 0), 0);
    return written.splice(0);
  };
}

test.each([
  ["Inqueue Running Unknown Completed", group("g", 2), inGroup("g")],
  [
    "Scheduling Running Scheduling Finished",
    object("scheduling.x-k8s.io/v1alpha1", "PodGroup", "g", { spec: { minMember: 2 } }),
    labelled({ "scheduling.x-k8s.io/pod-group": "g" }),
  ],
])("a PodGroup goes through the phases %s, each written once", async (phases, podGroup, member) => {
  const cluster = clusterOf("a1", [podGroup, ...pods("p", 2, member)]);
  const next = observe(cluster);
  const statuses = [...(await next()), ...(await next())];
  cluster.add(node("a2"));
  statuses.push(...(await next()), ...(await next()));
  cluster.delete("Pod/p-1", "Node/a2").add(...pods("q", 1, member));
  statuses.push(...(await next()));
  cluster.add(node("a2"));
  cluster.patch("Pod/p-0", inPhase("Succeeded")).patch("Pod/q-0", inPhase("Succeeded"));
  statuses.push(...(await next()));
  cluster.delete("Pod/p-0", "Pod/q-0");
  statuses.push(...(await next()));
  expect(statuses.map(({ phase }) => phase).join(" ")).toBe(phases);
  expect(statuses.map(({ running, succeeded }) => `${running}/${succeeded}`).join()).toBe(
    "0/0,2/0,1/0,0/2",
  );
});

test("a waiting Volcano PodGroup has the reason", async () => {
  const [status] = await observe(clusterOf("a1", [group("g", 2), ...pods("p", 2, inGroup("g"))]))();
  expect(status.conditions).toMatchObject([
    { type: "Unschedulable", message: expect.stringContaining("gpu") },
  ]);
});

test("the PodGroup of another scheduler is left alone", async () => {
  const cluster = clusterOf("a1", [group("g", 1), ...pods("p", 1, inGroup("g"), foreign)]);
  expect(await observe(cluster)()).toEqual([]);
});

test.each([3, 4])(
  "a gang of %i pods is not Unknown while its minimum of 3 is being bound",
  async (size) => {
    const cluster = clusterOf("a1 a2 a3", []);
    cluster.isSlow = ({ kind, pod }) => kind === "bind" && pod.name !== "p-0";
    const next = observe(cluster.add(group("g", 3), ...pods("p", size, inGroup("g"))).wait(3000));
    expect([cluster.nodesOf("p"), await next()]).toEqual(["a1", []]);
    cluster.completeSlowActions();
    expect(await next()).toMatchObject([{ phase: "Running" }]);
  },
);

test("the members of another scheduler count for the phase", async () => {
  const members = [
    ...pods("p", 1, inGroup("g"), runningOn("a1")),
    ...pods("q", 1, inGroup("g"), foreign, runningOn("a2")),
  ];
  const next = observe(clusterOf("a1 a2", [group("g", 2), ...members]));
  expect(await next()).toMatchObject([{ phase: "Running", running: 2 }]);
});
