// How many GPUs are in use once pods that want 130 % of them have been submitted: the experiment
// that was published with Alibaba's GPU trace of 2023. Run it after `npm run build` with
// `node test/bench/gpu-sharing.mjs FOLDER [SEEDS]`, where FOLDER has the lists `openb_*.csv`.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { argv, exit, stderr } from "node:process";
import { advance, createState, dist, ofBuild } from "./built.mjs";
import { application } from "./measure.mjs";

const { joinHosts } = await ofBuild(dist, "constraints/index.js");
const sim = await ofBuild(dist, "sim/index.js");
const { callbacksFor, defaultSettings, overfill, readOpenb, readOpenbNodes, stateAt } = sim;

const [folder, seeds = "10"] = argv.slice(2);
if (folder === undefined) {
  stderr.write("usage: node test/bench/gpu-sharing.mjs FOLDER [SEEDS]\n");
  exit(2);
}

const orders = {
  "binpacking, gpu": (workload) => usedOf(workload, { policy: "binpacking", weights: { gpu: 1 } }),
  "binpacking, gpu and vcore": (workload) =>
    usedOf(workload, { policy: "binpacking", weights: { gpu: 1, vcore: 1 } }),
  "what stands without any": (workload) => usedOf(workload, undefined),
  "best fit as published": usedAsPublished,
};
const lists = ["default", "gpuspec33", "multigpu50"];
const read = (name) => readFileSync(join(folder, name), "utf8");
const nodes = readOpenbNodes(read("openb_node_list_all_node.csv"));

/** The part of all GPUs that is in use when every pod has been tried, in percent. */
function usedOf(workload, nodeSort) {
  const [partition] = workload.config.partitions;
  const config = { partitions: [{ ...partition, nodeSort }] };
  return shareIn(stateAt({ ...workload, config }, { ...defaultSettings, profile: "classic" }, 0));
}

function shareIn(state) {
  let [allocated, total] = [0, 0];
  for (const node of state.partitions[0].nodes.rows()) {
    allocated += node.allocated.gpu ?? 0;
    total += node.total.gpu;
  }
  return (100 * allocated) / total;
}

/**
 * The same where a host prefers nodes as the published best fit does: those that would have the
 * least left of GPUs and cores, as parts of the largest machine.
 */
function usedAsPublished(workload) {
  const host = joinHosts(callbacksFor(workload), { conditionsOf: () => leastLeft });
  const requests = workload.nodes.map(({ id, capacity, attributes = {} }) => {
    return {
      kind: "node",
      nodeID: id,
      action: "CREATE",
      schedulableResource: capacity,
      attributes,
    };
  });
  for (const { id, queue, groups } of workload.jobs) {
    const { size, tags = {} } = groups[0];
    requests.push(application(id, queue));
    requests.push({
      kind: "ask",
      applicationID: id,
      allocationKey: "pod",
      resourceAsk: size,
      tags,
    });
  }
  let next = advance(
    createState({ profile: "classic", config: workload.config }),
    { requests },
    0,
    host,
  );
  while (next.response.more) next = advance(next.state, { requests: [] }, 0, host);
  return shareIn(next.state);
}

const scores = new WeakMap();
const leastLeft = {
  key: "least left",
  refuse: () => undefined,
  score: ({ members, total }) => {
    const known = scores.get(members);
    if (known !== undefined) return known;
    const sumOf = (type) => members.reduce((sum, each) => sum + (each.resources[type] ?? 0), 0);
    const score = (sumOf("gpu") - total.gpu) / 8000 + (sumOf("vcore") - total.vcore) / 128_000;
    scores.set(members, score);
    return score;
  },
};

console.log(`mean (least to most) of ${seeds} seeds, in % of all GPUs`);
for (const list of lists) {
  const { workload, message } = readOpenb(read(`openb_pod_list_${list}.csv`), { nodes });
  if (workload === undefined) throw new Error(message);
  for (const [name, measure] of Object.entries(orders)) {
    const shares = Array.from({ length: Number(seeds) }, (_, i) =>
      measure(overfill(workload, { share: 1.3, seed: 42 + i })),
    );
    const mean = shares.reduce((sum, share) => sum + share, 0) / shares.length;
    const span = [Math.min(...shares), Math.max(...shares)].map((share) => share.toFixed(2));
    console.log(`${list.padEnd(11)} ${name.padEnd(26)} ${mean.toFixed(2)} (${span.join(" to ")})`);
  }
}
