import { advance } from "./product.js";

/**
 * Calls `advance` until `more` is false. A small cluster never needs 1,000 steps for that.
 *
 * @param call  a stand-in for `advance`
 */
export function settle(start, { at, requests }, host, maxSteps = 1000, call = advance) {
  const effects = [];
  let result = call(start, { requests, maxSteps }, at, host);
  for (let steps = 0; steps < 1000; steps += maxSteps) {
    const { state, response } = result;
    effects.push(...response.effects);
    if (!response.more) return { state, effects, wakeAt: response.wakeAt ?? Infinity };
    result = call(state, { maxSteps }, at, host);
  }
  throw new Error("`more` stays true");
}
