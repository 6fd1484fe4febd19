import type { Plugin } from "vitest/config";
import type { TestModule } from "vitest/node";

/** Ends `npm test` with a line on the slow tests, which Vitest reports only as "skipped". */
export const longTierNote: Plugin = {
  name: "long-tier-note",
  apply: (_, { mode }) => mode === "quick",
  configureVitest({ vitest }) {
    function onTestRunEnd(modules: readonly TestModule[]): void {
      const skipped = modules.flatMap(({ children }) => [...children.allTests("skipped")]);
      if (!skipped.some(({ tags }) => tags.includes("slow"))) return;
      vitest.logger.log(
        "The skipped tests are slow. Run them, and more cases of the others, with: npm run test:long",
      );
    }
    // The output of a reporter such as json must stay valid.
    if (!process.argv.some((word) => word.startsWith("--reporter")))
      vitest.config.reporters.push({ onTestRunEnd });
  },
};
