import { expect, test } from "vitest";
import { constraintsHost, joinHosts, podsInTags } from "../../src/constraints/index.js";
import { affinity, Cluster, hour, nodesOf, range, selecting } from "./support/cluster.js";

/** A job waits on 70 full nodes, of which the host allows one. */
function waitingWith(host) {
  const cluster = new Cluster(nodesOf(70, 8, { pool: "x" }), undefined, { host });
  cluster.tasks("full", "a", 70, 8, { limit: hour, on: nodesOf(70, 8).map((_, i) => i + 1) });
  cluster.tasks("job", "a", 1, 8, { tags: selecting({ pool: "x" }) });
  return cluster;
}

const only =
  (allowed) =>
  ({ id }) =>
    id === allowed() ? undefined : "not allowed";
const plain = (allowed) => ({ conditionsOf: () => ({ key: "k", refuse: only(allowed) }) });
const versioned = (allowed) => ({
  conditionsOf: () => ({ key: "k", cacheKey: allowed(), refuse: only(allowed) }),
});
const open = { labels: { pool: "x" } };
const withBook = (closed) => (allowed) =>
  constraintsHost({ ...podsInTags(), nodeOf: (id) => (id === allowed() ? open : closed) });

test.each(
  Object.entries({
    "has no cache key": plain,
    "changes its cache key": versioned,
    "reads new labels from its book": withBook({ labels: {} }),
    "reads new taints from its book": withBook({
      ...open,
      taints: [{ key: "t", effect: "NoSchedule" }],
    }),
    "joins filters with and without a cache key": (allowed) =>
      joinHosts(constraintsHost(), plain(allowed)),
    "joins two filters with cache keys": (allowed) =>
      joinHosts(constraintsHost(), versioned(allowed)),
    "overrides a filter of constraintsHost": (allowed) => {
      const { conditionsOf } = constraintsHost();
      return { conditionsOf: (...call) => ({ ...conditionsOf(...call), refuse: only(allowed) }) };
    },
    "derives its filter from one of constraintsHost": (allowed) => {
      const { conditionsOf } = constraintsHost();
      const own = { refuse: { value: only(allowed) } };
      return { conditionsOf: (...call) => Object.create(conditionsOf(...call), own) };
    },
    "puts a proxy around a filter of constraintsHost": (allowed) => {
      const { conditionsOf } = constraintsHost();
      const get = (...read) => (read[1] === "refuse" ? only(allowed) : Reflect.get(...read));
      return { conditionsOf: (...call) => new Proxy(conditionsOf(...call), { get }) };
    },
  }),
)("a reservation follows a host that %s", (_, hostFor) => {
  let allowed = "n32";
  const cluster = waitingWith(hostFor(() => allowed));
  expect(cluster.partition.reservations).toMatchObject([{ nodes: ["n32"] }]);
  allowed = "n65";
  cluster.send([]);
  expect(cluster.partition.reservations).toMatchObject([{ nodes: ["n65"] }]);
});

test("while its cache key stays, a filter is not asked about every node again", () => {
  const asked = new Set();
  const refuse = ({ id }) => void asked.add(id);
  const cluster = waitingWith({ conditionsOf: () => ({ key: "k", cacheKey: "1", refuse }) });
  expect(asked.size).toBe(70);
  asked.clear();
  cluster.send([]);
  expect([...asked]).toEqual(cluster.partition.reservations[0].nodes);
});

/** In each queue, a task and a gang with a launcher wait for the pool x beside idle nodes. */
function backlogIn(queueCount) {
  const book = { ...podsInTags(), machine: { labels: {} }, nodeOf: () => book.machine, asked: 0 };
  const inner = constraintsHost(book);
  const conditionsOf = (...call) => ++book.asked && inner.conditionsOf(...call);
  const queues = Object.fromEntries(range(queueCount).map((i) => [`q${i}`, {}]));
  const cluster = new Cluster(nodesOf(4 * queueCount, 8), queues, { host: { conditionsOf } });
  for (const i of range(queueCount)) {
    cluster.tasks(`task${i}`, `q${i}`, 1, 8, { tags: selecting({ pool: "x" }) });
    const tags = affinity("podAntiAffinity", `gang${i}`, "kubernetes.io/hostname", { pool: "x" });
    cluster.gang(`gang${i}`, `q${i}`, [
      [2, 8, tags],
      [1, 1],
    ]);
  }
  return { cluster, book };
}

test.each([2, 20])("a call asks once about the equal filters of %i queues", (queueCount) => {
  const { cluster, book } = backlogIn(queueCount);
  book.asked = 0;
  cluster.send([]);
  expect(book.asked).toBe(2);
});

test("jobs that wait together all start when the host accepts more nodes", () => {
  const { cluster, book } = backlogIn(3);
  book.machine = open;
  cluster.send([]);
  expect([...cluster.jobs.keys()].map((id) => cluster.running(id))).toEqual([1, 3, 1, 3, 1, 3]);
});
