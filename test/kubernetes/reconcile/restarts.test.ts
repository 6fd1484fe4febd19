import * as fc from "fast-check";
import { expect, test } from "vitest";
import { amountOf, fits, noResources, plus } from "../../../src/core/model/resources/resources.js";
import type { PodFacts } from "../../../src/kubernetes/objects/pods/read-pod.js";
import { aConfig } from "../../../src/testing/index.js";
import { checkProperty, sampled } from "../../support/tiers.js";
import { disagreements } from "../support/agreement.js";
import { aGang, aPod, FakeKubernetes, gangPods } from "../support/fake-kubernetes.js";
import { ObjectCluster } from "../support/object-cluster.js";
import { inPodGroup, nodes, podGroup, pods, queueFile, rack } from "../support/objects.js";

const size = "vcore=1000 pods=1";
const max = 9;

type Step =
  | { readonly do: "gang"; readonly members: number }
  /** A driver comes, and its executors when there is a place for them. */
  | { readonly do: "driver"; readonly members: number }
  | { readonly do: "executors" }
  | { readonly do: "pod"; readonly priority: number }
  /** One for each node, at too low a priority to preempt. */
  | { readonly do: "daemons" }
  /** Another scheduler binds a pod to a node with free capacity. */
  | { readonly do: "stranger" }
  | { readonly do: "end"; readonly which: number }
  /** The scheduler is killed when so much of what it wants to do is done. */
  | { readonly do: "kill"; readonly share: number; readonly newcomers: number }
  | { readonly do: "settle" }
  | { readonly do: "wait" };

const step: fc.Arbitrary<Step> = fc.oneof(
  fc.record({ do: fc.constant("gang" as const), members: fc.integer({ min: 2, max: 5 }) }),
  fc.record({ do: fc.constant("driver" as const), members: fc.integer({ min: 1, max: 3 }) }),
  fc.record({ do: fc.constant("executors" as const) }),
  fc.record({ do: fc.constant("pod" as const), priority: fc.nat(1) }),
  fc.record({ do: fc.constant("daemons" as const) }),
  fc.record({ do: fc.constant("stranger" as const) }),
  fc.record({ do: fc.constant("end" as const), which: fc.nat(20) }),
  fc.record({
    do: fc.constant("kill" as const),
    share: fc.double({ min: 0, max: 1, noNaN: true }),
    newcomers: fc.nat(4),
  }),
  fc.record({ do: fc.constant("settle" as const) }),
  fc.record({ do: fc.constant("wait" as const) }),
);

class Run {
  readonly cluster = new FakeKubernetes(aConfig(`root.a max vcore=${max * 1000}`));
  private made = 0;

  constructor() {
    for (const name of ["n1", "n2", "n3"]) this.cluster.addNode(name, "vcore=4000 pods=10");
  }

  play(step: Step): void {
    const { cluster } = this;
    const id = `a${this.made}`;
    switch (step.do) {
      case "gang":
        this.made += 1;
        return cluster.put(...gangPods(id, step.members, size));
      case "driver": {
        this.made += 1;
        const gang = aGang(step.members, size);
        return cluster.put(aPod(`${id}-driver`, size, { applicationID: id, gang }));
      }
      case "executors":
        for (const driver of this.boundPods())
          if (driver.name.endsWith("driver")) this.follow(driver);
        return;
      case "pod":
        this.made += 1;
        return cluster.put(aPod(id, size, { priority: step.priority }));
      case "daemons":
        this.made += 1;
        for (const requiredNode of cluster.nodes.keys()) {
          const about = { applicationID: id, requiredNode, priority: -1 };
          cluster.put(aPod(`${id}-on-${requiredNode}`, size, about));
        }
        return;
      case "stranger":
        this.made += 1;
        this.settle();
        return this.placeForeignPod(id);
      case "end": {
        const boundPods = this.boundPods().filter(({ isPlaceholder }) => !isPlaceholder);
        const pod = boundPods[step.which % Math.max(1, boundPods.length)];
        // A gang ends as a whole, so a partly bound one is the scheduler's fault.
        for (const each of boundPods) {
          if (each.applicationID === pod?.applicationID) cluster.put({ ...each, hasEnded: true });
        }
        return;
      }
      case "kill": {
        const actions = cluster.react();
        for (const action of actions.slice(0, actions.length * step.share)) cluster.execute(action);
        // New pods of higher priority must not split a gang that is being bound.
        for (let i = 0; i < step.newcomers; i += 1) this.play({ do: "pod", priority: 1 });
        cluster.restart();
        return this.settle();
      }
      case "settle":
        return this.settle();
      case "wait":
        cluster.wait(3000);
        return this.check();
    }
  }

