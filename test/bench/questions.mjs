// What questions to a state cost, and whether the next call notices them. By itself:
// node test/bench/questions.mjs [--dist DIR]
import { dist, ofBuild } from "./built.mjs";
import { application, asks, configOf, cpuMsSince, key, nodes } from "./measure.mjs";

const { advance, createState, explain, obstacles, outstanding } = await ofBuild(dist, "index.js");
const { tallyWaiting } = await ofBuild(dist, "query/tally-waiting.js");

/** 5,000 nodes with 30,000 allocations, and 10,000 applications that wait for room on one. */
function crowded() {
  const running = Array.from({ length: 3000 }, (_, i) => [
    application(key("r", i), "root.a"),
    ...asks(key("r", i), 10, { memory: 9 }).map((ask) => {
      return { ...ask, allocationKey: `${ask.applicationID}-${ask.allocationKey}` };
    }),
  ]).flat();
  const waiting = Array.from({ length: 10_000 }, (_, i) => [
    application(key("w", i), "root.a"),
    ...asks(key("w", i), 1, { memory: 11 + (i % 40) }),
  ]).flat();
  const start = createState({ profile: "classic", config: configOf({ name: "a" }) });
  const requests = [...nodes(5000, { memory: 60 }), ...running];
  const { state } = advance(start, { requests, maxSteps: 100_000 }, 0);
  return advance(state, { requests: waiting, maxSteps: 100_000 }, 1).state;
}

/** The median of the processor times of many runs. */
function usual(runs, run) {
  const times = Array.from({ length: runs }, (_, i) => {
    const before = process.cpuUsage();
    run(i);
    return cpuMsSince(before);
  });
  return times.sort((a, b) => a - b)[runs >> 1];
}

function report(name, ms) {
  console.log(`${name.padEnd(52)} ${ms.toFixed(2).padStart(8)} ms`);
}

let state = crowded();
const shapes = [{ name: "large", resources: { memory: 60 } }];
const explainOne = (i) => explain(state, { applicationID: key("w", (i * 37) % 10_000) });
/** One small application more, which is placed at once. */
const callOnce = () => {
  const id = `s${state.now}`;
  const requests = [application(id, "root.a"), ...asks(id, 1, { memory: 1 })];
  ({ state } = advance(state, { requests }, state.now + 1));
};

report("explain one ask of 10,000", usual(200, explainOne));
report(
  "outstanding",
  usual(20, () => outstanding(state)),
);
report(
  "outstanding, with a shape of nodes",
  usual(20, () => outstanding(state, shapes)),
);
/** The usual time of a call of advance, each after something else. */
function callAfter(before) {
  const times = Array.from({ length: 200 }, (_, i) => {
    before(i);
    return usual(1, callOnce);
  });
  return times.sort((a, b) => a - b)[100];
}

// Whatever reads much memory makes the next call slower: the processor has to fetch its own again.
const memory = new Float64Array(8_000_000);
report(
  "a call of advance",
  callAfter(() => undefined),
);
report("a call after a question", callAfter(explainOne));
report(
  "a call after 64 MB of anything were read",
  callAfter(() => memory.indexOf(1)),
);

/** 500 nodes, of which one is free and reserved, and some waiting gangs of 2 to 9 nodes. */
function waitingGangs(count) {
  const gang = (id, minMember) => [
    {
      ...application(id, "root.a"),
      runTimeLimitMs: 3_600_000,
      gang: { taskGroups: [{ name: "w", minMember }] },
    },
    ...asks(id, minMember, { gpu: 8 }).map((ask) => ({ ...ask, taskGroupName: "w" })),
  ];
  const waiting = Array.from({ length: count }, (_, i) => gang(key("g", i), 2 + (i % 8))).flat();
  const requests = [...nodes(500, { gpu: 8 }), ...gang("running", 499), ...waiting];
  return advance(
    createState({ profile: "batch", config: configOf({ name: "a" }) }),
    { requests },
    0,
  ).state;
}

for (const count of [500, 5000]) {
  const gangs = waitingGangs(count);
  report(
    `obstacles, ${count} gangs`,
    usual(7, () => obstacles(gangs)),
  );
  report(
    `tallyWaiting, ${count} gangs`,
    usual(7, () => tallyWaiting(gangs)),
  );
  for (const position of [0, 3, count - 1]) {
    const question = { applicationID: key("g", position) };
    report(
      `explain gang ${position + 1} of ${count}`,
      usual(7, () => explain(gangs, question)),
    );
  }
}
