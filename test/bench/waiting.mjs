// One small application that comes and goes beside 100,000 asks that can not run: what its events
// cost, against what they cost alone.
import { advance, createState } from "./built.mjs";
import { application, configOf, cpuMsSince, isOverBudget, key, nodes } from "./measure.mjs";

const waiting = 100_000;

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

/** @param sizes  how many different sizes the pending asks have */
export function besideWaiting({ sizes }) {
  return Object.entries(obstacles).flatMap(([name, obstacle]) =>
    [1, waiting].map((apps) => {
      const title = `${name}, ${apps === 1 ? "one application" : "an application each"}`;
      if (isOverBudget()) return { name: title, value: null, unit: "", stopped: "the rows above" };
      return { name: title, value: ratioOf(obstacle, apps, sizes), unit: "" };
    }),
  );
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
  const start = createState({
    profile: "classic",
    config: configOf({ name: "a", ...queue }, { name: "b" }),
    choices,
  });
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
    const before = process.cpuUsage();
    const placed = this.#call([application(id, this.queue), ask(id, "k", 10)], 1000);
    this.#call([{ ...release, terminationType: "STOPPED_BY_RM" }], 1000);
    const ended = this.#call([], 30_000);
    this.#times.push(cpuMsSince(before));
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
