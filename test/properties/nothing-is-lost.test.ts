import * as fc from "fast-check";
import { expect, test } from "vitest";
import type { Request } from "../../src/core/contract/input.js";
import type { SchedulerState } from "../../src/core/model/state.js";
import { missingConfirmations, resources } from "../../src/testing/index.js";
import { Script } from "../reference/script.js";
import { shimCommands, worlds } from "../support/commands.js";
import { checkProperty, sampled } from "../support/tiers.js";

/** Worlds in which only room can hold an ask back: no quotas, and no gate (L-17). */
const openScripts = fc
  .tuple(
    worlds.filter((world) => world.startGate === "off"),
    fc.array(fc.oneof(...shimCommands), { maxLength: 40, size: "max" }),
  )
  .map(([world, commands]) => {
    const queues = ["root.p parent", "root.p.a", "root.p.b", "root.c"];
    return new Script({ ...world, queues }, commands);
  });

const bigNode: Request = {
  kind: "node",
  nodeID: "big",
  action: "CREATE",
  schedulableResource: resources("memory=1000 gpu=1000"),
};

test(
  "G-33 with enough capacity and all releases confirmed, no ask stays pending",
  sampled,
  async () => {
    await checkProperty(
      fc.property(openScripts, (script) => {
        let { state } = script.play();
        state = script.advance(state, { requests: [bigNode] }, state.now).state;
        for (let round = 0; round < 100 && missingConfirmations(state).length > 0; round++) {
          const requests = missingConfirmations(state);
          state = script.advance(state, { requests }, state.now).state;
        }
        expect(missingConfirmations(state)).toEqual([]);
        expect(asksOf(state)).toEqual([]);
      }),
      { numRuns: 200, seed: 2021 },
    );
  },
);

function asksOf({ partitions }: SchedulerState): string[] {
  return partitions.flatMap(({ applications }) =>
    [...applications.rows()].flatMap(({ id, state, asks }) =>
      [...asks.keys()].map((key) => `${id} ${state} ${key}`),
    ),
  );
}
