// Promise 11 on clusters that are too large for the checker's exhaustive search. A missed wake-up
// inside a call needs many queues, holders and equal demands, and shows in no single run. So each
// call is repeated in the reference mode and in single steps, and must give the same result.

import type { Checker } from "./checker/checker.js";
import { checkInvariants, createState } from "./product.js";
import { findDifference, firstDifference, Reference } from "./reference.js";
import { textOf } from "./replay.js";
import { createHost, startOptions } from "./requests.js";
import { endAt, type Scenario } from "./scenario.js";
import { settle } from "./settle.js";
import { Shim } from "./shim.js";
import type { Call } from "./simulate.js";
import { checkFirmStarts, ForcedTriggers } from "./stored-triggers.js";

export function compareCalls(scenario: Scenario, calls: Call[], checker: Checker): void {
  const [shim, host] = [new Shim(scenario), createHost(scenario)];
  const has = (name: string) => scenario.replays.some(({ kind }) => kind === name);
  const reference = new Reference(scenario, checker);
  const triggers = has("forcedTriggers") && new ForcedTriggers(scenario, host, checker);
  let [state, wakeAt] = [createState(startOptions(scenario)), Infinity];
  for (let at = 0; at < endAt * 1000; at = Math.min(shim.nextAtMs, wakeAt)) {
    const call = { at, requests: shim.takeRequests(at), effects: [] };
    if (calls.push(call) > (scenario.dense ? 30 : 250)) break;
    const result = settle(state, call, host);
    call.effects = result.effects;
    reference.compare(call, result);
    if (scenario.firmStarts) checkFirmStarts(scenario, call, state, result.state, checker);
    if (!scenario.dense || has("maxSteps")) {
      // A copy of a state has no index, and leaves the index of the original as it is.
      const stepped = findDifferenceInRows(settle({ ...state }, call, host, 1), result);
      checker.count("checked 11-large");
      if (stepped) return checker.fail("11-maxSteps", `in single steps: ${stepped}`, at);
    }
    ({ state, wakeAt } = result);
    for (const effect of call.effects) shim.receive(effect);
    if (triggers) triggers.check(state, Math.min(shim.nextAtMs, wakeAt));
  }
  for (const fault of checkInvariants(state))
    checker.fail("0-invariant", JSON.stringify(fault), state.now);
}

function findDifferenceInRows(actual, expected): string | undefined {
  const [text, other] = [actual, expected].map(({ state }) => textOf(state));
  const rowsOf = (lines: string) =>
    lines
      .trim()
      .split("\n")
      .map((line) => JSON.parse(line));
  return (
    findDifference(actual, expected) ??
    (text === other ? undefined : firstDifference(rowsOf(text), rowsOf(other), "snapshot"))
  );
}
