import { defineConfig } from "vitest/config";

/**
 * These run one at a time. They shorten leases to a few seconds of real time, and so must not compete
 * for processors, or they listen on the ports that every pool gives to its gangs.
 */
const alone =
  "test/machines/{bullmq,checkpoints,failures,lightning,long-jobs,postgres-store}.test.ts";

/** The pool on several machines: the built package, real processes, PostgreSQL and Redis. */
export default defineConfig({
  test: {
    projects: [
      {
        extends: true,
        test: { name: "alone", include: [alone], maxWorkers: 1, sequence: { groupOrder: 1 } },
      },
      {
        extends: true,
        // The others spend much of their time waiting.
        test: {
          name: "paired",
          include: ["test/machines/**/*.test.ts"],
          exclude: [alone],
          maxWorkers: 2,
          sequence: { groupOrder: 2 },
        },
      },
    ],
    // They belong to the steps `pytorch` and `snakemake` of `.ci/run --full`.
    exclude: [
      ...(process.env["PYTORCH_BIN"] ? [] : ["**/{checkpoints,lightning}.test.ts"]),
      ...(process.env["WITH_SNAKEMAKE"] ? [] : ["**/snakemake.test.ts"]),
    ],
    testTimeout: 240_000,
    hookTimeout: 120_000,
    expect: { poll: { timeout: 90_000, interval: 100 } },
    // Node loads the build itself, as it does for the child processes.
    server: { deps: { external: [/\/dist\//] } },
  },
});
