import { expect, test } from "vitest";
import { seeds } from "../batch/cluster.js";
import { generate } from "./generate.js";
import { simulate } from "./simulate.js";

test.each(seeds(60))("the promises hold: npm run test:simulation -- --seed %i", (seed) => {
  expect(simulate(generate(seed).scenario).violations).toEqual([]);
});
