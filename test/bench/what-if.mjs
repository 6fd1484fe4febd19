// What it costs to ask about a gang, against submitting it, beside 10,000 asks that wait on 5,000
// nodes: node test/bench/what-if.mjs [--dist DIR]
import { advance, createState, dist, ofBuild } from "./built.mjs";
import { application, asks, configOf, cpuMsSince, nodes } from "./measure.mjs";

const { whatIf } = await ofBuild(dist, "index.js");

const runs = 200;
const member = { memory: 20, vcore: 4 };

/** The queue `full` has a job that wants 10,000 members more than it may have. */
function crowded() {
  const config = configOf({ name: "free" }, { name: "full", max: { vcore: 250_000 } });
  const requests = [
    ...nodes(5000, { memory: 1000, vcore: 100 }),
    application("old", "root.full"),
    ...asks("old", 35_000, { memory: 50, vcore: 10 }),
  ];
  const { state } = advance(
    createState({ profile: "classic", config }),
    { requests, maxSteps: 100_000 },
    0,
  );
  return state;
}

function gang(applicationID, queue, members) {
  const placeholderAsk = { memory: members * member.memory, vcore: members * member.vcore };
  const placeholder = { taskGroupName: "tg", placeholder: true };
  return [
    application(applicationID, queue, { placeholderAsk }),
    ...asks(applicationID, members, member, placeholder),
  ];
}

/** Both take turns, so that what else the machine does meets both alike. */
function compare(queue, members) {
  let state = crowded();
  const spent = { question: 0, submission: 0 };
  for (let i = 0; i < 2 * runs; i++) {
    const applicationID = `gang-${i}`;
    const requests = gang(applicationID, queue, members);
    const before = process.cpuUsage();
    whatIf(state, { requests });
    const question = cpuMsSince(before);
    const between = process.cpuUsage();
    const next = advance(state, { requests }, state.now).state;
    const submission = cpuMsSince(between);
    const removal = [{ kind: "removeApplication", applicationID }];
    state = advance(next, { requests: removal }, state.now).state;
    // The first half warms up.
    if (i < runs) continue;
    spent.question += question;
    spent.submission += submission;
  }
  const [question, submission] = [spent.question / runs, spent.submission / runs];
  const ratio = (question / submission).toFixed(1);
  console.log(
    `| ${members} in ${queue} | ${submission.toFixed(2)} ms | ${question.toFixed(2)} ms | ${ratio} |`,
  );
}

for (const members of [1, 8, 64]) compare("root.free", members);
for (const members of [1, 8, 64]) compare("root.full", members);
