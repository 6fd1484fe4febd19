import type { Checker } from "../checker/checker.js";
import { checkInvariants, createState, listAllocations } from "../product.js";
import { Reference } from "../reference.js";
import { createHost, startOptions } from "../requests.js";
import { endAt, type Scenario } from "../scenario.js";
import { settle } from "../settle.js";
import { Shim } from "../shim.js";
import type { Call } from "../simulate.js";
import { outcomes } from "./checks.js";
import { reportCluster } from "./report.js";

const maxCalls = 20_000;

/** Plays a scenario of `classic` or `modern` to its end, and judges the fate of its jobs. */
export function playDefaults(scenario: Scenario, calls: Call[], checker: Checker): void {
  const shim = new Shim(scenario);
  let scheduler = startScheduler(scenario, checker);
  let restartAt = (scenario.outcomes.restartAt ?? Infinity) * 1000;
  checker.add(outcomes);

  function deliver(call: Call): void {
    if (calls.push(call) > maxCalls) throw new Error("the scheduler never comes to rest");
    checkFailures(scenario, call, checker);
    checker.observe(call);
    for (const effect of call.effects) shim.receive(effect);
  }

  function restart(at: number): void {
    const { cluster } = checker;
    const sent = calls.flatMap(({ requests }) => requests);
    // `modern` echoes the allocations that are reported to it.
    const isNew = ({ kind, allocationKey }) =>
      kind !== "newAllocation" || !cluster.find(allocationKey)?.node;
    scheduler = startScheduler(scenario, checker);
    for (const requests of reportCluster(cluster, sent))
      deliver({ at, requests: [], effects: scheduler.send(at, requests).filter(isNew) });
    const lost = cluster.placed.length - listAllocations(scheduler.state).length;
    checker.verify("11-reported", lost !== 0 && `the new state lacks ${lost} allocations`);
    restartAt = Infinity;
  }

  for (let at = 0; at < endAt * 1000; at = Math.min(shim.nextAtMs, scheduler.wakeAt, restartAt)) {
    const requests = shim.takeRequests(at);
    deliver({ at, requests, effects: scheduler.send(at, requests) });
    if (at === restartAt) restart(at);
    if (checker.isLooping) return;
  }
  checker.finish(endAt * 1000);
  const [left] = listAllocations(scheduler.state);
  checker.verify("8-left", left && `${left.allocationKey} stays allocated`);
  for (const broken of checkInvariants(scheduler.state)) checker.fail("0-invariant", `${broken}`);
}

/** A new state, which the reference mode follows. */
function startScheduler(scenario: Scenario, checker: Checker) {
  const [host, reference] = [createHost(scenario), new Reference(scenario, checker)];
  return {
    state: createState(startOptions(scenario)),
    wakeAt: Infinity,
    send(at: number, requests: Call["requests"]) {
      const result = settle(this.state, { at, requests }, host);
      reference.compare({ at, requests, effects: [] }, result);
      this.state = result.state;
      this.wakeAt = result.wakeAt;
      // The shim and the checker know this state of `classic` by its name in `modern`.
      return result.effects.map((each) =>
        each.state === "Killed" ? { ...each, state: "Failing" } : each,
      );
    },
  };
}

/** The scheduler ends a job only at its placeholder timeout. */
function checkFailures({ jobs }: Scenario, { requests, effects }: Call, checker: Checker): void {
  for (const { applicationID: id, state, message } of effects) {
    if (state !== "Failing" && state !== "Completed") continue;
    if (requests.some((r) => r.kind === "removeApplication" && r.applicationID === id)) continue;
    const mayTimeOut =
      state === "Failing" && jobs.find((job) => job.id === id).gang?.placeholdersFor;
    checker.verify("8-dropped", !mayTimeOut && `${id} is ${state} before its end: ${message}`);
  }
}
