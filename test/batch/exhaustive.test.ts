import { expect, test } from "vitest";
import { slow } from "../support/tiers.js";
import {
  affinity,
  Cluster,
  dice,
  guaranteed,
  range,
  second,
  seeds,
  selecting,
  stopMs,
} from "./support/cluster.js";
import { fitsExhaustively } from "./support/exhaustive.js";

/** A small busy cluster, and a gang with mixed sizes, selectors and affinity. */
function randomCase(seed) {
  const { int, pick, oneIn } = dice(seed);
  const nodes = range(int(2, 6)).map((i) => ({
    size: { gpu: int(3, 9), vcore: int(4, 9) },
    attributes: { rack: pick("x", "y"), disk: pick("ssd", "hdd"), host: `h${i}` },
  }));
  const rule = pick(null, null, "podAffinity", "podAntiAffinity", "topology");
  const groups = pick(
    [8],
    [3],
    [1, 3],
    [2, 2],
    [4, 4],
    [1, 2, 3],
    [1, 1, 1, 1, 1],
    [2, 2, 2, 2],
  ).map((most) => ({
    count: int(1, most),
    size: { gpu: int(1, 5), vcore: int(1, 3) },
    disk: oneIn(4) ? "ssd" : undefined,
  }));
  const free = nodes.map(({ size }) => ({ ...size }));
  const running = range(int(0, 7)).flatMap((i) => {
    const size = { gpu: int(1, 4), vcore: 1 };
    const on = [...new Set(range(pick(1, 1, 2)).map(() => int(0, nodes.length - 1)))];
    if (on.some((at) => free[at].gpu < size.gpu || free[at].vcore < 1)) return [];
    for (const at of on) free[at] = { gpu: free[at].gpu - size.gpu, vcore: free[at].vcore - 1 };
    return [{ id: `v${i}`, size, on, priority: oneIn(5) ? 9 : 0, gpus: size.gpu * on.length }];
  });
  return { nodes, rule, groups, running, guarantee: pick(0, int(1, 10)) };
}

function oracleFor({ nodes, rule, groups, running }) {
  const members = groups.flatMap((group) => Array(group.count).fill(group));
  const isAllowed = (chosen) => {
    const { rack, disk } = nodes[chosen.at(-1)].attributes;
    if ((members[chosen.length - 1].disk ?? disk) !== disk) return false;
    if (rule === "podAntiAffinity") return new Set(chosen).size === chosen.length;
    return rule === null || nodes[chosen[0]].attributes.rack === rack;
  };
  const fitsWithout = (victims, only?) => {
    const free = nodes.map(({ size }) => ({ ...size }));
    for (const { on, size } of running.filter((job) => !victims.includes(job)))
      for (const at of on) free[at] = { gpu: free[at].gpu - size.gpu, vcore: free[at].vcore - 1 };
    return fitsExhaustively(
      free,
      members.map(({ size }) => size),
      (chosen) =>
        isAllowed(chosen) &&
        (only === undefined || only[chosen.length - 1] === `h${chosen.at(-1)}`),
    );
  };
  return fitsWithout;
}

const gpusOf = (jobs) => jobs.reduce((sum, { gpus }) => sum + gpus, 0);
const subsetsOf = (items) =>
  items.reduce((sets, item) => sets.flatMap((set) => [set, set.concat(item)]), [[]]);

/** The queue is above its guarantee until its last victim goes. */
const isLegal = ({ running, guarantee }, victims) =>
  victims.length === 0 ||
  (victims.every(({ priority }) => priority === 0) &&
    gpusOf(running) - gpusOf(victims) + Math.max(...victims.map(({ gpus }) => gpus)) > guarantee);

function play({ nodes, rule, groups, running, guarantee }, placeholders) {
  const cluster = new Cluster(
    nodes,
    { a: guaranteed(100), b: guaranteed(guarantee) },
    { constraints: true, placeholders },
  );
  for (const { id, size, on, priority } of running)
    cluster.gang(id, "b", [[on.length, size]], { on: on.map((at) => at + 1), priority });
  const tagsOf = (selector) =>
    rule?.startsWith("pod")
      ? affinity(rule, "g", rule === "podAffinity" ? "rack" : "host", selector)
      : selector && selecting(selector);
  const spec = rule === "topology" ? { topology: { required: "rack" } } : undefined;
  cluster.gang(
    "g",
    "a",
    groups.map(({ count, size, disk }) => [count, size, tagsOf(disk && { disk })]),
    { spec },
  );
  cluster.wait(30 * second + stopMs);
  return cluster;
}

test("B-10 to B-14 the planner and the victims agree with an exhaustive search", {
  ...slow,
  timeout: 900_000,
}, () => {
  const seen = new Set();
  const faults = seeds(250).flatMap((seed) => {
    const input = randomCase(seed);
    const fitsWithout = oracleFor(input);
    const cluster = play(input, seed % 4 === 0);
    const victims = input.running.filter(({ id }) => cluster.evicted.includes(id));
    const isFeasible =
      fitsWithout(input.running) &&
      subsetsOf(input.running).some((set) => isLegal(input, set) && fitsWithout(set));
    seen.add(`${isFeasible} ${victims.length > 0}`);
    return Object.entries({
      "starts if feasible":
        cluster.running("g") === (isFeasible ? cluster.jobs.get("g").members.length : 0),
      "valid placement": isFeasible
        ? fitsWithout(victims, cluster.labelsOf("g", "host"))
        : victims.length === 0,
      "legal victims":
        isLegal(input, victims) && victims.every(({ id }) => cluster.running(id) === 0),
      "no spare victim": victims.every(
        (spared) => !fitsWithout(victims.filter((each) => each !== spared)),
      ),
    }).flatMap(([law, holds]) => (holds ? [] : [`seed ${seed}: ${law}`]));
  });
  expect(faults).toEqual([]);
  expect(seen.size).toBe(3);
});

