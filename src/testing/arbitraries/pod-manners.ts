import * as fc from "fast-check";
import type { PodManners } from "../fake-pods.js";

/** Options for `FakePods`: delayed, duplicated and reordered terminations. */
export const podManners: fc.Arbitrary<PodManners> = fc
  .record({
    seed: fc.nat(),
    slowest: fc.constantFrom(0, 1000, 60_000),
    toldTwice: fc.constantFrom(0, 30, 100),
    longest: fc.constantFrom(null, 5000, 300_000),
  })
  .map(({ seed, slowest, toldTwice, longest }) => ({
    seed,
    toldTwice,
    delay: { min: 0, max: slowest },
    ...(longest === null ? {} : { runsFor: { min: 1, max: longest } }),
  }));
