import { expect } from "vitest";
import { testMany } from "../../support/tiers.js";
import { dice, range, seeds, selecting } from "../support/cluster.js";
import { TreeCluster } from "../support/tree-cluster.js";

const racks = ["ax", "ay", "bx", "by"];
const domainOf = (level, rack) => rack.slice(0, { zone: 1, rack: 2 }[level] ?? 0);

/** Up to six leaves on three levels. Siblings are often alike, as replicas are. */
function randomTree({ int, pick, oneIn }) {
  const groups = [];
  const topology = (...levels) => {
    const required = pick(undefined, undefined, ...levels);
    return required && { topology: { required } };
  };
  const minimums = (children) => ({
    minGroups: int(oneIn(4) ? 0 : 1, children),
    ...(oneIn(3) && { minTotalMembers: int(1, 4) }),
  });
  const leaf = () => {
    const minMember = pick(0, 1, 1, 1, 2, 2);
    const asks = Math.max(0, minMember + pick(0, 0, 0, 1, -1));
    const zone = pick(undefined, undefined, undefined, "a", "b");
    return { minMember, asks, size: pick(3, 4, 5, 8), zone, ...topology("rack", "zone") };
  };
  const add = (fields, parent) => {
    const group = { ...fields, name: `g${groups.length}`, ...(parent && { parent }) };
    groups.push(group);
    return group.name;
  };
  const top = int(2, 3);
  const [common, inner] = [leaf(), { minMember: 0, asks: 0, ...minimums(2), ...topology("zone") }];
  const [areAlike, first, second] = [oneIn(2), leaf(), leaf()];
  for (const _ of range(top)) {
    if (oneIn(2)) add(areAlike ? common : leaf());
    else {
      const parent = add(areAlike ? inner : { ...inner, ...minimums(2) });
      for (const child of [first, oneIn(3) ? first : second])
        add(areAlike ? child : leaf(), parent);
    }
  }
  return { groups, root: { ...minimums(top), ...topology("zone") } };
}

/** The members that count for a group, or -1 if it is not satisfied. */
function countIn(groups, group, members) {
  const children = groups.filter(({ parent }) => parent === group.name);
  const counts = children.map((child) => countIn(groups, child, members)).filter((n) => n >= 0);
  const own = members.filter((member) => member.group === group).length;
  const total = counts.reduce((sum, count) => sum + count, own);
  const { minMember = 0, minGroups = 0, minTotalMembers = 0 } = group;
  return own >= minMember && counts.length >= minGroups && total >= minTotalMembers ? total : -1;
}

/** Tries every node, and none, for every pending ask within a group. */
function canSatisfy({ groups, pathOf, nodes, quota }, subgang, running) {
  const asks = groups
    .filter((group) => pathOf(group).includes(subgang))
    .flatMap((group) =>
      range(group.asks - running.filter((m) => m.group === group).length).map(() => group),
    );
  const place = (i, members, from) => {
    if (countIn(groups, subgang, members) >= 0) return true;
    if (countIn(groups, subgang, [...members, ...asks.slice(i).map((group) => ({ group }))]) < 0)
      return false;
    const group = asks[i];
    const next = asks.lastIndexOf(group) + 1;
    return (
      nodes.some((node, at) => {
        const more = [...members, { group, node }];
        if (at < from || !isValid({ pathOf, quota }, more)) return false;
        return place(i + 1, more, i + 1 === next ? 0 : at);
      }) || place(next, members, 0)
    );
  };
  return place(0, running, 0);
}

/** Whether the last member breaks no capacity, quota, selector or required level. */
function isValid({ pathOf, quota }, members) {
  const { group, node } = members.at(-1);
  const sum = (some) => some.reduce((total, member) => total + member.group.size, 0);
  const isTogether = (outer) => {
    const level = outer.topology?.required;
    const mates = members.filter((member) => pathOf(member.group).includes(outer));
    return mates.every((mate) => domainOf(level, mate.node.rack) === domainOf(level, node.rack));
  };
  return (
    sum(members) <= quota &&
    sum(members.filter((member) => member.node === node)) <= 8 &&
    node.rack.startsWith(group.zone ?? "") &&
    pathOf(group).every(isTogether)
  );
}

testMany(seeds(200))("B-51 a tree starts whatever exhaustive search can start: seed %i", (seed) => {
  const random = dice(seed);
  const { groups, root } = randomTree(random);
  const nodes = range(random.int(1, 5)).map(() => ({ rack: random.pick(...racks) }));
  const quota = random.pick(12, 20, 99, 99);
  const cluster = new TreeCluster(nodes.map(({ rack }) => rack).join(" "), {
    a: { max: { gpu: quota } },
  });
  cluster.tree(
    groups.map(({ zone, ...group }) => ({ ...group, tags: zone && selecting({ zone }) })),
    { ...root, disruption: random.pick("gang", "member") },
  );
  const pathOf = (group) =>
    group === root
      ? [root]
      : [...pathOf(groups.find(({ name }) => name === group.parent) ?? root), group];
  const running = groups.flatMap((group) =>
    cluster
      .membersOf(group.name)
      .map(([, id]) => ({ group, node: nodes[Number(id.slice(1)) - 1] })),
  );
  const world = { groups, pathOf, nodes, quota };
  expect(running.filter((_, i) => !isValid(world, running.slice(0, i + 1)))).toEqual([]);
  const isSatisfied = (group) => countIn(groups, group, running) >= 0;
  expect(running.flatMap(({ group }) => pathOf(group)).every(isSatisfied)).toBe(true);
  const subgangs = [root, ...groups].filter(
    (group) => pathOf(group).find((each) => !isSatisfied(each)) === group,
  );
  expect(subgangs.filter((subgang) => canSatisfy(world, subgang, running))).toEqual([]);
  const waiting = groups.filter(({ name, asks }) => cluster.membersOf(name).length < asks);
  expect(waiting.filter(({ name }) => cluster.reasonOf(name) === undefined)).toEqual([]);
});
