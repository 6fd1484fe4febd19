// How long a state with a million asks takes to be written and read again, and how much text that
// is. By itself: node --max-old-space-size=8000 test/bench/snapshots.mjs [--dist DIR]
import { advance, createState, dist, ofBuild } from "./built.mjs";
import { application, asks, configOf, cpuMsSince, key, nodes } from "./measure.mjs";

const { restore, snapshot } = await ofBuild(dist, "protocol/index.js");

/** 1,000 applications of 1,000 asks each; one in 50 is placed. */
function millionAsks() {
  const start = createState({ profile: "classic", config: configOf({ name: "a" }) });
  let { state } = advance(start, { requests: nodes(1000, { memory: 1000, vcore: 100 }) }, 0);
  for (let i = 0; i < 1000; i++) {
    const id = key("app", i);
    const requests = [application(id, "root.a"), ...asks(id, 1000, { memory: 50, vcore: 5 })];
    state = advance(state, { requests, maxSteps: 20 }, i).state;
  }
  return state;
}

function timed(name, run) {
  const cpu = process.cpuUsage();
  const begin = performance.now();
  const result = run();
  const seconds = [performance.now() - begin, cpuMsSince(cpu)].map((ms) => (ms / 1000).toFixed(1));
  console.log(`${name.padEnd(10)} ${seconds[0]} s, ${seconds[1]} s of processor time`);
  return result;
}

const state = millionAsks();
const lines = timed("written", () => [...snapshot(state)]);
const sizes = lines.map(({ length }) => length);
const size = Math.round(sizes.reduce((sum, one) => sum + one) / 2 ** 20);
console.log(
  `${lines.length} lines, ${size} MiB, the longest has ${Math.max(0, ...new Set(sizes))}`,
);
if (!timed("read", () => restore(lines)).ok) throw new Error("what was written is good");
