import { describe, expect, test } from "vitest";
import { advance } from "../../../../src/core/advance.js";
import type { Request } from "../../../../src/core/contract/input.js";
import { createState } from "../../../../src/core/create-state.js";
import { checkInvariants } from "../../../../src/core/model/invariants.js";
import {
  aConfig,
  aGang,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  aPlaceholder,
  aRelease,
} from "../../../../src/testing/index.js";

function play(...calls: readonly (readonly Request[])[]) {
  const start = createState({ profile: "classic", config: aConfig("root.a") });
  const first = advance(start, { requests: [aNode("n1", "m=4")] }, 0);
  return calls.reduce((last, requests) => {
    const next = advance(last.state, { requests }, 0);
    expect(checkInvariants(next.state)).toEqual([]);
    return next;
  }, first);
}

describe("quantities near the safe integer limit", () => {
  const half = 2 ** 52 + 1;

  test("G-86 an allocation that is sent again changes nothing and is not counted twice", () => {
    const known = anAllocation("app", "k", `m=${half}`, "n1");
    const { response } = play([anApplication("app"), known], [known]);
    expect(response.rejectedAllocations).toEqual([]);
    expect(response.ignored.map(({ code }) => code)).toEqual(["NO_CHANGE"]);
  });

  test("G-86 the same with a node that brings it", () => {
    const { kind: _, ...existing } = anAllocation("app", "k", `m=${half}`, "n2");
    const known = anAllocation("app", "k", `m=${half}`, "n1");
    const node = aNode("n2", "m=1", { existingAllocations: [existing] });
    const { response } = play([anApplication("app"), known], [node]);
    expect(response.rejectedNodes).toEqual([]);
    expect(response.acceptedNodes).toHaveLength(1);
  });

  test("Q-06 an ask or allocation that no double holds exactly is rejected by itself", () => {
    const odd = { m: 2 ** 53 };
    const { response, state } = play(
      [anApplication("app")],
      [
        anAsk("app", "k-1", "m=1", { resourceAsk: odd }),
        anAllocation("app", "k-2", "m=1", "n1", { resourcePerAlloc: odd }),
        anAsk("app", "k-3", "m=9"),
      ],
    );
    const codes = response.rejectedAllocations.map(({ code }) => code);
    expect(codes).toEqual(["QUANTITY_OVERFLOW", "QUANTITY_OVERFLOW"]);
    expect(state.partitions[0]?.applications.get("app")?.pending).toEqual({ m: 9 });
  });

  test("L-20 totals beyond what a double holds are exact again when they come down", () => {
    const most = Number.MAX_SAFE_INTEGER;
    const keys = ["k-1", "k-2", "k-3"];
    const asks = keys.map((key) => anAsk("app", key, `m=${most}`));
    const allocations = keys.map((key) => anAllocation("old", key, `m=${most}`, "n1"));
    const { response, state } = play(
      [anApplication("app"), anApplication("old"), anAsk("app", "k-0", "m=5")],
      [...asks, ...allocations, anAllocation("old", "k-0", "m=3", "n1")],
      keys.flatMap((key) => [
        aRelease("old", key),
        { ...aRelease("app", key), kind: "releaseAsk" },
      ]),
    );
    expect(response.ignored).toEqual([]);
    const root = state.partitions[0]?.queues.get("root");
    expect(root).toMatchObject({ allocated: { m: 3 }, pending: { m: 5 } });
  });

  test("a gang's placed total never exceeds its announced size", () => {
    const again = (n: number) => [
      aPlaceholder("g", `ph-${n}`, "m=3", "tg"),
      aRelease("g", `ph-${n}`),
    ];
    const { state } = play(
      [aGang("g", "m=4"), ...again(0).slice(0, 1)],
      [aRelease("g", "ph-0"), aPlaceholder("g", "ph-1", "m=3", "tg")],
      [aRelease("g", "ph-1"), aPlaceholder("g", "ph-2", "m=3", "tg")],
    );
    const app = state.partitions[0]?.applications.get("g");
    expect(app?.placeholdersPlaced).toEqual({ m: 4 });
  });
});
