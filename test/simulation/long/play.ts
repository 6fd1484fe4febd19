import type { Checker } from "../checker/checker.js";
import { checkInvariants, createState, restore, snapshot } from "../product.js";
import { Reference } from "../reference.js";
import { createHost, startOptions } from "../requests.js";
import { hour, type Scenario } from "../scenario.js";
import { settle } from "../settle.js";
import { Shim } from "../shim.js";
import type { Call } from "../simulate.js";
import { renderEffects } from "../timeline.js";
import { checks } from "./checks.js";
import { Jobs } from "./jobs.js";

/** Runs a long seed for as long as its streams last. */
export function playLong(scenario: Scenario, calls: Call[], checker: Checker): void {
  const jobs = new Jobs(scenario);
  const verify = (check: string, complaint: string | false) => {
    checker.count(`checked ${check}`);
    if (complaint) checker.fail(check, complaint, jobs.now * 1000);
  };
  const afterCall = checks.map((create) => create(jobs, verify, (check) => checker.excuse(check)));
  const reference = new Reference(scenario, checker);
  for (const [call, result] of run(scenario)) {
    calls.push(call);
    reference.compare(call, result);
    jobs.observe(call);
    for (const check of afterCall) check();
    if (calls.length % 100 === 0)
      for (const fault of checkInvariants(result.state))
        verify("0-invariant", JSON.stringify(fault));
    // It goes on for a while, so that a saved deviation shows when the delayed job starts.
    const [first] = checker.violations;
    if (first && call.at > first.at + 6 * hour * 1000) return;
  }
  if (scenario.jobs.some(({ user }) => user === "cheater"))
    compareWithModest(scenario, calls, verify);
}

function* run(scenario: Scenario) {
  const [shim, host] = [new Shim(scenario), createHost(scenario)];
  const restoresEvery = scenario.replays.find(({ kind }) => kind === "restores")?.every;
  let [state, wakeAt] = [createState(startOptions(scenario)), Infinity];
  for (
    let at = 0, count = 1;
    at < scenario.streamsUntil * 1000;
    at = Math.min(shim.nextAtMs, wakeAt)
  ) {
    const call = { at, requests: shim.takeRequests(at), effects: [] };
    if (call.requests.length === 0 && at < wakeAt) continue;
    if (count++ % restoresEvery === 0) state = restore(snapshot(state)).state;
    const result = settle(state, call, host);
    ({ state, wakeAt, effects: call.effects } = result);
    yield [call, result] as const;
    for (const effect of call.effects) shim.receive(effect);
  }
}

/** Promise 12: behind a fence, a priority or an opt-out on all jobs of a tenant changes nothing. */
function compareWithModest(scenario: Scenario, calls: Call[], verify): void {
  const jobs = scenario.jobs.map(({ priority, policy, ...job }) =>
    job.user === "cheater" ? job : { ...job, priority, policy },
  );
  const decisionsOf = (all: Call[]) =>
    all.flatMap(({ at, effects }) =>
      renderEffects(effects) ? [`${at}: ${renderEffects(effects)}`] : [],
    );
  const modest = decisionsOf([...run({ ...scenario, jobs })].map(([call]) => call));
  const other = decisionsOf(calls).find((decision, i) => decision !== modest[i]);
  verify("12-declared", other !== undefined && `only with the cheater's declarations, ${other}`);
}
