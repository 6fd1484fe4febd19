import { defineConfig } from "vitest/config";

/** The pool on several machines: the built package, real processes, PostgreSQL and Redis. */
export default defineConfig({
  test: {
    include: ["test/machines/**/*.test.ts"],
    // They belong to the steps `pytorch` and `snakemake` of `.ci/run --full`.
    exclude: [
      ...(process.env["PYTORCH_BIN"] ? [] : ["**/lightning.test.ts"]),
      ...(process.env["WITH_SNAKEMAKE"] ? [] : ["**/snakemake.test.ts"]),
    ],
    // Leases are real time, so the files must not compete for processors.
    fileParallelism: false,
    testTimeout: 240_000,
    hookTimeout: 120_000,
    expect: { poll: { timeout: 90_000, interval: 100 } },
    // Node loads the build itself, as it does for the child processes.
    server: { deps: { external: [/\/dist\//] } },
  },
});
