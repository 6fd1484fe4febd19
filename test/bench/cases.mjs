// The cases of `npm run bench`. Each is a list of parts, and each part runs in a process of its own:
// the function `run` of `file`, with `args`.
import { irregularities } from "./full-cluster/irregularities.mjs";

const count = (value) => value.toLocaleString("en");

const defaultSizes = [500, 5000];

const ordinary = Object.keys(irregularities);

/** With the Kubernetes scheduler's work budget. It has no CPU limit, so it always runs to the end. */
function liveCluster(name, nodes, irregular, seed, features = {}) {
  const budget = { maxSteps: 20, maxAttempts: 40 };
  return {
    title: `${name}, ${count(nodes)} GPU nodes, ${count(nodes)} jobs, seed ${seed}`,
    file: "full-cluster/full-cluster.mjs",
    run: "fullCluster",
    args: { mode: "realistic", nodes, jobsPerNode: 1, seed, irregular, ...features, ...budget },
    cpuSeconds: Number.MAX_SAFE_INTEGER,
  };
}

/** By name, functions from the options of the command line to parts. */
export const cases = {
  full: ({ modes, nodes = defaultSizes, jobsPerNode, seed, maxAttempts, flavors }) =>
    modes.flatMap((mode) =>
      nodes.map((nodeCount) => ({
        title: `${mode}, ${count(nodeCount)} nodes, ${count(jobsPerNode * nodeCount)} jobs`,
        file: "full-cluster/full-cluster.mjs",
        run: "fullCluster",
        args: { mode, nodes: nodeCount, jobsPerNode, seed, maxAttempts, flavors },
      })),
    ),
  // The figure in the README.
  headline: ({ seed, nodes: sizes = [500, 2000, 5000] }) =>
    sizes.map((nodes) =>
      liveCluster("ordinary", nodes, ordinary, seed, { quotas: true, variedSizes: true }),
    ),
  irregular: ({ seed }) => [
    liveCluster("uniform", 400, [], seed),
    ...ordinary.map((name) => liveCluster(name, 400, [name], seed)),
    liveCluster("ordinary", 400, ordinary, seed),
  ],
  placements: ({ nodes = defaultSizes }) =>
    nodes.map((nodeCount) => ({
      title: `CPU per placement, 10,000 asks on ${count(nodeCount)} empty nodes`,
      file: "placements.mjs",
      run: "placements",
      args: { nodeCount },
    })),
  binpacking: () =>
    [0, 4500].map((fullNodes) => ({
      title: `CPU per placement, 5,000 nodes of which ${count(fullNodes)} are full`,
      file: "placements.mjs",
      run: "binpacking",
      args: { fullNodes },
    })),
  gangs: () => [
    { title: "CPU per member, 1,000 gangs of 100", file: "placements.mjs", run: "gangs" },
  ],
  log: ({ log, jobs, gate }) =>
    (gate === undefined ? ["fit", "quota"] : [gate]).map((each) => ({
      title: `up to ${count(jobs)} jobs of ${log ? "the" : "a generated"} log, start gate ${each}`,
      file: "long-log.mjs",
      run: "longLog",
      args: { log, jobs, gate: each },
    })),
  start: () => [{ title: "CPU time of a process", file: "start.mjs", run: "start" }],
  queues: () => [
    ...Object.entries({ flat: "2", wide: "1,000", deep: "10 x 10 x 10" }).flatMap(([tree, size]) =>
      [false, true].map((isMixed) => ({
        title: `CPU per placement, 100,000 asks in ${size} queues`,
        file: "many-queues.mjs",
        run: "manyQueues",
        args: { tree, isMixed },
      })),
    ),
    ...[10, 1000].map((queueCount) => ({
      title: `CPU per request, ${count(queueCount)} queues`,
      file: "many-queues.mjs",
      run: "oneMoreRequest",
      args: { queueCount },
    })),
  ],
  decoding: () => [
    { title: "a queues.yaml of 1,000 leaves", file: "decoding.mjs", run: "decoding" },
  ],
  waiting: () =>
    [1, 1000, 100_000].map((sizes) => ({
      title: `a small application beside 100,000 pending asks / alone; ask sizes: ${count(sizes)}`,
      file: "waiting.mjs",
      run: "besideWaiting",
      args: { sizes },
    })),
};

/** The others would take the whole command past its ten minutes on a slow machine. */
export const defaultCases = ["full", "placements", "binpacking", "gangs", "log", "start"];
