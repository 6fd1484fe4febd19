import { expect, test } from "vitest";
import { advance } from "../../../src/core/advance.js";
import type { Request } from "../../../src/core/contract/input.js";
import { createState } from "../../../src/core/create-state.js";
import { peekIndex } from "../../../src/core/index/index-cache.js";
import { aNode, anApplication, anAsk, aRelease } from "../../../src/testing/index.js";
import { footprint } from "../../soak/footprint.js";
import { slow } from "../../support/tiers.js";
import { openConfig } from "../flow/queue/world.js";

const minute = 60_000;

/** What is there after so many rounds; between two of them nothing is left but the cluster. */
function sizeAfter(rounds: number, round: (i: number) => readonly Request[]): number {
  const config = openConfig("{name: tag, value: namespace, create: true}", "parent: true");
  let state = createState({ profile: "classic", config, caps: { finishedRecords: 0 } });
  const say = (...requests: readonly Request[]) => {
    state = advance(state, { requests }, state.now + minute).state;
  };
  say(aNode("n1", "m=9"));
  for (let i = 100; i < 100 + rounds; i++) {
    for (const request of round(i)) say(request);
    say();
  }
  return footprint([state, peekIndex(state)]);
}

const job = (i: number, size = "m=1") => [
  anApplication("x", { queueName: "", tags: { namespace: `s${i}` }, ugi: { user: `u${i}` } }),
  anAsk("x", `k${i}`, size),
  aRelease("x", `k${i}`),
];

test.each([
  ["a queue that was made for one job, and its user", (i: number) => job(i)],
  [
    "a node",
    (i: number) => [
      aNode(`n${i}`, "m=9"),
      ...job(i, "m=9"),
      { kind: "node", nodeID: `n${i}`, action: "DECOMISSION" } as const,
    ],
  ],
])("S-64 nothing remembers %s", slow, (_, round) => {
  expect(sizeAfter(60, round)).toBe(sizeAfter(20, round));
});
