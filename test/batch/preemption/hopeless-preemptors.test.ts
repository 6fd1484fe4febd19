// Searches for victims that cannot succeed are ruled out before they start.
import { describe, expect, onTestFinished, test, vi } from "vitest";
import { constraintsHost, podTags } from "../../../src/constraints/index.js";
import { ExhaustiveSearch } from "../../../src/core/flow/preemption/units/exhaustive-search.js";
import { VictimSet } from "../../../src/core/flow/preemption/units/victim-set.js";
import { affinity, Cluster, guaranteed, minute, nodesOf, owner } from "../support/cluster.js";
import { fairShare, SharedCluster, tenants } from "../support/shared-cluster.js";

const onHost = (kind, job) => affinity(kind, job, "kubernetes.io/hostname");
const labelled = (job) => ({ tags: podTags({ labels: { job } }) });

test("no sets of victims are tried if protected work keeps the preemptor off every node", () => {
  const { conditionsOf } = constraintsHost();
  let asked = 0;
  const host = {
    conditionsOf(...args) {
      asked += 1;
      return conditionsOf(...args);
    },
  };
  const queues = { a: guaranteed(4), b: guaranteed(6), c: guaranteed(3) };
  const cluster = new Cluster(nodesOf(3, 8), queues, { host });
  cluster.tasks("db", "c", 3, 1, { ...labelled("db"), on: [1, 2, 3] });
  cluster.tasks("borrower", "b", 21, 1);
  cluster.gang("preemptor", "a", [[2, 1, onHost("podAntiAffinity", "db")]]);
  asked = 0;
  cluster.wait(minute);
  expect(cluster.evicted).toEqual([]);
  expect(asked).toBeLessThan(200);
});

test("a preemptor with affinity to its victims evicts one and runs beside the other", () => {
  const cluster = new Cluster(nodesOf(1, 8), owner(4), { constraints: true });
  cluster.tasks("cache", "b", 2, 4, labelled("cache"));
  const terms = [
    { topologyKey: "kubernetes.io/hostname", labelSelector: { matchLabels: { job: "cache" } } },
  ];
  const podAffinity = { requiredDuringSchedulingIgnoredDuringExecution: terms };
  cluster.tasks("reader", "a", 1, 4, {
    tags: podTags({ constraints: { affinity: { podAffinity } } }),
  });
  cluster.wait(minute);
  expect([cluster.running("reader"), cluster.running("cache")]).toEqual([1, 1]);
});

test("a preemptor whose filter needs a neighbour, but has no requeue hint, does the same", () => {
  const refuse = ({ members }) => ([...members].length > 0 ? undefined : "no cache");
  const conditionsOf = ({ applicationID }) =>
    applicationID === "reader" ? { key: "reader", refuse } : null;
  const cluster = new Cluster(nodesOf(1, 8), owner(4), { host: { conditionsOf } });
  cluster.tasks("cache", "b", 2, 4);
  cluster.tasks("reader", "a", 1, 4);
  cluster.wait(minute);
  expect([cluster.running("reader"), cluster.running("cache")]).toEqual([1, 1]);
});

describe("a job within its guarantee that waits for a limit", () => {
  const limit = (fields) => ({ limits: [{ limit: "limit", ...fields }] });
  const maxresources = { gpu: 9 };
  const app = { ugi: { user: "ada", groups: ["staff"] } };

  /** Its user runs 8 GPUs in `dept.own` and one in `dept.other`. Queue `b` borrows the rest. */
  function ask(size, dept, own = {}) {
    const queues = { own: { ...guaranteed(32), ...own }, other: {} };
    const cluster = new SharedCluster(nodesOf(8, { gpu: 8, vcore: 8 }), {
      dept: { ...dept, queues },
      b: {},
    });
    cluster.tasks("first", "dept.own", 1, { gpu: 8, vcore: 8 }, { app });
    cluster.tasks("small", "dept.other", 1, { gpu: 1, vcore: 1 }, { app });
    cluster.tasks("borrower", "b", 55, 1, { user: "bob" });
    const unitOf = vi.spyOn(VictimSet.prototype, "unitOf");
    onTestFinished(() => unitOf.mockRestore());
    cluster.tasks("next", "dept.own", 1, { gpu: size, vcore: size }, { app });
    cluster.wait(minute);
    const { evicted } = cluster;
    return { running: cluster.running("next"), evicted, priced: unitOf.mock.calls.length };
  }

  const quotas = [
    ["a user's resources", limit({ users: ["*"], maxresources })],
    ["a group's resources", limit({ groups: ["staff"], maxresources })],
    ["a queue's resources", { max: { vcore: "9m" } }],
  ];
  const slots = [
    ["a user's applications", limit({ users: ["*"], maxapplications: 1 })],
    ["a queue's applications", { maxapplications: 1 }],
  ];

  test.each([...quotas, ...slots])("on %s prices no victim outside it", (_, bound) => {
    expect(ask(4, {}, bound)).toEqual({ running: 0, evicted: [], priced: 0 });
  });

  test.each(quotas)("on %s prices no victim if those inside it free too little", (_, bound) => {
    expect(ask(2, bound)).toEqual({ running: 0, evicted: [], priced: 0 });
  });

  test.each(quotas)("on %s evicts a victim that frees just enough", (_, bound) => {
    expect(ask(1, bound)).toMatchObject({ running: 1, evicted: ["small"] });
  });
});

test("a queue that is less than a node ahead of its fair share is not searched exhaustively", () => {
  const cluster = new SharedCluster(nodesOf(5, 8), tenants({ a: 8, b: 8, c: 24 }), {
    root: fairShare,
  });
  cluster.tasks("b", "b", 1, 8, { on: [1] });
  cluster.tasks("c", "c", 1, 8, { on: [2] });
  for (const node of [3, 4, 5]) cluster.tasks(`a${node}`, "a", 7, 1, { on: Array(7).fill(node) });
  const run = vi.spyOn(ExhaustiveSearch.prototype, "run");
  onTestFinished(() => run.mockRestore());
  cluster.tasks("job", "b", 1, 8);
  cluster.wait(60 * minute);
  expect([cluster.evicted, run.mock.calls.length]).toEqual([[], 0]);
});
