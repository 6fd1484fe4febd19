import { defineConfig } from "vitest/config";

/** The tests that need Helm, Prometheus and Chromium beside a real API server. */
export default defineConfig({
  test: {
    include: ["test/kubernetes/operations/*.test.ts"],
    setupFiles: ["test/kubernetes/bed/keep-logs.ts"],
    fileParallelism: false,
    testTimeout: 300_000,
    // The first start of a test cluster builds its programs.
    hookTimeout: 1_800_000,
  },
});
