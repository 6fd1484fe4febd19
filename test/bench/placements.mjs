// The CPU time of a placement on a cluster with free capacity and no backlog.
import { advance, createState } from "./built.mjs";
import {
  application,
  asks,
  best,
  configOf,
  cpuMsSince,
  drain,
  isOverBudget,
  key,
  nodes,
  perPlacement,
  two,
} from "./measure.mjs";

const member = { memory: 10, vcore: 1 };
const nodeSize = { memory: 1000, vcore: 100 };
const callSizes = [1, 100];

/** 10,000 asks on an empty cluster. */
export function placements({ nodeCount }) {
  const run = (maxSteps) => placeAsks(configOf(...two), nodes(nodeCount, nodeSize), maxSteps);
  return callSizes.map((maxSteps) =>
    perPlacement(
      `${maxSteps} per call`,
      best(5, () => run(maxSteps)),
    ),
  );
}

/** 10,000 asks on 5,000 nodes under binpacking, of which `fullNodes` are full. */
export function binpacking({ fullNodes }) {
  const nodeSort = { policy: "binpacking", weights: { memory: 1, vcore: 1 } };
  const config = { partitions: [{ ...configOf(...two).partitions[0], nodeSort }] };
  const full = Array.from({ length: fullNodes }, (_, i) => ({
    kind: "allocation",
    applicationID: "old",
    allocationKey: key("f", i),
    nodeID: key("n", i),
    resourcePerAlloc: nodeSize,
  }));
  const cluster = [...nodes(5000, nodeSize), application("old", "root.a"), ...full];
  const run = (maxSteps) => placeAsks(config, cluster, maxSteps);
  return callSizes.map((maxSteps) =>
    perPlacement(
      `${maxSteps} per call`,
      best(5, () => run(maxSteps)),
    ),
  );
}

/** Places the asks of two applications in sibling queues. */
function placeAsks(config, cluster, maxSteps) {
  const requests = [
    ...cluster,
    application("app-a", "root.a"),
    application("app-b", "root.b"),
    ...asks("app-a", 5000, member),
    ...asks("app-b", 5000, member),
  ];
  const { state } = advance(
    createState({ profile: "classic", config }),
    { requests, maxSteps: 0 },
    0,
  );
  return drain(state, maxSteps);
}

/** 1,000 gangs of 100: placeholders are placed, their replacement starts, and it is confirmed. */
export function gangs() {
  const ids = Array.from({ length: 1000 }, (_, i) => key("app", i));
  const start = createState({ profile: "classic", config: configOf({ name: "a" }) });
  const requests = [
    ...nodes(1000, nodeSize),
    ...ids.map((id) => application(id, "root.a", { placeholderAsk: nodeSize })),
  ];
  const asksOfAll = (more) =>
    ids.flatMap((id) => asks(id, 100, member, { taskGroupName: "tg", ...more }));
  const placed = drain(
    advance(start, { requests }, 0).state,
    100,
    asksOfAll({ placeholder: true }),
  );
  const figures = [perPlacement("placeholder placed", placed)];
  if (placed.isStopped) return figures;
  const real = asksOfAll().map((ask) => ({ ...ask, allocationKey: `r${ask.allocationKey}` }));
  const replacing = drain(placed.state, 100, real);
  const { state, released } = replacing;
  figures.push(perPlacement("replacement started", { ...replacing, placed: released.length }));
  if (replacing.isStopped) return figures;
  return [...figures, perPlacement("replacement confirmed", confirm(state, released))];
}

function confirm(state, released) {
  let placed = 0;
  let from = 0;
  const before = process.cpuUsage();
  for (; from < released.length && !isOverBudget(); from += 100) {
    const requests = released
      .slice(from, from + 100)
      .map((release) => ({ kind: "releaseAllocation", ...release }));
    const step = advance(state, { requests }, state.now);
    state = step.state;
    placed += step.response.newAllocations.length;
  }
  return { placed, cpuMs: cpuMsSince(before), isStopped: from < released.length };
}
