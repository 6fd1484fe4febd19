import { defineConfig } from "vitest/config";

/** The tests of the package as others install it: packed, installed and compiled. */
export default defineConfig({
  test: {
    include: ["test/package/**/*.test.ts"],
    tags: [{ name: "costly", description: "Left out of .ci/run without --full." }],
    // Each file installs or compiles, and CI gives the other core to another step.
    fileParallelism: false,
    testTimeout: 300_000,
    hookTimeout: 300_000,
  },
});
