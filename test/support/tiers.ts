// Divides tests between `npm test`, `.ci/run` and `.ci/run --full`; see "Slow tests" in test/README.md.
import * as fc from "fast-check";
import { describe, TestRunner, test } from "vitest";

/** Options of a test that only `test:long` runs. */
export const slow = { tags: ["slow"] };

/** Options of a test that takes many seconds, so that `.ci/run` runs it only with `--full`. */
export const costly = { tags: ["costly"] };

/** Options of a test that both run, and whose `checkProperty` tries few inputs in `npm test`. */
export const sampled = { tags: ["sampled"] };

/** Options of a `sampled` test that is too costly for `npm test` even with few inputs. */
export const slowSampled = { tags: ["slow", "sampled"] };

const isQuick = import.meta.env.MODE === "quick";

/** `.ci/run` sets the variable for `test:long` and `test:browser`, except with `--full`. */
const hasFewer = Boolean(process.env["FEWER_CASES"]);

/** All cases of a table, or with `FEWER_CASES` one in every so many, starting with the first. */
export function fewerInCI<Case>(cases: readonly Case[], every = 4): Case[] {
  return cases.filter((_, i) => !hasFewer || i % every === 0);
}

/**
 * `fc.assert`, with a fiftieth of the runs in `npm test`, and a tenth with `FEWER_CASES`. That applies
 * only in a `sampled` test, because `test:long` would not repeat any other with all its runs.
 */
export function checkProperty(property, parameters: fc.Parameters<unknown> = {}) {
  const divisor = isQuick ? 50 : hasFewer ? 10 : 1;
  const isSample = divisor > 1 && TestRunner.getCurrentTest()?.tags?.includes("sampled");
  if (!isSample) return fc.assert(property, parameters);
  const numRuns = Math.max(2, Math.ceil((parameters.numRuns ?? 100) / divisor));
  return fc.assert(property, { ...parameters, numRuns });
}

type Run = (...values) => unknown;

function everyTenthIsQuick(declare: typeof test | typeof describe) {
  return (cases: readonly unknown[]) =>
    (name: string, ...rest: [Run] | [typeof slow, Run]) => {
      const [options, run] = rest.length === 2 ? rest : [{}, rest[0]];
      for (const [i, one] of cases.entries()) {
        if (i % 10 === 0) declare.each([one])(name, options, run);
        else if (!isQuick) declare.each([one])(name, slow, run);
      }
    };
}

/**
 * `test.each` for many seeds or recordings. `npm test` declares every tenth, and the rest are slow.
 * With `slow` after the title, all are.
 */
export const testMany = everyTenthIsQuick(test);

/** The same for `describe.each`. */
export const describeMany = everyTenthIsQuick(describe);
