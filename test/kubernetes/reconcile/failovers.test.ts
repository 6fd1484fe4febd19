// Random jobs and edits. At each moment, a new leader must find every application where it was.
import { expect, test } from "vitest";
import { checkInvariants } from "../../../src/core/model/invariants.js";
import { grantedTagsOf } from "../../../src/kubernetes/cache/trust.js";
import { leadsTo } from "../../../src/kubernetes/reconcile/place-started.js";
import { costly } from "../../support/tiers.js";
import { HandoverCluster } from "../support/handover-cluster.js";
import * as make from "../support/objects.js";
import { group, inGroup, ownedBy } from "../support/operator-pods.js";
import { picker } from "../support/random.js";

const { annotated, container, gpu, inQueue, object, pod, pods, yunikorn } = make;

const moments = 80;
const seeds = Array.from({ length: Number(process.env.SEEDS ?? 10) }, (_, seed) => seed);
const namespaces = ["a", "b", "c"];
const byNamespace = "{ name: tag, value: namespace }";
const parent = "{ name: tag, value: namespace.parentqueue }";
const dynamic = `{ name: tag, value: namespace, create: true, parent: ${parent} }`;
const rules = [byNamespace, `{ name: provided }, ${byNamespace}`, `${dynamic}, ${byNamespace}`];

function drawFile(pick): string {
  const leaves = ["a", "b", ...pick([], ["c"], ["c"], ["c", "d"])].map(
    (name) => `{ name: ${name}, submitacl: "${pick("*", "*", "ada", "bob")}", resources: {
      max: { ${gpu}: ${pick(16, 24, 40)} }, guaranteed: { ${gpu}: ${name < "c" ? 16 : 0} } } }`,
  );
  const parents = ["x", ...pick([], ["y"])].map(
    (name) => `{ name: ${name}, parent: true, submitacl: "*",
      childtemplate: { resources: { max: { ${gpu}: ${pick(16, 32)} } } } }`,
  );
  return `partitions: [{ name: default, placementrules: [${pick(...rules)}],
    queues: [{ name: root, queues: [${[...leaves, ...parents]}] }] }]`;
}

function drawNamespace(pick) {
  const annotations = {
    [`${yunikorn}/parentqueue`]: pick("", "root.x", "root.y"),
    [`${yunikorn}/namespace.guaranteed`]: pick("", `{"${gpu}": "8"}`),
  };
  return object("v1", "Namespace", pick(...namespaces), annotated(annotations));
}

function drawJob(pick, name: string) {
  const where = { metadata: { namespace: pick(...namespaces) } };
  const user = annotated({ [`${yunikorn}/user.info`]: `{"user": "${pick("ada", "bob")}"}` });
  const common = [where, user, pick({}, {}, inQueue("a"), inQueue("b"), inQueue("d"))];
  const [size, owner] = [pick(2, 2, 3), ownedBy("Job", name)];
  return pick(
    () => [pod(`${name}-0`, container(pick(2, 8)), ...common)],
    () => pods(name, 2 * size, container(4), owner, ...common),
    () => [group(name, size, 0, where), ...pods(name, size, inGroup(name), owner, ...common)],
    () => pods(name, size, make.inGang(name, size), owner, ...common),
    () => [make.driver(name, size, ...common)],
  )();
}

/** Whether the present rules would put a running application elsewhere, or reject it. */
function hasDisplaced({ shim: { book } }: HandoverCluster): boolean {
  return [...book.applications.values()].some(({ id, hasStarted, submission: sent }) => {
    const { queue, user, tags } = book.partition.applications.get(id)?.submission ?? {};
    if (!hasStarted || queue === undefined) return false;
    const identity = { ugi: { user }, queueName: sent.queueName, tags: grantedTagsOf(book, tags) };
    return !leadsTo(book, identity, queue);
  });
}

/** Returns at how many moments that was so. */
function play(seed: number): number {
  const pick = picker(`failovers ${seed}`);
  const cluster = new HandoverCluster(drawFile(pick));
  const keys = (isWanted) => [...cluster.objects].filter(isWanted).map(([key]) => key);
  const end = (name) => cluster.delete(...keys(([key]) => new RegExp(`${name}\\b`).test(key)));
  const jobs: string[] = [];
  let [displaced, serial] = [0, 0];
  const submit = () => {
    jobs.push(`job${serial++}`);
    cluster.add(...drawJob(pick, jobs.at(-1)));
  };
  const finish = () => jobs.length > 4 && end(jobs.splice(pick(0, 0, 1, 3), 1)[0]);
  const edits = [() => cluster.edit(drawFile(pick)), () => cluster.add(drawNamespace(pick))];
  for (let moment = 0; moment < moments; moment++) {
    pick(submit, submit, submit, finish, finish, ...edits)();
    // The owner of a victim gives up, so that no eviction is under way.
    for (let known = -1; known < cluster.evicted.length; cluster.wait(45_000)) {
      known = cluster.evicted.length;
      for (const name of cluster.evicted) end(/job\d+/.exec(name)[0]);
    }
    const [before, evictions] = [cluster.leaves, cluster.evicted.length];
    const context = `seed ${seed}, moment ${moment}`;
    const kept = ({ leaves }) =>
      Object.fromEntries(Object.keys(before).map((id) => [id, leaves[id]]));
    displaced += Number(hasDisplaced(cluster));
    cluster.changeLeader();
    expect(kept(cluster), context).toEqual(before);
    expect(cluster.evicted.slice(evictions), context).toEqual([]);
    expect(checkInvariants(cluster.shim.state), context).toEqual([]);
  }
  return displaced;
}

test("a new leader evicts nothing, rejects nothing, and keeps each application in its leaf", {
  ...costly,
  timeout: 60_000 * seeds.length,
}, () => {
  const displaced = seeds.reduce((sum, seed) => sum + play(seed), 0);
  expect(displaced).toBeGreaterThan((seeds.length * moments) / 4);
});
