import { defineConfig } from "vitest/config";

/** The tests with Karpenter. They mostly wait for its timers, so all run at the same time. */
export default defineConfig({
  test: {
    include: ["test/kubernetes/autoscaling/*.test.ts"],
    setupFiles: ["test/kubernetes/bed/keep-logs.ts"],
    maxWorkers: 2,
    maxConcurrency: 10,
    testTimeout: 900_000,
    // The first start of a test cluster builds its programs.
    hookTimeout: 1_800_000,
  },
});
