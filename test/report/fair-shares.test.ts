import { expect, test } from "vitest";
import { fairShares } from "../../src/report/fair-shares.js";

const of = (demand: number, guaranteed = 0, weight = 1) => ({ demand, guaranteed, weight });

test.each([
  ["equal parts", 12, [of(9), of(9), of(9)], [4, 4, 4]],
  ["unused shares are redistributed", 12, [of(9), of(1), of(9)], [5.5, 1, 5.5]],
  ["demand caps a share", 12, [of(2), of(3)], [2, 3]],
  ["guarantees come first", 12, [of(9, 8), of(9)], [9, 3]],
  ["an unused guarantee is shared", 12, [of(2, 8), of(9)], [2, 9]],
  ["guarantees are scaled down", 6, [of(9, 8), of(9, 4)], [4, 2]],
  ["weights divide the rest", 14, [of(20, 0, 3), of(20, 2)], [9, 5]],
  ["nothing to share", 0, [of(9, 8), of(0, 4)], [0, 0]],
])("%s", (_, amount, requests, parts) => {
  expect(fairShares(amount, requests)).toEqual(parts);
});
