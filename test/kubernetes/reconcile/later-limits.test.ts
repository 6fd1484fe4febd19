import { expect, test } from "vitest";
import { ObjectCluster } from "../support/object-cluster.js";
import { container, inGang, labelled, nodes, pod, pods } from "../support/objects.js";

const limit = (activeDeadlineSeconds) => ({ spec: { activeDeadlineSeconds } });
const step = labelled({ applicationId: "workflow" });

test.each([
  [600, "running", true],
  [86_400, "running", false],
  [undefined, "running", false],
  [86_400, "being bound", false],
])(
  "a step with the limit %s, beside a short one that is %s, is backfilled: %s",
  (seconds, state, isBackfilled) => {
    const cluster = new ObjectCluster([...nodes("a1 b1"), pod("long", limit(3600))]);
    cluster.add(...pods("train", 2, inGang("train", 2))).wait(900_000);
    cluster.isSlow = () => state === "being bound";
    cluster.add(pod("first", container(0), step, limit(300)));
    cluster.add(pod("second", step, limit(seconds))).completeSlowActions();
    expect(cluster.nodesOf("first")).not.toBe("");
    expect(cluster.nodesOf("second")).toBe(isBackfilled ? "b1" : "");
  },
);

test("a pod that its driver's limit covers causes no new plan of the whole application", () => {
  const driver = pod("driver", step, labelled({ "spark-role": "driver" }), limit(300));
  const cluster = new ObjectCluster([...nodes("a1 b1"), driver]);
  const [app] = cluster.shim.book.applications.values();
  const { submission } = app;
  expect(cluster.add(pod("executor", step)).nodesOf("executor")).toBe("b1");
  expect(app.submission).toBe(submission);
});
