import { describe, expect, test } from "vitest";
import {
  advance,
  checkInvariants,
  createState,
  listAllocations,
  type Request,
} from "../../../../src/index.js";
import {
  aConfig,
  aForeign,
  aGang,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  aPlaceholder,
  aRelease,
} from "../../../../src/testing/index.js";

const inGroup = { taskGroupName: "w" };
const asks = ["a", "b"].map((key) => anAsk("job", key, "gpu=4", inGroup));

describe.each(["batch", "modern"] as const)("G-36 under %s", (profile) => {
  /** Requests that arrive just before the first confirmation. */
  let duringRelease: Request[] = [];

  /** Two placeholders of 4 fill n1. Returns the nodes of the members after these calls. */
  function play(...calls: Request[][]): string {
    const placeholders = ["p", "q"].map((key) => aPlaceholder("job", key, "gpu=4", "w"));
    let state = createState({ config: aConfig(), profile });
    for (const call of [[aNode("n1", "gpu=8"), aGang("job", "gpu=8"), ...placeholders], ...calls])
      for (let requests = call; requests.length > 0;) {
        const next = advance(state, { requests }, state.now + 1000);
        state = next.state;
        expect(checkInvariants(state)).toEqual([]);
        requests = next.response.releasedAllocations
          .filter(({ terminationType }) => terminationType === "PLACEHOLDER_REPLACED")
          .map(({ allocationKey }) => aRelease("job", allocationKey, "PLACEHOLDER_REPLACED"));
        if (requests.length > 0) requests.unshift(...duringRelease.splice(0));
      }
    const members = listAllocations(state).filter((each) => "ab".includes(each.allocationKey));
    return members
      .map(({ nodeID }) => nodeID)
      .sort()
      .join(" ");
  }

  describe.each<[string, (gpus: number) => Request[]]>([
    ["a foreign allocation", (gpus) => [aForeign("f", `gpu=${gpus}`, "n1")]],
    ["lost capacity", (gpus) => [aNode("n1", `gpu=${8 - gpus} m=1`, { action: "UPDATE" })]],
    [
      "a reported member of another job",
      (gpus) => [anApplication("other"), anAllocation("other", "o", `gpu=${gpus}`, "n1", inGroup)],
    ],
  ])("after %s", (_, take) => {
    const spare = aNode("n2", "gpu=8");

    test("the members leave a node that is full", () => {
      expect(play([...take(8), spare], asks)).toBe("n2 n2");
    });

    test("so do members whose placeholders are being released", () => {
      duringRelease = take(4);
      expect(play([spare], asks)).toBe("n1 n2");
    });

    test("a member that still fits keeps the node, whether they ask together or not", () => {
      expect(play([...take(4), spare], asks)).toBe("n1 n2");
      expect(play([...take(4), spare], ...asks.map((ask) => [ask]))).toBe("n1 n2");
    });

    test("a member waits until another node comes", () => {
      expect(play(take(4), asks)).toBe("n1");
      expect(play(take(4), asks, [spare])).toBe("n1 n2");
    });
  });

  test("a member waits until its node is free again", () => {
    expect(play([aForeign("f", "gpu=8", "n1")], asks, [aRelease("", "f")])).toBe("n1 n1");
  });

  test("a resource that the members do not need is no obstacle", () => {
    expect(play([aForeign("f", "m=1", "n1")], asks)).toBe("n1 n1");
  });

  test("a member of their task group that the shim has reported counts on its node", () => {
    const reported = anAllocation("job", "r", "gpu=4", "n1", inGroup);
    expect(play([reported, aNode("n2", "gpu=8")], asks)).toBe("n1 n2");
  });
});
