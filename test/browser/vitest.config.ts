import { defineConfig } from "vitest/config";

/** The tests that need a browser. */
export default defineConfig({
  test: {
    include: ["test/browser/**/*.test.ts"],
    tags: [{ name: "costly", description: "Left out of .ci/run without --full." }],
    testTimeout: 120_000,
    hookTimeout: 120_000,
  },
});
