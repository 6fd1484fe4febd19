import { expect, test } from "vitest";
import { PodKeys } from "../../../src/sim/run/pods.js";

test("the keys of a group do not depend on the groups that were named before", () => {
  const keys = new PodKeys();
  const keysOf = (members: number, placeholder = false, attempt = 1): string[] =>
    keys.keysOf({ name: "w", members }, placeholder, attempt);
  expect(keysOf(2)).toEqual(["w-member-1-1", "w-member-1-2"]);
  expect(keysOf(10).slice(8)).toEqual(["w-member-1-09", "w-member-1-10"]);
  expect(keysOf(3)).toEqual(["w-member-1-1", "w-member-1-2", "w-member-1-3"]);
  expect(keysOf(1)).toEqual(["w-member-1-1"]);
  expect(keysOf(1, true)).toEqual(["w-placeholder-1-1"]);
  expect(keysOf(1, false, 2)).toEqual(["w-member-2-1"]);
});
