import { expect, test } from "vitest";
import { ObjectCluster } from "../support/object-cluster.js";
import {
  annotated,
  container,
  inVolcano,
  nodes,
  pod,
  pods,
  volcanoGroup,
} from "../support/objects.js";

const role = (name: string) => annotated({ "volcano.sh/task-spec": name });

test.each([false, true])(
  "B-58 a drained trainer gets a node from its gang's surplus workers; new leader: %s",
  (restarts) => {
    const cluster = new ObjectCluster([
      ...nodes("a1 a2 a3"),
      volcanoGroup({ minMember: 2, minTaskMember: { trainer: 1, worker: 1 } }),
      pod("trainer", inVolcano, role("trainer")),
      ...pods("worker", 4, inVolcano, role("worker"), container(4)),
    ]).wait(3_600_000);
    const reasons = [];
    cluster.isDenied = ({ kind, reason }) => kind === "evict" && reasons.push(reason) < 0;
    const drained = cluster.nodesOf("trainer");
    cluster.patch(`Node/${drained}`, { spec: { unschedulable: true } }).delete("Pod/trainer");
    if (restarts) cluster.restart();
    cluster.add(pod("trainer-new", inVolcano, role("trainer"))).wait(10_000);
    cluster.delete(...cluster.evicted.map((name) => `Pod/${name}`)).wait(3_600_000);

    expect(cluster.nodesOf("trainer")).toMatch(/^a\d$/);
    expect(cluster.nodesOf("worker").split(" ")).toHaveLength(2);
    expect(reasons).toEqual(
      Array(2).fill(
        'preempted by pod "default/trainer-new": this surplus member makes room for a member that its own job needs (queue root.default, rule own-surplus)',
      ),
    );
    expect(cluster.decisions.filter(({ event }) => event === "preempted")).toMatchObject([
      { rule: "own-surplus", pods: 2 },
    ]);
  },
);
