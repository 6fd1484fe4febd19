// Promise 11: the requests of a run give the same effects under queries, restarts and small steps.
// The replay with queries also tries the remedies of promise 10.
import type { Checker } from "./checker/checker.js";
import * as ganger from "./product.js";
import { createHost, startOptions } from "./requests.js";
import type { Replay, Scenario } from "./scenario.js";
import { settle } from "./settle.js";
import type { Call } from "./simulate.js";
import { renderEffects } from "./timeline.js";

/** Disturbances are expensive, and the busy first phase has the interesting states. */
const maxDisturbances = 4;
/** A replay ends this many calls after its last disturbance. */
const aftermath = 15;

export function replay(scenario: Scenario, how: Replay, calls: Call[], checker: Checker): void {
  if (how.kind === "forcedTriggers") return;
  if (how.kind === "idleCalls") return replayWithIdleCalls(scenario, calls, checker);
  const usesStore = how.kind === "recovery" || how.kind === "recordedRecovery";
  const play = (usesStore ? storePlayer : corePlayer)(scenario, how, checker);
  const length = how.kind === "maxSteps" ? 40 : how.every * maxDisturbances + aftermath;
  for (const [i, call] of calls.slice(0, length).entries()) {
    const disturbs = (i + 1) % how.every === 0 && i < how.every * maxDisturbances;
    if (disturbs) checker.count(`checked 11-${how.kind}`);
    const [actual, expected] = [play(call, disturbs), call.effects].map(renderEffects);
    if (actual === expected) continue;
    checker.fail(`11-${how.kind}`, `the replay decides: ${actual || "nothing"}`, call.at);
    return;
  }
}

/**
 * Adds a call without requests just before each call of the run. It comes before `wakeAt`, so
 * whatever it decides could have happened earlier, had the host been told to call.
 */
function replayWithIdleCalls(scenario: Scenario, calls: Call[], checker: Checker): void {
  const host = createHost(scenario);
  let state = ganger.createState(startOptions(scenario));
  for (const call of calls) {
    const at = call.at - 1;
    if (at > state.now) {
      const idle = settle(state, { at, requests: [] }, host);
      const decided = renderEffects(idle.effects);
      checker.count("checked 9-wake");
      if (decided) return checker.fail("9-wake", `a call before wakeAt decides: ${decided}`, at);
      state = idle.state;
    }
    const result = settle(state, call, host);
    // Reservations are planned at the time of a call, so the two runs may diverge.
    if (renderEffects(result.effects) !== renderEffects(call.effects)) return;
    state = result.state;
  }
}

export const textOf = (state) => [...ganger.snapshot(state)].join("");

function corePlayer(scenario: Scenario, { kind, every }: Replay, checker: Checker) {
  const host = createHost(scenario);
  let state = ganger.createState(startOptions(scenario));
  return (call: Call, disturbs: boolean) => {
    const before = state;
    const result = settle(state, call, host, kind === "maxSteps" ? every : undefined);
    state = result.state;
    if (disturbs && kind === "queries") query(state, host, checker);
    if (kind !== "restores") return result.effects;
    for (const fault of ganger.checkInvariants(state))
      checker.fail("0-invariant", JSON.stringify(fault), call.at);
    if (!disturbs) return result.effects;
    const text = textOf(state);
    // A copy of a state has no index, so nothing that was cached can make a difference.
    const again = settle({ ...before }, call, host);
    if (textOf(again.state) !== text || again.wakeAt !== result.wakeAt)
      checker.fail("11-index", "the call gives another state without the index", call.at);
    const restored = ganger.restore(text);
    if (restored.ok && textOf(restored.state) === text) state = restored.state;
    else checker.fail("11-snapshot", JSON.stringify(restored.issues ?? "it changed"), call.at);
    return result.effects;
  };
}

function query(state, host, checker: Checker): void {
  const waiting = ganger.obstacles(state, host);
  if (waiting.length === 0) return;
  const { applicationID } = waiting[state.sequence % waiting.length];
  const { remedies, queuePath } = ganger.explain(state, { applicationID }, host);
  const others = [
    () => ganger.entitlement(state, { queuePath }),
    () => ganger.outstanding(state, undefined, host),
    () => ganger.whatIf(state, { advanceBy: 60_000 }, host),
    () => ganger.estimateStart(state, { applicationID }, {}, host),
  ];
  others[state.sequence % (2 * others.length)]?.();
  for (const remedy of checker.isBatch ? remedies.filter(({ isEnough }) => isEnough) : []) {
    checker.count("checked 10-remedy");
    if (startsWith(remedy, state, applicationID, host)) continue;
    const changes = JSON.stringify(remedy.changes);
    checker.fail("10-remedy", `${applicationID} does not start after ${changes}`, state.now);
  }
}

/** Whether an application gets an allocation after a remedy, if its victims stop at once. */
function startsWith(remedy, before, id: string, host): boolean {
  const keysIn = ({ partitions }) => [
    ...(partitions[0].applications.get(id)?.allocations.keys() ?? []),
  ];
  let state = ganger.applyRemedy({ ...before }, id, remedy, host);
  let requests = [];
  do {
    const result = settle(state, { at: state.now, requests }, host);
    state = result.state;
    if (keysIn(state).some((key) => !keysIn(before).includes(key))) return true;
    requests = result.effects
      .flatMap(({ releases = [] }) => releases)
      .map(({ applicationID, allocationKey, terminationType }) => {
        return { kind: "releaseAllocation", applicationID, allocationKey, terminationType };
      });
  } while (requests.length > 0);
  return false;
}

/** A scheduler that crashes and recovers from its store. */
function storePlayer(scenario: Scenario, { kind }: Replay) {
  const store = new ganger.MemoryStore();
  const snapshotEvery = 16;
  let [now, effects] = [0, []];
  const open = () => {
    const callbacks = { ...createHost(scenario) };
    // If the filters answer differently during recovery, only the record restores the decisions.
    if (kind === "recordedRecovery") callbacks.predicate = () => "unknown";
    const options = { store, snapshotEvery, callbacks, clock: { now: () => now } };
    const opened = new ganger.Scheduler(startOptions(scenario), options);
    delete callbacks.predicate;
    opened.on("effect", (effect) => effects.push(effect));
    return opened;
  };
  let scheduler = open();
  return (call: Call, disturbs: boolean) => {
    [now, effects] = [call.at, []];
    scheduler.submit(call.requests);
    if (disturbs) scheduler = open();
    return effects;
  };
}
