// Counting rules out sets of victims before they are tried. It must never rule out one that fits.
import { afterEach, expect, test, vi } from "vitest";
import * as placeCohort from "../../../src/core/flow/planner/place-cohort.js";
import {
  ExhaustiveSearch,
  isHopeless,
} from "../../../src/core/flow/preemption/units/exhaustive-search.js";
import { VictimSearch } from "../../../src/core/flow/preemption/units/victim-search.js";
import { VictimSet } from "../../../src/core/flow/preemption/units/victim-set.js";
import { costly } from "../../support/tiers.js";
import { dice, hour, minute, nodesOf, racks, range, seeds } from "../support/cluster.js";
import { fairShare, SharedCluster, tenants } from "../support/shared-cluster.js";

afterEach(() => vi.restoreAllMocks());

const partition = { topologylevels: ["rack"] };
const inRack = { required: "rack" };
const withinQueue = { "preemption.withinqueue": "enabled" };

/** Starts a gang on given nodes: `trainers`, and `rollouts` of which it needs `min`. */
function elastic(cluster, id, queue, gang) {
  const { trainers, trainerSize = 8, rollouts, min, size = 1, ...options } = gang;
  const groups = [
    [trainers.length, trainerSize],
    [min, size],
  ].filter(([count]) => count > 0);
  cluster.together(() => {
    const on = [...trainers, ...rollouts];
    cluster.gang(id, queue, groups, { ...options, on, retry: false });
    const job = cluster.jobs.get(id);
    cluster.send(rollouts.slice(min).map((at) => cluster.ask(job, job.members.at(-1), false, at)));
  });
}

const rollouts = [4, 1];
test.each([
  ["a gang", "owner", [[2, 8]], { topology: inRack }],
  ["a task group", "owner", [[2, 8, {}, inRack], rollouts]],
  ["a task group within the queue", "rl", [[2, 8, {}, inRack], rollouts]],
  ["a segment", "owner", [[2, 8]], { topology: { segment: { size: 2, ...inRack } } }],
])("no set of surplus members is tried if %s would still lack a rack", (_, queue, groups, spec) => {
  const queues = tenants({ rl: 24, other: 24, owner: 24 }, withinQueue);
  const cluster = new SharedCluster(racks(4, 4), queues, { partition });
  const nodes = [3, 3, 4, 7, 7, 8].flatMap((node) => Array(4).fill(node));
  elastic(cluster, "a", "rl", { trainers: [1, 2], rollouts: nodes, min: 4 });
  elastic(cluster, "b", "other", { trainers: [5, 6], rollouts: [4, 8], min: 2, size: 4 });
  cluster.wait(2 * hour);
  const searches = vi.spyOn(VictimSearch.prototype, "run");
  const sets = vi.spyOn(ExhaustiveSearch.prototype, "trySetsOf");
  cluster.gang("waiting", queue, groups, { spec });
  cluster.wait(minute);
  expect(searches).toHaveBeenCalled();
  expect([cluster.evicted, sets.mock.calls.length]).toEqual([[], 0]);
});

test("a gang that may go whole frees the nodes of members that may not go alone", () => {
  const whole = { gpu: 8, vcore: 16 };
  const queues = tenants({ rl: { gpu: 2, vcore: 32 }, other: 4, owner: whole });
  const cluster = new SharedCluster(nodesOf(2, whole), queues);
  cluster.tasks("b", "other", 1, 4, { on: [1] });
  // The rollouts use only CPUs, which their queue does not borrow.
  const gang = { trainers: [1], trainerSize: 4, rollouts: [2, 2], min: 1, size: { vcore: 8 } };
  elastic(cluster, "a", "rl", gang);
  cluster.wait(2 * hour);
  cluster.gang("waiting", "owner", [[1, whole]]);
  cluster.wait(minute);
  expect([cluster.evicted, cluster.nodesOf("waiting")]).toEqual([["a", "a", "a"], ["n2"]]);
});

