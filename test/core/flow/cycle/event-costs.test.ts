import { expect, test } from "vitest";
import { advance } from "../../../../src/core/advance.js";
import type { HostCallbacks } from "../../../../src/core/contract/host.js";
import type { Request } from "../../../../src/core/contract/input.js";
import { createState } from "../../../../src/core/create-state.js";
import {
  aConfig,
  aNode,
  anAllocation,
  anApplication,
  anAsk,
  aRelease,
} from "../../../../src/testing/index.js";
import { countWork } from "../../../support/count-work.js";
import { slow } from "../../../support/tiers.js";

test.each<[string, HostCallbacks]>([
  ["", {}],
  [", and a host says no", { predicate: (ask) => ask.applicationID === "own" || "no" }],
])("L-03, C-232 event cost is independent of the backlog in other queues%s", slow, (_, host) => {
  const [few, many] = [costsBeside(10, host), costsBeside(1000, host)];
  expect(many).toEqual(few);
});

/** What calls cost that tell events, while an ask waits in each of so many other queues. */
function costsBeside(queues: number, host: HostCallbacks) {
  const paths = Array.from({ length: queues }, (_, i) => `root.q${i}`);
  const crowd = paths.flatMap((queueName, i) => [
    anApplication(`x${i}`, { queueName }),
    anAsk(`x${i}`, "k", "m=50"),
  ]);
  const own = [anApplication("own"), anAllocation("own", "big", "m=80", "n1")];
  let state = createState({ profile: "classic", config: aConfig("root.a", ...paths) });
  const call = (now: number, ...requests: readonly Request[]) => {
    state = advance(state, { requests, events: true }, now, host).state;
  };
  call(0, aNode("n1", "m=100"), ...own, ...crowd);
  return {
    start: countWork(() => call(1, anAsk("own", "k", "m=10"))),
    nothing: countWork(() => call(2)),
    end: countWork(() => call(3, aRelease("own", "k"))),
  };
}
