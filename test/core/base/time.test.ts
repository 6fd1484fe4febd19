import { expect, test } from "vitest";
import { asDouble } from "../../../src/core/base/time.js";

test.each([0, 1, 2 ** 31 + 1, 2 ** 52 + 1, Number.MAX_SAFE_INTEGER])("%d keeps its value", (at) => {
  expect(asDouble(at)).toBe(at);
});
