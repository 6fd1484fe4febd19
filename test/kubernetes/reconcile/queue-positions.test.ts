import { expect, test } from "vitest";
import { StatusThrottle } from "../../../src/kubernetes/control/status-throttle.js";
import { waitingPods } from "../../../src/kubernetes/reconcile/reports/waiting-pods.js";
import { costly } from "../../support/tiers.js";
import { ObjectCluster } from "../support/object-cluster.js";
import { container, inQueue, labelled, nodes, pod, pods } from "../support/objects.js";

const fullCluster = () => new ObjectCluster([...nodes("a1"), pod("running")]);
const positionsOf = ({ shim }: ObjectCluster) =>
  waitingPods(shim, shim.book.now).map(({ sentence }) => /; position (.*)/.exec(sentence)?.[1]);

test("a position counts the jobs of one queue, in the order in which they start", () => {
  const cluster = fullCluster().add(pod("a"), pod("b", inQueue("small")), pod("c"));
  cluster.add(pod("urgent", { spec: { priority: 5 } }));
  const [first, second, third] = [1, 2, 3].map((n) => `${n} in queue root.default`);
  expect(positionsOf(cluster)).toEqual([second, "1 in queue root.small", third, first]);
  expect(positionsOf(cluster.delete("Pod/b", "Pod/running"))).toEqual([first, second]);
  expect(cluster.nodesOf("urgent")).toBe("a1");
});

test("positions far back are ranges", () => {
  const positions = positionsOf(fullCluster().add(...pods("p", 101)));
  expect([20, 21, 50, 51, 100, 101].map((n) => positions[n - 1].split(" in")[0])).toEqual([
    "20",
    "21 to 50",
    "21 to 50",
    "51 to 100",
    "51 to 100",
    "101 to 200",
  ]);
});

test("few pods of a large job show its position", () => {
  const cluster = fullCluster().add(...pods("p", 30, labelled({ applicationId: "large" })));
  expect(positionsOf(cluster).filter(Boolean)).toHaveLength(8);
});

test(
  "a start among 5,000 waiting jobs rewrites 26 pods, although the usage changes",
  costly,
  () => {
    const cluster = fullCluster().add(...pods("p", 5000, container(7)));
    const throttle = new StatusThrottle(10_000);
    const countWrites = (now: number) =>
      throttle.choose(waitingPods(cluster.shim, now), now).length;
    expect([0, 1000].map(countWrites)).toEqual([0, 5000]);
    expect(cluster.delete("Pod/running").nodesOf("p")).toBe("a1");
    expect(countWrites(50_000)).toBe(26);
  },
);
