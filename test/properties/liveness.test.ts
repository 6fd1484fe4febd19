import * as fc from "fast-check";
import { test } from "vitest";
import { LivelyRun } from "../support/lively-run.js";
import { livelyCommands, livelyWays, livelyWorldsOf } from "../support/lively-worlds.js";
import { checkProperty, sampled } from "../support/tiers.js";

const commands = fc.commands(livelyCommands, { maxCommands: 40, size: "max" });

for (const way of livelyWays) {
  const name = `${way.profile}, gate ${way.startGate}`;
  test(`L-10 to L-18, C-262 nothing waits for ever (${name})`, sampled, async () => {
    await checkProperty(
      fc.property(livelyWorldsOf(way), commands, (world, chosen) => {
        const run = new LivelyRun(world);
        fc.modelRun(() => ({ model: {}, real: run }), chosen);
        run.comeToRest();
      }),
      { numRuns: 250, seed: 2021 },
    );
  });
}
