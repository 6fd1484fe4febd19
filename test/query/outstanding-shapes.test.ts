import { expect, test } from "vitest";
import { advance } from "../../src/core/advance.js";
import type { HostCallbacks } from "../../src/core/contract/host.js";
import type { Request } from "../../src/core/contract/input.js";
import { createState } from "../../src/core/create-state.js";
import { outstanding } from "../../src/query/outstanding.js";
import {
  aConfig,
  aGang,
  aNode,
  anApplication,
  anAsk,
  aPlaceholder,
  resources,
} from "../../src/testing/index.js";

const shape = (name: string, size: string, attributes = {}) => {
  return { name, resources: resources(size), attributes };
};
const [small, large] = [shape("small", "m=4"), shape("large", "m=10")];

function played(config: readonly string[], ...requests: readonly Request[]) {
  const start = createState({
    profile: "classic",
    config: aConfig(...config),
    choices: { startGate: "fit" },
  });
  return advance(start, { requests }, 0).state;
}

const asks = (id: string, ...sizes: readonly number[]) => [
  anApplication(id),
  ...sizes.map((size, i) => anAsk(id, `${id}-${i}`, `m=${size}`)),
];

const keysOf = (found: readonly { readonly allocationKey: string }[]) =>
  found.map(({ allocationKey }) => allocationKey);

const reasonsOf = ({ leftOut }: ReturnType<typeof outstanding>) =>
  Object.fromEntries(leftOut.map(({ allocationKey, because }) => [allocationKey, because]));

test("C-84 counts nodes of the first shape that fits, and lists asks that fit none", () => {
  const state = played([], aNode("n1", "m=1"), ...asks("x", 2, 2, 3, 8, 11));
  const found = outstanding(state, [small, large]);
  expect(keysOf(found.asks)).toEqual(["x-0", "x-1", "x-2", "x-3"]);
  expect(found.nodes).toEqual([
    { partitionName: "default", shape: "small", count: 2 },
    { partitionName: "default", shape: "large", count: 1 },
  ]);
  expect(reasonsOf(found)).toEqual({ "x-4": { kind: "no-shape" } });
});

test("C-84 a gang counts as a whole and uses free capacity too", () => {
  const gang = (id: string, ...sizes: readonly number[]) => [
    aGang(id, `m=${sizes.reduce((sum, size) => sum + size)}`),
    ...sizes.map((size, i) => aPlaceholder(id, `${id}-${i}`, `m=${size}`, "tg")),
  ];
  const state = played([], aNode("n1", "m=4"), ...gang("g", 4, 4, 4), ...gang("h", 4, 5));
  const found = outstanding(state, [small]);
  expect(keysOf(found.asks)).toEqual(["g-0", "g-1", "g-2"]);
  expect(found.nodes).toEqual([{ partitionName: "default", shape: "small", count: 2 }]);
  expect(reasonsOf(found)).toEqual({ "h-0": { kind: "no-shape" }, "h-1": { kind: "no-shape" } });
});

test("C-86, Q-208 sibling queues do not count the same headroom twice", () => {
  const inQueue = (id: string, queueName: string) => [
    anApplication(id, { queueName }),
    anAsk(id, `${id}-0`, "m=6"),
  ];
  const state = played(
    ["root.p max m=10", "root.p.a", "root.p.b"],
    ...[aNode("n1", "m=1"), ...inQueue("x", "root.p.a"), ...inQueue("y", "root.p.b")],
  );
  const found = outstanding(state);
  expect(keysOf(found.asks)).toEqual(["x-0"]);
  const at = { kind: "queue", path: "root.p", name: null };
  expect(reasonsOf(found)).toEqual({ "y-0": { kind: "held", at } });
});

test("C-85 repeated queries give the same result", () => {
  const state = played([], aNode("n1", "m=1"), ...asks("x", 2));
  expect(outstanding(state, [small])).toEqual(outstanding(state, [small]));
  expect(keysOf(outstanding(advance(state, {}, 1000).state).asks)).toEqual(["x-0"]);
});

test("C-84 a required-node ask needs no new node", () => {
  const tags = { "yunikorn.apache.org/requiredNode": "n9" };
  const tied = anAsk("x", "tied", "m=2", { tags });
  const state = played([], aNode("n1", "m=1"), anApplication("x"), tied);
  expect(reasonsOf(outstanding(state, [small]))).toEqual({
    tied: { kind: "required-node", nodeID: "n9" },
  });
});

test("C-88 a shape is of use only where the host accepts a node like it", () => {
  const host: HostCallbacks = {
    predicate: (_, { attributes: { zone } }) => zone === "b" || "another zone",
  };
  const state = played([], aNode("n1", "m=1"), ...asks("x", 2, 2));
  const zones = ["a", "b"].map((zone) => shape(zone, "m=2", { zone }));
  expect(outstanding(state, zones, host).nodes).toEqual([
    { partitionName: "default", shape: "b", count: 2 },
  ]);
});
