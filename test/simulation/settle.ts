import { advance } from "./product.js";

/** Calls `advance` until `more` is false. A small cluster never needs 1,000 steps for that. */
export function settle(start, { at, requests }, host, maxSteps = 1000) {
  const effects = [];
  let result = advance(start, { requests, maxSteps }, at, host);
  for (let steps = 0; steps < 1000; steps += maxSteps) {
    const { state, response } = result;
    effects.push(...response.effects);
    if (!response.more) return { state, effects, wakeAt: response.wakeAt ?? Infinity };
    result = advance(state, { maxSteps }, at, host);
  }
  throw new Error("`more` stays true");
}
