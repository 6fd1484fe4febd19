import { defineConfig } from "vitest/config";

/** A real Spark driver on a real API server. */
export default defineConfig({
  test: {
    include: ["test/kubernetes/spark/*.test.ts"],
    setupFiles: ["test/kubernetes/bed/keep-logs.ts"],
    testTimeout: 600_000,
    // The first start of a test cluster builds its programs.
    hookTimeout: 1_800_000,
  },
});
