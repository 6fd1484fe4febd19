import type { CelEnv, CelFunc, CelValue } from "@bufbuild/cel";
import type { DeviceFacts } from "../../objects/devices/read-slice.js";
import { quote } from "../../objects/parsing/quote.js";
import { deviceVariable, kubernetesFunctions } from "./library.js";
import { type Cel, loadCel } from "./load-cel.js";
import { meters, Rewriter } from "./rewrite.js";
import { comprehensionFunctions } from "./two-variables.js";

/** Evaluates a selector for a device, and stops after `maxSteps`. A text is an error. */
export type Program = (
  driver: string,
  device: DeviceFacts,
  maxSteps: number,
) => { readonly verdict: boolean | string; readonly steps: number };

/** The longest expression that the API server accepts. */
const maxLength = 10_240;
/** The most levels of brackets. Parsing takes much longer for each further level. */
const maxDepth = 32;
const notInstalled = "CEL needs a package: npm install @bufbuild/cel@0.6 @bufbuild/protobuf@2";

/** Null: the library is not installed. */
let compiler: Compiler | null | undefined;

/** Compiles a device selector, or returns why that is impossible. */
export function compileCel(expression: string): Program | string {
  if (compiler === undefined) {
    const cel = loadCel();
    compiler = cel ? new Compiler(cel) : null;
  }
  if (compiler === null) return notInstalled;
  const code = expression.replace(/"(\\.|[^"\\])*"|'(\\.|[^'\\])*'/g, '""');
  if (expression.length > maxLength || depthOf(code) > maxDepth)
    return "it is too long or too deeply nested";
  try {
    return compiler.compile(expression);
  } catch (error) {
    if (/[.[]\s*\?/.test(code)) return "optional syntax (.? and [?]) is not supported";
    return `it cannot be parsed: ${messageOf(error)}`;
  }
}

function depthOf(code: string): number {
  let [depth, deepest] = [0, 0];
  for (const character of code) {
    if ("([{".includes(character)) deepest = Math.max(deepest, ++depth);
    else if (")]}".includes(character)) depth--;
  }
  return deepest;
}

class Compiler {
  private readonly env: CelEnv;
  /** The steps that are left to the evaluation in progress. */
  private left = 0;

  constructor(private readonly cel: Cel) {
    this.env = cel.celEnv({
      funcs: [
        ...cel.strings,
        ...kubernetesFunctions(cel),
        ...comprehensionFunctions(cel),
        this.meter(meters.loop, (_, steps) => this.spend(steps)),
        this.meter(meters.value, (value) => this.spendOn(value)),
        this.meter(meters.pattern, (pattern) => this.spend(costOfPattern(String(pattern)))),
      ],
    });
  }

  compile(expression: string): Program | string {
    const { cel, env } = this;
    const { expr } = cel.parse(expression);
    const rewriter = new Rewriter(cel);
    const fixedSteps = rewriter.rewrite(expr);
    const missing = [...rewriter.functions].find(
      (name) => /^[a-z]/i.test(name) && env.funcs.find(name) === undefined,
    );
    if (missing !== undefined) return `the CEL function ${quote(missing)} is not supported`;
    const evaluate = cel.plan(env, expr);
    return (driver, device, maxSteps) => {
      this.left = maxSteps - fixedSteps;
      const value = evaluate({ device: deviceVariable(cel, driver, device) });
      const steps = maxSteps - this.left;
      if (typeof value === "boolean") return { verdict: value, steps };
      return { verdict: cel.isCelError(value) ? messageOf(value) : "it is not a boolean", steps };
    };
  }

  private meter(name: string, spend: (value: CelValue, steps: number) => void): CelFunc {
    const { DYN, INT } = this.cel.CelScalar;
    return this.cel.celFunc(name, [DYN, INT], DYN, (value, steps) => {
      spend(value, Number(steps));
      return value;
    });
  }

  private spend(steps: number): void {
    this.left -= steps;
    if (this.left < 0) throw new Error("out of steps");
  }

  /**
   * Spends steps for the size of a value. Every part counts, because a list can hold another one
   * many times.
   */
  private spendOn(value: CelValue): void {
    const hasLength = typeof value === "string" || value instanceof Uint8Array;
    this.spend(1 + (hasLength ? value.length >> 3 : 0));
    if (this.cel.isCelList(value)) for (const item of value) this.spendOn(item);
    else if (this.cel.isCelMap(value)) for (const item of value.values()) this.spendOn(item);
  }
}

/**
 * The steps for a regular expression. A counted repetition, such as `a{100}`, multiplies them,
 * because it is expanded when the pattern is compiled.
 */
function costOfPattern(pattern: string): number {
  const counts = [...pattern.matchAll(/(\d+),?\}/g)].map(([, count]) => Number(count));
  return Math.ceil((pattern.length * counts.reduce((all, n) => all * Math.max(1, n / 4), 1)) / 2);
}

function messageOf(error: unknown): string {
  const [line = ""] = (error instanceof Error ? error.message : String(error)).split("\n");
  return line.slice(0, 200);
}
