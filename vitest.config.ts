import { resolve } from "node:path";
import { defineConfig } from "vitest/config";
import { longTierNote } from "./test/support/long-tier-note.js";

export default defineConfig({
  plugins: [longTierNote],
  // The programs of docs/examples import the package by its name.
  resolve: {
    alias: [{ find: /^ganger\/(host|sqlite)$/, replacement: resolve("src/$1/index.ts") }],
  },
  test: {
    include: ["test/**/*.test.ts"],
    setupFiles: ["test/support/strict-loop-guard.ts"],
    exclude: [
      "test/browser/**",
      "test/kubernetes/{autoscaling,live,operations,spark}/**",
      "test/{machines,package,site}/**",
    ],
    // A build that `AGAINST` names needs no transformation, and runs faster without it.
    server: { deps: { external: process.env.AGAINST ? [/\/dist\//] : [] } },
    // test/support/tiers.ts sets them, and the scripts `test` and `test:long` filter by them.
    // CI runs these tests at a low priority, hence the longer timeout.
    tags: [
      { name: "slow", description: "Left out of npm test.", timeout: 600_000 },
      { name: "costly", description: "Left out of .ci/run without --full.", timeout: 600_000 },
      { name: "sampled", description: "npm test tries only a few inputs.", timeout: 600_000 },
    ],
    // No test leaves anything behind, and to load the modules anew for each file takes half the
    // time.
    isolate: false,
    // Most tests compute; one core left idle would double their time on a small machine.
    maxWorkers: "100%",
    // The properties allocate much and keep little, so a larger young generation saves time.
    execArgv: ["--max-semi-space-size=64"],
    testTimeout: 120_000,
    hookTimeout: 120_000,
  },
});
