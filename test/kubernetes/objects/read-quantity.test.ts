import { expect, test } from "vitest";
import { readQuantity } from "../../../src/kubernetes/objects/parsing/read-quantity.js";

const inUnits: readonly [string | number, number | undefined][] = [
  ["0", 0],
  ["128974848", 128_974_848],
  [7, 7],
  ["1.5", 2],
  [".5", 1],
  ["3.", 3],
  ["+2", 2],
  ["100m", 1],
  ["1500m", 2],
  ["1n", 1],
  ["0n", 0],
  ["2000000u", 2],
  ["1k", 1000],
  ["2M", 2e6],
  ["1G", 1e9],
  ["1T", 1e12],
  ["9P", 9e15],
  ["0.001E", 1e15],
  ["1Ki", 2 ** 10],
  ["64Mi", 2 ** 26],
  ["1.5Gi", 1.5 * 2 ** 30],
  ["1Ti", 2 ** 40],
  ["1Pi", 2 ** 50],
  ["0.001Ei", 1_152_921_504_606_847],
  ["1e3", 1000],
  ["12E2", 1200],
  ["1e-3", 1],
  ["129e6", 129_000_000],
  [1e21, undefined],
  ["1E", undefined],
  ["1Ei", undefined],
  ["9007199254740991", 2 ** 53 - 1],
  ["9007199254740992", undefined],
  ["1e999", undefined],
  ["1e9999", undefined],
  ["-1", undefined],
  ["", undefined],
  [".", undefined],
  ["Gi", undefined],
  ["1 Gi", undefined],
  ["1K", undefined],
  ["1mi", undefined],
  ["0x10", undefined],
  ["1e", undefined],
  ["NaN", undefined],
  [Number.NaN, undefined],
  ["9".repeat(1000), undefined],
];

test.each(inUnits)("%j in units is %j", (given, quantity) => {
  expect(readQuantity(given, 0)).toBe(quantity);
});

const inThousandths: readonly [string | number, number][] = [
  ["1", 1000],
  ["100m", 100],
  ["0.1", 100],
  ["2.3", 2300],
  [0.25, 250],
  ["1e-1", 100],
  ["100u", 1],
  ["1000001n", 2],
  ["1k", 1_000_000],
];

test.each(inThousandths)("%j in thousandths is %j", (given, quantity) => {
  expect(readQuantity(given, 3)).toBe(quantity);
});
