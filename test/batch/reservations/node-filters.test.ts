import { describe, expect, test } from "vitest";
import { podTags, sharedDevices } from "../../../src/constraints/index.js";
import { slow } from "../../support/tiers.js";
import { hour, minute, nodesOf, owner, racks, range, second } from "../support/cluster.js";
import { SharedCluster } from "../support/shared-cluster.js";

const small = podTags({ labels: { job: "small" } });
const port = podTags({ hostPorts: [{ hostPort: 8080 }] });

describe("a large job behind a stream of small ones", () => {
  const nodes = ["h1", "h2"].map((host) => ({ size: 4000, attributes: { host, zone: "z" } }));
  const avoiding = (level) => {
    const terms = [{ topologyKey: level, labelSelector: { matchLabels: { job: "small" } } }];
    const podAntiAffinity = { requiredDuringSchedulingIgnoredDuringExecution: terms };
    return podTags({ constraints: { affinity: { podAntiAffinity } } });
  };

  describe.each([
    ["no filter", undefined, undefined, {}],
    ["anti-affinity", small, avoiding("host"), { constraints: true }],
    ["zone anti-affinity", small, avoiding("zone"), { constraints: true }],
    ["a host port", port, port, { constraints: true }],
    ["shared devices", undefined, undefined, null],
  ])("with %s", (_, smallTags, tags, options) => {
    test.each([
      ["a task", 1, {}],
      ["a gang", 2, {}],
      ["a gang in a full queue", 2, { max: { gpu: 6000 } }],
    ])("starts as %s once the earlier jobs have ended", slow, (_, count, a) => {
      const cluster = new SharedCluster(nodes, { a }, options ?? { host: sharedDevices("gpu") });
      for (const i of range(70))
        cluster.later(i * 70 * second, () =>
          cluster.tasks(`small${i}`, "a", 1, options ? 1000 : 700, {
            tags: smallTags,
            runs: 630 * second,
          }),
        );
      cluster.wait(700 * second);
      cluster.gang("large", "a", [[count, count === 1 ? 4000 : 3000, tags]], {
        plain: count === 1,
      });
      // With a port, the earlier jobs run only two at a time.
      cluster.wait(tags === port ? hour : 25 * minute);
      expect(cluster.running("large")).toBe(count);
    });
  });
});

test.each([
  [7, 1],
  [0, 1],
  [4, 2],
])("a full node that shrinks to %i GPUs leaves the idle one to %i members", (gpu, count) => {
  const cluster = new SharedCluster(nodesOf(2, 8));
  cluster.tasks("first", "a", 1, 8, { on: [1] });
  cluster.send([{ kind: "node", action: "UPDATE", nodeID: "n1", schedulableResource: { gpu } }]);
  cluster.gang("second", "a", [[count, 8 / count]], { plain: count === 1 });
  expect(cluster.waitOf("second")).toBe(0);
});

test.each([
  ["required", "r2"],
  ["preferred", "r3"],
])("a gang with a %s level gets the rack %s that it prefers", (kind, rack) => {
  const preference = { matchExpressions: [{ key: "rack", operator: "In", values: [rack] }] };
  const nodeAffinity = {
    preferredDuringSchedulingIgnoredDuringExecution: [{ weight: 100, preference }],
  };
  const tags = podTags({ constraints: { affinity: { nodeAffinity } } });
  const cluster = new SharedCluster(racks(2, 2, 2), { a: {} }, { constraints: true });
  cluster.gang("train", "a", [[2, 8, tags]], { spec: { topology: { [kind]: "rack" } } });
  expect(cluster.labelsOf("train", "rack")).toEqual([rack, rack]);
});

describe("with a fraction running on each of two GPUs", () => {
  function fractions(queues) {
    const cluster = new SharedCluster(nodesOf(1, 2000), queues, { host: sharedDevices("gpu") });
    cluster.tasks("large", "b", 2, 600);
    cluster.tasks("small", "b", 2, 400);
    cluster.end("large");
    return cluster;
  }

  test("an owner evicts one to get a whole GPU", () => {
    const cluster = fractions(owner(1000));
    cluster.tasks("whole", "a", 1, 1000);
    cluster.wait(hour);
    expect([cluster.running("whole"), cluster.evicted]).toEqual([1, ["small"]]);
  });

  test.each(["explain", "restart"])("a borrower still waits for a whole GPU after %s", (action) => {
    const cluster = fractions({ a: {}, b: {} });
    cluster.gang("whole", "a", [[1, 1000]]);
    cluster[action]("whole");
    cluster.tasks("another", "a", 1, 1000);
    cluster.wait(hour);
    expect([cluster.running("whole"), cluster.running("another")]).toEqual([0, 0]);
  });
});
