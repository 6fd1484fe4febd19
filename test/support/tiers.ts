// Divides tests between `npm test` and `npm run test:long`; see "Slow tests" in test/README.md.
import fc from "fast-check";
import { describe, TestRunner, test } from "vitest";

/** Options of a test that only `test:long` runs. */
export const slow = { tags: ["slow"] };

/** Options of a test that both run, and whose `checkProperty` tries few inputs in `npm test`. */
export const sampled = { tags: ["sampled"] };

/**
 * `fc.assert`, with a fiftieth of the runs in `npm test`. That applies only in a `sampled` test,
 * because `test:long` would not repeat any other with all its runs.
 */
export function checkProperty(property, parameters: fc.Parameters<unknown> = {}) {
  const isSample =
    import.meta.env.MODE === "quick" && TestRunner.getCurrentTest()?.tags?.includes("sampled");
  if (!isSample) return fc.assert(property, parameters);
  const numRuns = Math.max(2, Math.ceil((parameters.numRuns ?? 100) / 50));
  return fc.assert(property, { ...parameters, numRuns });
}

function everyTenthIsQuick(declare: typeof test | typeof describe) {
  return (cases: readonly unknown[]) => (name: string, run: (...values) => unknown) => {
    for (const [i, one] of cases.entries()) declare.each([one])(name, i % 10 ? slow : {}, run);
  };
}

/** `test.each` for many seeds or recordings: `npm test` runs every tenth, and the rest are slow. */
export const testMany = everyTenthIsQuick(test);

/** The same for `describe.each`. */
export const describeMany = everyTenthIsQuick(describe);