  private placeForeignPod(name: string): void {
    const { nodes } = this.cluster;
    const free = [...nodes.keys()].find(
      (node) => this.boundPods().filter(({ nodeName }) => nodeName === node).length < 4,
    );
    if (free === undefined) return;
    this.cluster.put(aPod(name, size, { schedulerName: "other", nodeName: free }));
    this.settle();
  }

  private settle(): void {
    this.cluster.settle();
    this.check();
    const [difference] = disagreements(this.cluster);
    if (difference !== undefined) throw new Error(difference);
  }

  private check(): void {
    const boundPods = this.boundPods();
    const room = plus(noResources, { vcore: max * 1000 });
    const ours = boundPods.filter(({ schedulerName }) => schedulerName === "ganger");
    const used = ours.map(({ resources }) => resources).reduce(plus, noResources);
    if (!fits(room, { vcore: amountOf(used, "vcore") })) throw new Error("more than its quota");
    for (const { name, allocatable } of this.cluster.nodes.values()) {
      const there = boundPods.filter(({ nodeName }) => nodeName === name);
      const sum = there.map(({ resources }) => resources).reduce(plus, noResources);
      if (!fits(allocatable, sum)) throw new Error(`more on ${name} than there is`);
    }
    for (const { gang, applicationID, taskGroupName, isPlaceholder } of boundPods) {
      if (gang === null || taskGroupName === null || isPlaceholder) continue;
      const members = boundPods.filter((pod) => pod.applicationID === applicationID);
      const whole = gang.taskGroups[0]?.minMember ?? 0;
      if (members.length < whole) {
        throw new Error(`${members.length} of ${whole} members of ${applicationID} stand`);
      }
    }
  }

  /** When all have ended, nothing may be left. */
  finish(): void {
    const { cluster } = this;
    for (let left = 1; left > 0;) {
      for (const pod of this.boundPods())
        if (!pod.isPlaceholder) cluster.put({ ...pod, hasEnded: true });
      cluster.wait(3000);
      left = this.boundPods().filter(({ isPlaceholder }) => !isPlaceholder).length;
    }
    const left = [...cluster.pods.values()].filter(({ hasEnded }) => !hasEnded);
    if (left.length > 0) throw new Error(`left: ${left.map(({ name }) => name).join(" ")}`);
  }

  private boundPods(): readonly PodFacts[] {
    return [...this.cluster.pods.values()].filter((pod) => pod.nodeName !== null && !pod.hasEnded);
  }

  private follow({ applicationID, gang }: PodFacts): void {
    const count = gang?.taskGroups[0]?.minMember ?? 0;
    for (let i = 0; i < count; i += 1) {
      const name = `${applicationID}-${i}`;
      if (this.cluster.pods.has(`uid-${name}`)) continue;
      this.cluster.put(aPod(name, size, { applicationID, taskGroupName: "workers" }));
    }
  }
}

test(
  "whenever the scheduler is killed, gangs are whole, quotas hold and nothing is left",
  sampled,
  async () => {
    await checkProperty(
      fc.property(fc.array(step, { maxLength: 25 }), (steps) => {
        const run = new Run();
        for (const each of steps) run.play(each);
        run.finish();
      }),
      { numRuns: Number(process.env["RUNS"] ?? 200) },
    );
  },
);

test("a gang whose successes have met its minimum stays in its rack after a restart", () => {
  const inRack = { schedulingConstraints: { topology: [{ key: rack }] } };
  const cluster = new ObjectCluster(
    [...nodes("a1 a2"), podGroup("job", 1, inRack), ...pods("job", 4, inPodGroup("job"))],
    {},
    `${queueFile}    topologylevels: [${rack}]`,
  ).wait(5000);
  cluster.add(...nodes("b1")).patch("Pod/job-0", { status: { phase: "Succeeded" } });
  expect(cluster.wait(5000).restart().wait(5000).nodesOf("job")).not.toContain("b1");
});