function randomTree(seed) {
  const { int, pick, oneIn } = dice(seed);
  const nodes = range(int(3, 8)).map((i) => ({
    size: { gpu: int(1, 5), vcore: 9 },
    attributes: {
      host: `${i}`,
      ...(!oneIn(12) && { block: pick("A", "B"), rack: pick("x", "y", "z") }),
    },
  }));
  const groups = pick([7], [7], [3, 3], [2, 2, 2]).map((most) => [
    int(1, most),
    { gpu: pick(1, 1, 2, 3), vcore: 1 },
    {},
    most < 7 && oneIn(2) ? { required: "rack" } : undefined,
  ]);
  const isEven =
    groups.every((group) => !group[3]) && groups.reduce((sum, [count]) => sum + count, 0) % 2 === 0;
  const topology = {
    required: pick("rack", "block", "block", undefined),
    preferred: pick("rack", undefined),
    segment: isEven && oneIn(2) ? { size: 2, required: "rack" } : undefined,
  };
  return { nodes, groups, topology };
}

test("B-40, B-41 topology placement agrees with an exhaustive search", {
  ...slow,
  timeout: 900_000,
}, () => {
  const faults = seeds(300).flatMap((seed) => {
    const { nodes, groups, topology } = randomTree(seed);
    const members = groups.flatMap((group) => Array(group[0]).fill(group));
    const domainOf = (at, level) => {
      const { block, rack } = nodes[at].attributes;
      return block && (level === "block" ? block : block + rack);
    };
    const isAllowed = (chosen) => {
      const i = chosen.length - 1;
      const shares = (level, other) =>
        level === undefined ||
        (domainOf(chosen[i], level) ?? null) === domainOf(chosen[other], level);
      return (
        shares(topology.required, 0) &&
        shares(members[i][3]?.required, members.indexOf(members[i])) &&
        shares(topology.segment?.required, i - (i % 2))
      );
    };
    const fits = (also) =>
      fitsExhaustively(
        nodes.map(({ size }) => size),
        members.map(([, size]) => size),
        (chosen) => isAllowed(chosen) && also(chosen),
      );
    const cluster = new Cluster(nodes, undefined, {
      partition: { topologyLevels: ["block", "rack"] },
    });
    cluster.gang("g", "a", groups, { spec: { topology } });
    const used = cluster.labelsOf("g", "host").map(Number);
    if (used.length === 0) return fits(() => true) ? [`seed ${seed}: did not start`] : [];
    if (!fits((chosen) => chosen.at(-1) === used[chosen.length - 1]))
      return [`seed ${seed}: invalid`];
    const count = (chosen, level) => new Set(chosen.map((at) => domainOf(at, level))).size;
    const isLabelled = (chosen) => chosen.every((at) => domainOf(at, "rack"));
    const isBetter = (chosen) =>
      isLabelled(chosen) &&
      count(chosen, "block") === 1 &&
      (count(used, "block") > 1 || count(chosen, "rack") < count(used, "rack"));
    return topology.preferred && groups.length === 1 && fits(isBetter)
      ? [`seed ${seed}: too many domains`]
      : [];
  });
  expect(faults).toEqual([]);
});

test("B-40 nested topology requests agree with an exhaustive search", {
  ...slow,
  timeout: 900_000,
}, () => {
  const outcomes = seeds(100).map((seed) => {
    const { nodes } = randomTree(seed);
    const { int, pick, oneIn } = dice(seed + 1e6);
    const groups = range(4).map((g) => ({
      count: int(g < 2 ? 0 : 1, 2),
      size: { gpu: pick(1, 2, 3), vcore: 1 },
      required: pick("block", "rack", undefined),
      parent: g === 0 || oneIn(4) ? undefined : int(0, g - 1),
    }));
    const around = (group) => (group ? [group, ...around(groups[group.parent])] : []);
    const members = groups.flatMap((group) => Array(group.count).fill(group));
    const isAllowed = (chosen) =>
      around(members[chosen.length - 1]).every((scope) => {
        const first = members.findIndex((member) => around(member).includes(scope));
        const [a, b] = [chosen.at(-1), chosen[first]].map((at) => nodes[at].attributes);
        return (
          !scope.required ||
          (a.block && a.block === b.block && a[scope.required] === b[scope.required])
        );
      });
    const cluster = new Cluster(nodes, undefined, {
      partition: { topologyLevels: ["block", "rack"] },
    });
    cluster.gang(
      "g",
      "a",
      groups.map(({ count, size, required, parent }) => [
        count,
        size,
        {},
        { required },
        parent === undefined ? undefined : `g${parent}`,
      ]),
    );
    const used = cluster.labelsOf("g", "host").map(Number);
    if (used.length > 0)
      return used.every((_, i) => isAllowed(used.slice(0, i + 1)))
        ? "starts"
        : `seed ${seed}: invalid`;
    const [free, sizes] = [nodes, members].map((all) => all.map(({ size }) => size));
    return fitsExhaustively(free, sizes, isAllowed) ? `seed ${seed}: did not start` : "waits";
  });
  expect(new Set(outcomes)).toEqual(new Set(["starts", "waits"]));
});
