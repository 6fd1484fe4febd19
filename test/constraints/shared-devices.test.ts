import * as fc from "fast-check";
import { expect, test } from "vitest";
import {
  type ConditionsHost,
  constraintsHost,
  joinHosts,
  podTags,
  sharedDevices,
} from "../../src/constraints/index.js";
import { advance } from "../../src/core/advance.js";
import type { Request } from "../../src/core/contract/input.js";
import type { NewAllocation } from "../../src/core/contract/response.js";
import { createState, type StartOptions } from "../../src/core/create-state.js";
import { obstacles } from "../../src/query/obstacles.js";
import {
  aConfig,
  aGang,
  aNode,
  anApplication,
  anAsk,
  aPlaceholder,
  aRelease,
} from "../../src/testing/index.js";
import { checkProperty, sampled } from "../support/tiers.js";
import { Machines } from "./machines.js";

/** A scheduler that returns its placements as `key@node`. */
function clusterWith(host: ConditionsHost, options: Partial<StartOptions> = {}) {
  let state = createState({ config: aConfig(), ...options });
  return {
    tell(...requests: readonly Request[]): readonly string[] {
      const next = advance(state, { requests }, state.now + 1, host);
      state = next.state;
      return next.response.newAllocations.map(nameOf);
    },
    /** Why the nodes refuse the pending asks. */
    reasons: () =>
      obstacles(state, host).flatMap(({ obstacle }) =>
        obstacle.kind === "refused" ? obstacle.reasons : [],
      ),
  };
}

function nameOf({ allocationKey, nodeID }: NewAllocation): string {
  return `${allocationKey}@${nodeID}`;
}

test("C-88 a fraction must fit on one device", () => {
  const cluster = clusterWith(sharedDevices("gpu"));
  cluster.tell(aNode("n1", "gpu=2000"), anApplication("x"));
  const wanted = ["a", "b", "c"].map((key) => anAsk("x", key, "gpu=600"));
  expect(cluster.tell(...wanted)).toEqual(["a@n1", "b@n1"]);
  expect(cluster.reasons()).toEqual([{ reason: "no device has 600 gpu left", nodes: 1 }]);
  expect(cluster.tell(anAsk("x", "d", "gpu=400"))).toEqual(["d@n1"]);
});

test("C-88 an ask for a whole device waits for an unshared one", () => {
  const cluster = clusterWith(sharedDevices("gpu"));
  cluster.tell(aNode("n1", "gpu=2000"), anApplication("x"));
  cluster.tell(anAsk("x", "a", "gpu=600"), anAsk("x", "b", "gpu=600"));
  cluster.tell(anAsk("x", "c", "gpu=300"));
  expect(cluster.tell(aRelease("x", "a"), anAsk("x", "d", "gpu=1000"))).toEqual([]);
  expect(cluster.reasons()).toEqual([{ reason: "too few whole devices for 1000 gpu", nodes: 1 }]);
  expect(cluster.tell(aRelease("x", "c"))).toEqual(["d@n1"]);
});

test("devices that are added to a node can be used", () => {
  const cluster = clusterWith(sharedDevices("gpu"));
  cluster.tell(aNode("n1", "gpu=1000"), anApplication("x"), anAsk("x", "a", "gpu=600"));
  expect(cluster.tell(anAsk("x", "b", "gpu=600"))).toEqual([]);
  expect(cluster.tell(aNode("n1", "gpu=2000", { action: "UPDATE" }))).toEqual(["b@n1"]);
});

test.each(["classic", "modern"] as const)("a gang moves in where it held devices (%s)", (name) => {
  const cluster = clusterWith(sharedDevices("gpu"), { profile: name });
  const keys = [0, 1, 2, 3];
  cluster.tell(aNode("n1", "gpu=2000"), aGang("g", "gpu=2000"));
  cluster.tell(...keys.map((i) => aPlaceholder("g", `p-${i}`, "gpu=500", "tg")));
  cluster.tell(...keys.map((i) => anAsk("g", `r-${i}`, "gpu=500", { taskGroupName: "tg" })));
  const placed = keys.flatMap((i) => cluster.tell(aRelease("g", `p-${i}`, "PLACEHOLDER_REPLACED")));
  expect(placed).toEqual(keys.map((i) => `r-${i}@n1`));
});

test("joined hosts all have to accept a node", () => {
  const cluster = clusterWith(joinHosts(constraintsHost(), sharedDevices("gpu")));
  cluster.tell(
    aNode("n1", "gpu=2000", { attributes: { model: "T4" } }),
    aNode("n2", "gpu=1000", { attributes: { model: "P100" } }),
    anApplication("x"),
  );
  const tags = podTags({ constraints: { nodeSelector: { model: "T4" } } });
  const wanted = ["a", "b", "c"].map((key) => anAsk("x", key, "gpu=600", { tags }));
  expect(cluster.tell(...wanted)).toEqual(["a@n1", "b@n1"]);
  expect(cluster.reasons()).toEqual([
    { reason: "no device has 600 gpu left", nodes: 1 },
    { reason: "node selector model=T4 does not match", nodes: 1 },
  ]);
  expect(cluster.tell(anAsk("x", "d", "gpu=600"))).toEqual(["d@n2"]);
});

const amount = fc.constantFrom(100, 250, 300, 470, 600, 900, 1000, 2000);
const calls = fc.array(
  fc.record({ ends: fc.array(fc.nat(20), { maxLength: 3 }), wants: fc.array(amount) }),
  { minLength: 1, maxLength: 8 },
);

test("placements agree with an independent model of the devices", sampled, async () => {
  await checkProperty(
    fc.property(fc.array(fc.integer({ min: 1, max: 4 }), { minLength: 1 }), calls, (sizes, all) => {
      const cluster = clusterWith(sharedDevices("gpu"));
      const machines = new Machines(sizes);
      const waiting = new Map<string, number>();
      cluster.tell(
        anApplication("x"),
        ...sizes.map((count, i) => aNode(`n${i}`, `gpu=${count * 1000}`)),
      );
      for (const [i, { ends, wants }] of all.entries()) {
        const over = ends.flatMap((which) => machines.end(which) ?? []);
        const asks = wants.map((wanted, n) => anAsk("x", `${i}-${n}`, `gpu=${wanted}`));
        for (const [n, wanted] of wants.entries()) waiting.set(`${i}-${n}`, wanted);
        for (const name of cluster.tell(...over.map((key) => aRelease("x", key)), ...asks)) {
          const [key = "", nodeID = ""] = name.split("@");
          expect([name, machines.start(key, nodeID, waiting.get(key) ?? 0)]).toEqual([name, true]);
          waiting.delete(key);
        }
        for (const [key, wanted] of waiting) {
          expect([key, machines.couldStart(wanted)]).toEqual([key, false]);
        }
      }
    }),
  );
});
