// A thousand queues beside two: the CPU time of a placement, and of one more request.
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
} from "./measure.mjs";
import { deep, leavesOf, wide } from "./trees.mjs";

const member = { memory: 10, vcore: 1 };
const trees = { flat: [{ name: "a" }, { name: "b" }], wide, deep };

/** 10,000 applications, dealt out to the leaves in turn, that want `sizeOf(i)` members each. */
function filled(queues, sizeOf) {
  const leaves = leavesOf(queues);
  const start = createState({ profile: "classic", config: configOf(...queues) });
  const requests = nodes(1000, { memory: 2000, vcore: 200 });
  for (let i = 0; i < 10_000; i++) {
    const id = key("app", i);
    requests.push(application(id, leaves[i % leaves.length]));
    for (const ask of asks(id, sizeOf(i), member)) requests.push(ask);
  }
  return advance(start, { requests, maxSteps: 0 }, 0).state;
}

/** 100,000 asks, 100 per call: ten per application, or 1 to 19 if `isMixed`. */
export function manyQueues({ tree, isMixed }) {
  const sizeOf = (i) => (isMixed ? 1 + ((i * 7919) % 19) : 10);
  const result = best(3, () => drain(filled(trees[tree], sizeOf), 100));
  return [
    perPlacement(isMixed ? "1 to 19 asks per application" : "10 asks per application", result),
  ];
}

/** One request per call beside 10,000 pending applications. Nothing is placed. */
export function oneMoreRequest({ queueCount }) {
  const queues = wide.slice(0, queueCount);
  const leaves = leavesOf(queues);
  const ids = Array.from({ length: 5000 }, (_, i) => key("new", i));
  const kinds = [
    ["an application", ids.map((id, i) => application(id, leaves[i % leaves.length]))],
    ["an ask", ids.flatMap((id) => asks(id, 1, member))],
  ];
  const rounds = [];
  do {
    let state = filled(queues, () => 1);
    const usOf = ([, requests]) => {
      const before = process.cpuUsage();
      for (const request of requests) {
        state = advance(state, { requests: [request], maxSteps: 0 }, 0).state;
      }
      return (cpuMsSince(before) * 1000) / requests.length;
    };
    rounds.push(kinds.map(usOf));
  } while (rounds.length < 4 && !isOverBudget());
  return kinds.map(([name], i) => ({
    name,
    value: Math.min(...rounds.map((round) => round[i])),
    unit: "us",
  }));
}
