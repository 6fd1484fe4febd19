import { expect, test } from "vitest";
import { renderExplanation } from "../../src/index.js";
import { hour, minute, nodesOf, owner } from "./support/cluster.js";
import {
  configOf,
  consolidation,
  newer,
  SharedCluster,
  tenants,
} from "./support/shared-cluster.js";

const propertyChanges = (cluster) =>
  cluster
    .explain("large")
    .remedies.flatMap(({ changes }) => changes)
    .filter(({ kind }) => kind === "set-property");

const halves = { a: 8, b: 8 };
const onBothNodes = (size, options?) => (cluster) =>
  cluster.tasks("other", "b", 2, size, { on: [1, 2], ...options });

function overtaken(cluster, runs = hour) {
  onBothNodes(7)(cluster);
  cluster.tasks("earlier", "a", 1, 1, { runs });
  cluster.later(minute, () => cluster.tasks("later", "a", 1, 1));
}

function waiting(queues, fill) {
  const cluster = new SharedCluster(nodesOf(2, 8), queues);
  fill(cluster);
  cluster.tasks("large", "a", 1, 8);
  cluster.wait(2 * hour);
  return cluster;
}

test.each([
  ["priority.policy", "fence", tenants(halves), onBothNodes(8, { priority: 1 })],
  ["preemption.consolidation", "guaranteed", tenants(halves), onBothNodes(1)],
  ["preemption.consolidation", "always", tenants({ a: 0, b: 8 }), onBothNodes(1)],
  ["preemption.consolidation", "always", tenants({ a: 0, b: 0 }), onBothNodes(1)],
  [
    "preemption.withinqueue",
    "enabled",
    tenants(halves),
    (cluster) => cluster.tasks("low", "a", 2, 8, { priority: -1 }),
  ],
  ["preemption.withinqueue", "newer", tenants(halves), overtaken],
  [
    "preemption.minruntime",
    "0s",
    tenants(halves, { "preemption.minruntime": "24h" }),
    onBothNodes(8),
  ],
])("explain offers %s: %s, and the job starts with it (%#)", (name, value, queues, fill) => {
  const cluster = waiting(queues, fill);
  const changes = propertyChanges(cluster);
  expect(changes).toMatchObject([{ name, value }]);
  expect(renderExplanation(cluster.explain("large"))).toContain(name);
  const changed = structuredClone(queues);
  for (const path of changes[0].paths)
    changed[path.slice("root.".length)].properties = { [name]: value };
  cluster.send([{ kind: "configure", config: configOf(changed) }]);
  cluster.wait(minute);
  expect(cluster.running("large")).toBe(1);
});

test.each([{ neverPreempt: true }, { movable: false }])(
  "explain offers no property against %j",
  (policy) => {
    expect(propertyChanges(waiting(tenants(halves), onBothNodes(1, { policy })))).toEqual([]);
  },
);

test.each([0, 1])("explain blames a gang whose member %i may not preempt", (rank) => {
  const cluster = new SharedCluster(nodesOf(2, 8), owner(16));
  onBothNodes(8)(cluster);
  cluster.together(() => {
    cluster.gang("large", "a", [[2, 8]]);
    cluster.collected[1 + rank].preemptionPolicy.allowPreemptOther = false;
  });
  cluster.wait(hour);
  expect(cluster.explain("large").noPreemption).toBe("not-allowed");
  expect(propertyChanges(cluster)).toEqual([]);
});

function startedInTurn(cluster) {
  for (const id of ["first", "second", "third", "fourth"]) {
    cluster.tasks(id, "b", 1, 4);
    cluster.wait(minute);
  }
}

test.each([
  ["minimum-run", tenants(halves, { "preemption.minruntime": "2h" }), startedInTurn],
  ["consolidation", tenants({ a: 0, b: 0 }, consolidation("always")), onBothNodes(1)],
  ["newer", tenants(halves, newer), (cluster) => overtaken(cluster, 1.5 * minute)],
])("explain says when a job will preempt by the rule %s", (rule, queues, fill) => {
  const cluster = new SharedCluster(nodesOf(2, 8), queues);
  fill(cluster);
  cluster.tasks("large", "a", 1, 8);
  cluster.wait(2 * minute);
  const explanation = cluster.explain("large");
  expect(explanation.preemptsBy).toBe(rule);
  expect(renderExplanation(explanation)).toContain("It can preempt in");
  cluster.wait(explanation.preemptsAt - cluster.now - 1);
  expect(cluster.evicted).toEqual([]);
  cluster.wait(minute);
  expect(cluster.running("large")).toBe(1);
});
