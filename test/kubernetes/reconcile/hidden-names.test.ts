import { expect, test } from "vitest";
import { type Obstacle, renderObstacle } from "../../../src/index.js";
import { listUnsubmitted } from "../../../src/kubernetes/control/status-details.js";
import { waitingPods } from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import { ObjectCluster } from "../support/object-cluster.js";
import { gpu, inNamespace, nodes, pod, terminating } from "../support/objects.js";

const queuesWith = (leaf: string): string => `
partitions:
  - name: default
    placementrules: [{ name: fixed, value: root.lab }]
    queues: [{ name: root, submitacl: "*", queues: [{ name: lab, ${leaf} }] }]
`;

test("a pod's reason hides a name of another namespace, which an administrator still sees", () => {
  const queues = queuesWith(`resources: { max: { ${gpu}: 8 } }`);
  const cluster = new ObjectCluster(
    [...nodes("a b"), pod("merger", inNamespace("speech"))],
    {},
    queues,
  );
  cluster.patch("Pod/merger", terminating);
  cluster.add(pod("train", inNamespace("vision")), pod("next", inNamespace("speech")));
  const shown = (name: string) => waitingPods(cluster.shim, 0).find((each) => each.name === name);
  expect(shown("train")?.sentence).toContain("a terminating pod of another tenant still counts");
  for (const each of [shown("next"), cluster.pending("train")])
    expect(each?.sentence).toContain('the terminating pod "speech/merger" still counts');
});

/** Ignores the scheduler's reports, at which its base class throws. */
class IdleCluster extends ObjectCluster {
  protected override execute(): void {}
}

test("the error of a queue file, which may name users, is on the status page but not on pods", () => {
  const queues = queuesWith("limits: [{ users: [ann, ann], maxapplications: 1 }]");
  const cluster = new IdleCluster([...nodes("a"), pod("train")], {}, queues);
  const waiting = waitingPods(cluster.shim, 0);
  expect(waiting[0]?.sentence).toBe("the queue configuration is invalid: see the scheduler's log");
  expect(listUnsubmitted(cluster.shim.book, waiting)[0]?.explanation).toContain("ann");
});

const waitsFor = ["a", "mine", "b"].map((applicationID) => ({ applicationID, allocationKey: "k" }));
const ahead = (applicationID: string) => ({ kind: "earlier-gang", applicationID }) as const;

test.each<[Obstacle, string]>([
  [ahead("a"), "a job of another tenant is ahead"],
  [ahead("mine"), 'gang "mine" is ahead'],
  [{ kind: "never", because: ahead("a") }, "now: a job of another tenant is ahead"],
  [
    { ...ahead("mine"), flavors: [{ flavor: "fast", obstacle: ahead("a") }] },
    "in flavor fast, a job of another tenant is ahead",
  ],
  [
    { kind: "no-capacity", reservation: { startAt: null, isFirm: false, waitsFor } },
    'waits for a job of another tenant, "mine"',
  ],
])("renderObstacle names only what mayName allows, case %#", (obstacle, text) => {
  const shown = renderObstacle(obstacle, { mayName: (id) => id === "mine" });
  expect(shown).toContain(text);
  expect(shown).not.toMatch(/"[ab]"/);
  expect(renderObstacle(obstacle)).not.toContain("another tenant");
});
