import { expect, test } from "vitest";
import { soak } from "../support/soak.js";
import { costly } from "../support/tiers.js";

test(
  "L-01, C-150, Q-117 whatever comes to a contested cluster, it stays sound",
  costly,
  async () => {
    const tally = await soak({ commands: 10_000, perCluster: 60, seed: 2021 });
    const kinds = ["reservation", "takeover", "preemption", "guarantee", "quota"];
    expect(kinds.filter((kind) => !tally.has(kind))).toEqual([]);
  },
);
