import { defineConfig } from "vitest/config";

/** The tests of the site that `npm run docs` has built. */
export default defineConfig({
  test: { include: ["test/site/**/*.test.ts"], testTimeout: 120_000 },
});