/** Elastic gangs on a few racks, and a gang with required domains. */
function playRandomSite(seed) {
  const { int, pick, oneIn } = dice(seed);
  const guarantees = { a: pick(0, 8, 16, 24), b: pick(0, 8, 16), owner: pick(0, 32, 32, 32) };
  const queues = tenants(guarantees, oneIn(2) ? withinQueue : {});
  const nodes = racks(int(1, 3), int(2, 3));
  const cluster = new SharedCluster(nodes, queues, { partition, root: oneIn(2) ? fairShare : {} });
  const gangs = range(int(1, 3)).map(() => ({ trainers: [], rollouts: [] }));
  for (const node of range(nodes.length).map((i) => i + 1)) {
    if (oneIn(3)) pick(...gangs).trainers.push(node);
    else for (const _ of range(pick(1, 2, 2))) pick(...gangs).rollouts.push(node);
  }
  for (const [i, gang] of gangs.entries()) {
    if (gang.rollouts.length + gang.trainers.length === 0) continue;
    const min = Math.min(gang.rollouts.length, int(1, 2));
    const spec = { disruption: pick("gang", "gang", "gang", "member") };
    elastic(cluster, `v${i}`, pick("a", "b"), { ...gang, min, size: 4, spec, priority: int(0, 1) });
  }
  cluster.wait(2 * hour);
  const group = (count) => [count, pick(4, 8), {}, pick(inRack, inRack, { preferred: "rack" })];
  const [groups, spec] = pick(
    [[group(int(1, 3)), group(int(1, 2))]],
    [[group(2), group(2)]],
    [[group(1), [...group(1), "g0"], [1, 4]]],
    [[[int(2, 3), pick(4, 8)]], { topology: inRack }],
    [[[pick(2, 4), pick(4, 8)]], { topology: { segment: { size: 2, ...inRack } } }],
    [[[1, 8, {}, inRack]], { minResources: { gpu: pick(12, 16) } }],
  );
  cluster.gang("waiting", pick("owner", "owner", "a"), groups, { spec, priority: 1 });
  cluster.wait(minute);
}

test("B-12 the bound rules out no victims that a search without it finds", {
  ...costly,
  timeout: 900_000,
}, () => {
  // Without the bound, every gang counts as gone and no domain is required.
  let isBounded = false;
  const { listHoldingParts } = placeCohort;
  vi.spyOn(placeCohort, "listHoldingParts").mockImplementation((transaction, cohort, scope) =>
    isBounded ? listHoldingParts(transaction, cohort, scope) : [scope],
  );
  const { unitOf } = VictimSet.prototype;
  vi.spyOn(VictimSet.prototype, "unitOf").mockImplementation(function (member, when) {
    return when && !isBounded ? {} : unitOf.call(this, member, when);
  });
  // Most victims are found before the bound is asked, so ask it before every search.
  const seen = new Set();
  let seed = 0;
  const { run } = VictimSearch.prototype;
  vi.spyOn(VictimSearch.prototype, "run").mockImplementation(function () {
    const { victims, demand, transaction } = this;
    let [without, within, hopeless] = [false, false, false];
    victims.probe(() => {
      // The exhaustive search runs only after a refusal, which `probe` then forgets.
      victims.recordRefusal();
      [without, within] = [false, true].map((each) => {
        isBounded = each;
        const checkpoint = transaction.checkpoint();
        const isFound = new ExhaustiveSearch(victims, demand, () => this.fits()).run();
        transaction.rollback(checkpoint);
        return isFound;
      });
      hopeless = isHopeless(victims, demand);
      return false;
    });
    isBounded = false;
    const outcome = run.call(this);
    const isFound = typeof outcome !== "string";
    const isWrong = (without && !within) || (isFound && hopeless);
    seen.add(isWrong ? `wrong: seed ${seed}` : hopeless ? "hopeless" : `found: ${within}`);
    return outcome;
  });
  for (seed of seeds(600)) playRandomSite(seed);
  expect([...seen].sort()).toEqual(["found: false", "found: true", "hopeless"]);
});
