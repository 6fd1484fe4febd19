import { readdirSync, readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { seeds } from "../batch/support/cluster.js";
import { fewerInCI, slow, testMany } from "../support/tiers.js";
import { generate } from "./generate.js";
import { capacityFeatureOdds } from "./generate-capacity.js";
import { evictionFeatureOdds } from "./generate-evictions.js";
import { treeFeatureOdds } from "./generate-trees.js";
import { simulate } from "./simulate.js";

/** Each reaches a rare combination of features that a small sample misses. */
const rare = [
  235, 256, 336, 396, 403, 432, 1150, 1229, 1504, 1637, 1663, 1684, 1987, 2094, 2530, 2572, 2650,
  3414, 4173, 5307, 6367, 7538, 7558, 7813, 14850, 15464, 16476, 18903,
];

const treeFeatures = Object.keys(treeFeatureOdds);
const afterTrees = [...Object.keys({ ...evictionFeatureOdds, ...capacityFeatureOdds }), "drivers"];
const later = [...treeFeatures, ...afterTrees];

testMany(rare)(`the promises hold: --seed %i --without ${later}`, slow, (seed) => {
  expect(simulate(generate(seed, [], later).scenario).violations).toEqual([]);
});

const cases = new URL("cases/", import.meta.url);

testMany(readdirSync(cases))("the promises hold: --case test/simulation/cases/%s", slow, (name) => {
  const scenario = JSON.parse(readFileSync(new URL(name, cases), "utf8"));
  expect(simulate(scenario).violations).toEqual([]);
});

const contested = "trees,gangs,guarantees,restores";
const placed = `${contested},topology,replacements,consolidation,elastic,podFilters`;

test.each([
  [2433, `${contested},edits`],
  ...[5959, 6088, 6460, 6554, 6912].map((seed): [number, string] => [seed, placed]),
])(
  `the promises hold: --seed %i --with %s --without modern,${afterTrees}`,
  slow,
  (seed, features) => {
    expect(
      simulate(generate(seed, features.split(","), ["modern", ...afterTrees]).scenario).violations,
    ).toEqual([]);
  },
);

testMany(fewerInCI(seeds(20)))(
  `the promises hold: --seed %i --with ${treeFeatures}`,
  slow,
  (seed) => {
    expect(simulate(generate(seed, treeFeatures).scenario).violations).toEqual([]);
  },
);

const capacityFeatures = Object.keys(capacityFeatureOdds);

testMany(fewerInCI(seeds(12)))(
  `the promises hold: --seed %i --with ${capacityFeatures}`,
  slow,
  (seed) => {
    expect(simulate(generate(seed, capacityFeatures).scenario).violations).toEqual([]);
  },
);

/** Both plans of plans.ts run the seeds in between. */
const everyTenth = (count: number) => seeds(count).filter((seed) => seed % 10 === 0);

test.each(everyTenth(60))(
  "the promises hold: npm run test:simulation -- --seed %i",
  slow,
  (seed) => {
    expect(simulate(generate(seed).scenario).violations).toEqual([]);
  },
);

test.each(everyTenth(12))(
  "the fast path equals the reference: --seed %i --with dense",
  slow,
  (seed) => {
    expect(simulate(generate(seed, ["dense"]).scenario).violations).toEqual([]);
  },
);

test.each(everyTenth(12))(
  "gangs that lose nodes are repaired: --seed %i --with repairs",
  (seed) => {
    expect(simulate(generate(seed, ["repairs"]).scenario).violations).toEqual([]);
  },
);

test("wakeAt does not depend on the victims that a search has read: --seed 111", slow, () => {
  expect(simulate(generate(111, [], afterTrees).scenario).violations).toEqual([]);
});

test.each([921, 1054, 1363])(
  "holders in several flavors: --seed %i --with dense --without drivers",
  slow,
  (seed) => {
    expect(simulate(generate(seed, ["dense"], ["drivers"]).scenario).violations).toEqual([]);
  },
);

testMany(
  Object.entries({
    dynamicQueues: 3,
    bursts: 3,
    postponed: 3,
    victims: 5,
    knownEnds: 5,
    spark: 10,
    loneDrivers: 3,
  }).flatMap(([feature, count]) =>
    seeds(count).map((seed): [number, string] => [seed + 1, feature]),
  ),
)("the promises hold: --seed %i --with %s", (seed, feature) => {
  expect(simulate(generate(seed, [feature]).scenario).violations).toEqual([]);
});
