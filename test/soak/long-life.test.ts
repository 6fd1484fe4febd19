import { expect, test } from "vitest";
import { peekIndex } from "../../src/core/index/index-cache.js";
import { allProfiles } from "../core/flow/queue/world.js";
import { fewerInCI, slow } from "../support/tiers.js";
import { ClusterLife } from "./cluster-life.js";
import { footprint } from "./footprint.js";

/** Few, so that there are as many from early on. */
const caps = { finishedRecords: 200, rejectedRecords: 50 };

/** How many objects a state and its index consist of, on average over a while. */
function usualSize(life: ClusterLife, from: number, to: number): number {
  const moments = 8;
  const sizes = Array.from({ length: moments }, (_, i) => {
    life.liveUntil(from + ((to - from) * (i + 1)) / moments);
    return footprint([life.state, peekIndex(life.state)]);
  });
  return sizes.reduce((sum, size) => sum + size) / moments;
}

test.each(fewerInCI(allProfiles.toReversed()))(
  "S-64 %s: a state and its index do not grow with what has been",
  slow,
  (profile) => {
    const size = { machines: 30, owners: 60, services: 5 };
    const life = new ClusterLife({ ...size, profile, caps, choices: { keepsRejected: true } });
    life.liveUntil(4000);
    life.reload();
    life.restart();
    const early = usualSize(life, 5000, 9000);
    const late = usualSize(life, 21_000, 25_000);
    expect(late / early).toBeLessThan(1.1);
    expect(late / early).toBeGreaterThan(0.9);
  },
);
