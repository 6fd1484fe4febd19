import { defineConfig } from "vitest/config";

/** The tests on a real API server: by default one file after the other, as each starts a cluster. */
export default defineConfig({
  test: {
    include: ["test/kubernetes/live/**/*.test.ts"],
    setupFiles: ["test/kubernetes/bed/keep-logs.ts"],
    tags: [
      { name: "operators", description: "Needs KubeRay, JobSet, LeaderWorkerSet or MPI operator." },
      { name: "native", description: "Needs the feature gates of native PodGroups." },
    ],
    maxWorkers: 1,
    testTimeout: 300_000,
    // The first start of a test cluster builds its programs.
    hookTimeout: 1_800_000,
  },
});
