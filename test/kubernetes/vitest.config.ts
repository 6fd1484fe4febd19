import { defineConfig } from "vitest/config";

/** The tests on a real API server: one file after the other, as each starts a cluster. */
export default defineConfig({
  test: {
    include: ["test/kubernetes/live/**/*.test.ts"],
    fileParallelism: false,
    testTimeout: 120_000,
    hookTimeout: 120_000,
  },
});
