import { expect, test } from "vitest";
import { invariant, must } from "../../../src/core/base/fail.js";

test("a broken invariant throws its description", () => {
  expect(() => invariant(false, "totals are sums")).toThrow("broken invariant: totals are sums");
  expect(() => invariant(true, "totals are sums")).not.toThrow();
});

test("must returns falsy values and throws for undefined", () => {
  for (const value of [0, "", false, null]) expect(must(value, "it is there")).toBe(value);
  expect(() => must(undefined, "it is there")).toThrow("broken invariant: it is there");
});
