import type { SelectorSpec } from "../objects/devices/read-device-claim.js";
import type { DeviceFacts } from "../objects/devices/read-slice.js";
import { memoize } from "../objects/parsing/intern.js";
import { compileCel, type Program } from "./cel/compile.js";
import type { Device } from "./pool.js";

/** Whether a device matches, or else the error of the evaluation. */
export type Verdict = boolean | string;

/** What a selector reads. */
export type Selectable = Pick<Device, "driver" | "facts">;

/** The steps that a selector may take for one device. */
const maxSteps = 10_000;
/** The steps that a selector may take on average. Those of public drivers are a few comparisons. */
const meanSteps = 300;
/** By how many steps a selector may exceed that average in total. */
const maxCredit = 200_000;
const maxCachedSelectors = 256;

/** A CEL selector. It is evaluated once for each version of a device. */
export class Selector {
  private readonly verdicts = new WeakMap<DeviceFacts, Verdict>();
  private credit = maxCredit;

  /** @param program  the compiled expression, or why it cannot be evaluated */
  constructor(private program: Program | string) {}

  /** Why it cannot be evaluated for any device. */
  get fault(): string | undefined {
    return typeof this.program === "string" ? this.program : undefined;
  }

  /**
   * Evaluates the selector for a device. Once it has been too costly, it fails for every device
   * without being evaluated, so that it delays no other pod.
   */
  test({ driver, facts }: Selectable): Verdict {
    if (typeof this.program === "string") return this.program;
    const known = this.verdicts.get(facts);
    if (known !== undefined) return known;
    const { verdict, steps } = this.program(driver, facts, maxSteps);
    this.credit = Math.min(maxCredit, this.credit + meanSteps - steps);
    if (steps > maxSteps || this.credit < 0) {
      this.program = "it exceeds the cost limit";
      return this.program;
    }
    this.verdicts.set(facts, verdict);
    return verdict;
  }
}

/** Returns a function that compiles selectors. Equal ones share their results. */
export function selectorCompiler(): (spec: SelectorSpec) => Selector {
  return memoize(
    ({ cel }: SelectorSpec) =>
      new Selector(cel ? compileCel(cel.expression) : "only CEL selectors are supported"),
    maxCachedSelectors,
  );
}

/** Applies selectors in order, until one rejects the device or fails. */
export function testAll(selectors: readonly Selector[], device: Selectable): Verdict {
  for (const selector of selectors) {
    const verdict = selector.test(device);
    if (verdict !== true) return verdict;
  }
  return true;
}
