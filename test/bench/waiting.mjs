// One small application that comes and goes beside 100,000 asks that can not run: what its events
// cost, against what they cost alone. By itself: node test/bench/waiting.mjs [--dist DIR]
import { argv } from "node:process";
import { fileURLToPath } from "node:url";
import { advance, createState } from "./built.mjs";
import { application, configOf, key, nodes } from "./measure.mjs";

const waiting = 100_000;
/** How many different sizes the asks that wait have. */
const kinds = [1, 1000, waiting];

/** Of `full` one application holds all but `free` for ever, and whoever waits wants more. */
const full = 1_000_000;
const free = 100_000;

const limit = { description: "", users: ["u"], groups: [], maxApplications: 0 };

/** Each world has one obstacle: it is where `full` stands, or a place that is taken. */
const obstacles = {
  "full nodes": { node: full },
  "a full queue": { queue: { max: { memory: full } } },
  "a user's limit": { queue: { limits: [{ ...limit, maxResources: { memory: full } }] } },
  maxApplications: { queue: { maxApplications: 1 }, small: "root.b" },
  "the gate quota": { queue: { max: { memory: full } }, gang: true },
  "the gate fit": { node: full, gang: true, choices: { startGate: "fit" } },
};

export function besideWaiting() {
  console.log(
    "\none small application that comes and goes beside 100,000 asks that wait: times the",
  );
  console.log("cost alone, where the asks have 1, 1,000 and 100,000 different sizes");
  for (const [name, obstacle] of Object.entries(obstacles)) {
    for (const apps of [1, waiting]) {
      const ratios = kinds.map((count) => ratioOf(obstacle, apps, count).toFixed(2).padStart(9));
      const title = `${name}, ${apps === 1 ? "one application" : "an application each"}`;
      console.log(`${title.padEnd(52)} ${ratios.join(" ")}`);
    }
  }
}

/** Both take turns, so that what else the machine does meets both alike. */
function ratioOf(obstacle, apps, kinds) {
  const alone = new Visits(worldOf(obstacle), obstacle.small);
  const beside = new Visits(withWaiting(worldOf(obstacle), obstacle, apps, kinds), obstacle.small);
  // The first visit passes the reservation delay of every ask, and can outlast the time limit.
  alone.visit();
  beside.visit();
  const end = performance.now() + 2000;
  for (let i = 0; i < 300 && performance.now() < end; i++) {
    alone.visit();
    beside.visit();
  }
  return beside.usual() / alone.usual();
}

function worldOf({ node = full * full, queue, choices = {} }) {
  const start = createState({ config: configOf({ name: "a", ...queue }, { name: "b" }), choices });
  const requests = [
    ...nodes(1, { memory: node }),
    application("old", "root.a"),
    ask("old", "k", full - free),
  ];
  return advance(start, { requests }, 0).state;
}

/** With 100,000 asks more, of so many applications and sizes, each tried once. */
function withWaiting(state, { gang = false }, apps, kinds) {
  const placeholder = gang ? { taskGroupName: "tg", placeholder: true } : {};
  const requests = [];
  for (let i = 0; i < waiting; i++) {
    const id = key("w", i % apps);
    const size = free + 1 + (i % kinds);
    const placeholderAsk = { memory: size };
    if (i < apps) requests.push(application(id, "root.a", gang ? { placeholderAsk } : {}));
    requests.push({ ...ask(id, key("k", i), size), ...placeholder });
  }
  const { state: next, response } = advance(state, { requests }, 0);
  if (response.more || response.newAllocations.length > 0) throw new Error("none of them can run");
  return next;
}

function ask(applicationID, allocationKey, memory) {
  return { kind: "ask", applicationID, allocationKey, resourceAsk: { memory } };
}

/** An application of one member is submitted, runs, ends and completes, again and again. */
class Visits {
  #times = [];

  constructor(state, queue = "root.a") {
    this.state = state;
    this.queue = queue;
  }

  visit() {
    const id = key("s", this.#times.length);
    const release = { kind: "releaseAllocation", applicationID: id, allocationKey: "k" };
    const begin = performance.now();
    const placed = this.#call([application(id, this.queue), ask(id, "k", 10)], 1000);
    this.#call([{ ...release, terminationType: "STOPPED_BY_RM" }], 1000);
    const ended = this.#call([], 30_000);
    this.#times.push(performance.now() - begin);
    if (placed.newAllocations.length !== 1 || ended.updatedApplications.length === 0) {
      throw new Error(`${id} has not run and completed`);
    }
  }

  /** The median: what collects garbage now and then does not count. */
  usual() {
    const sorted = this.#times.slice(1).sort((a, b) => a - b);
    return sorted[sorted.length >> 1];
  }

  #call(requests, ms) {
    const { state, response } = advance(this.state, { requests }, this.state.now + ms);
    this.state = state;
    return response;
  }
}

if (argv[1] === fileURLToPath(import.meta.url)) besideWaiting();
