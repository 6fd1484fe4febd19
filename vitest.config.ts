import { resolve } from "node:path";
import { defineConfig } from "vitest/config";

// `npm test` has to finish within five minutes, so `npm run test:long` runs these: randomized
// suites, and those that kill processes or count the work of large states.
const longSuites = [
  "properties/**/*",
  "protocol/snapshot-stories",
  "batch/{exhaustive-trees,random-edits}",
  "cli/input-fuzz",
  "compatibility/examples",
  "core/flow/{cycle/costs,preemption/laws,queue/random-queues}",
  "host/pool/{kill-and-reopen,killed/kills,restart}",
  "kubernetes/{control/schedule-cluster,devices/like-plain,recording/simulate}",
  "kubernetes/reconcile/{chaos,repair-orders,same-as-restart,subgroup-lifecycle,tenant-isolation}",
  "query/batch-properties",
  "scenarios/shape",
  "simulator/run/{any-workload,simulate}",
  "soak/long-life",
  "sqlite/kill",
  "testing/{check-host,faulty-shims}",
].map((name) => `test/${name}.test.ts`);

export default defineConfig(({ mode }) => ({
  // The programs of docs/examples import the package by its name.
  resolve: {
    alias: [{ find: /^ganger\/(host|sqlite)$/, replacement: resolve("src/$1/index.ts") }],
  },
  test: {
    include: mode === "long" ? longSuites : ["test/**/*.test.ts"],
    exclude: [
      "test/browser/**",
      "test/kubernetes/{autoscaling,live,operations}/**",
      "test/{machines,package}/**",
      ...(mode === "quick" ? longSuites : []),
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
}));
