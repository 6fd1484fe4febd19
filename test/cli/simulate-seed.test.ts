import { expect, test } from "vitest";
import { ganger } from "../support/cli.js";
import { Folder } from "../support/folder.js";
import { slow } from "../support/tiers.js";

const path = new Folder().file(
  "drawn.yaml",
  `
settings: { seed: 3 }
nodes: [{ name: n, capacity: { gpu: 4 } }]
defaults: { tags: { namespace: lab }, runTime: { exponential: 1h }, size: { gpu: 1 } }
applications: [{ name: a, count: 20, members: 1, every: { exponential: 10m } }]
`,
);

test("--seed overrides the scenario's seed", slow, () => {
  const [own, same, other] = [[], ["--seed", "3"], ["--seed", "4"]].map((seed) => {
    const { code, stdout } = ganger("simulate", path, "--json", ...seed);
    return { code, ...JSON.parse(stdout) };
  });
  expect(own).toMatchObject({ code: 0, done: 20, seed: 3 });
  expect(same).toEqual(own);
  expect(other).toMatchObject({ code: 0, done: 20, seed: 4 });
  expect(other.total.hours).not.toBe(own.total.hours);
});
