// Promise 11: no shortcut changes a decision. The reference mode is `advance` with all of them off.
import { isDeepStrictEqual } from "node:util";
import type { Checker } from "./checker/checker.js";
import { advanceWith, allShortcuts, createState } from "./product.js";
import { createHost, startOptions } from "./requests.js";
import type { Scenario } from "./scenario.js";
import { settle } from "./settle.js";
import type { Call } from "./simulate.js";
import { renderEffects } from "./timeline.js";

const names = Object.keys(allShortcuts);

/** `advance` without some shortcuts; by default the reference mode. */
export function advanceWithout(off = names) {
  const shortcuts = Object.fromEntries(names.map((name) => [name, !off.includes(name)]));
  return (state, input, now, host = {}) => advanceWith(shortcuts, state, input, now, host);
}

/** Follows a run in the reference mode, on a state of its own, up to the first difference. */
export class Reference {
  private state;
  private readonly host;
  private readonly advance;

  constructor(
    private readonly scenario: Scenario,
    private readonly checker: Checker,
  ) {
    this.state = createState(startOptions(scenario));
    this.host = createHost(scenario);
    this.advance = advanceWithout(scenario.shortcutsOff);
  }

  /** @param fast  what `settle` returned for the same call */
  compare(call: Call, fast): void {
    if (this.state === undefined) return;
    const result = settle(this.state, call, this.host, undefined, this.advance);
    const difference = findDifference(result, fast);
    this.checker.count("checked 11-reference");
    this.state = difference ? undefined : result.state;
    const off = this.scenario.shortcutsOff?.join(", ") ?? "shortcuts";
    if (difference) this.checker.fail("11-reference", `without ${off}: ${difference}`, call.at);
  }
}

/** Halves the shortcuts that the reference turns off, for as long as a scenario still fails. */
export function bisectShortcuts(
  scenario: Scenario,
  fails: (scenario: Scenario) => boolean,
): Scenario {
  let off = scenario.shortcutsOff ?? names;
  for (let size = off.length; size > 1;) {
    size = Math.ceil(size / 2);
    for (let i = off.length - size; i > -size; i -= size) {
      const shortcutsOff = off.filter((_, k) => k < i || k >= i + size);
      if (fails({ ...scenario, shortcutsOff })) off = shortcutsOff;
    }
  }
  return { ...scenario, shortcutsOff: off };
}

/** What the first result has instead of the second; undefined: they are equal. */
export function findDifference(actual, expected): string | undefined {
  const [own, other] = [actual, expected].map(({ effects, state, wakeAt }) => ({
    effects,
    reservations: state.partitions[0].reservations,
    wakeAt,
  }));
  if (isDeepStrictEqual(own, other)) return undefined;
  const decided = renderEffects(actual.effects);
  if (decided !== renderEffects(expected.effects)) return decided || "nothing";
  return firstDifference(own, other, "result");
}

export function firstDifference(actual, expected, path: string): string | undefined {
  if (isDeepStrictEqual(actual, expected)) return undefined;
  if (![actual, expected].every((value) => value && typeof value === "object"))
    return `${path} is ${JSON.stringify(actual)}, not ${JSON.stringify(expected)}`;
  return Object.keys({ ...actual, ...expected })
    .map((key) => firstDifference(actual[key], expected[key], `${path}.${key}`))
    .find(Boolean);
}
