// The CEL library has neither `cel.bind` nor a cost limit. Both are added to the syntax tree: a
// binding becomes a loop over nothing, and whatever can repeat or grow passes through a meter.

import type { Cel } from "./load-cel.js";
import { expandMacro, helpers } from "./two-variables.js";

type Expr = ReturnType<Cel["parse"]>["expr"];
type Call = Extract<Expr["exprKind"], { case: "callExpr" }>["value"];

/** The functions that a rewritten expression calls. Each returns its first argument. */
export const meters = { loop: "@loop", value: "@value", pattern: "@pattern" } as const;

/** The functions whose result can be much larger than each argument, or that copy an argument. */
const growing: ReadonlySet<string> = new Set([
  "_+_",
  "replace",
  "join",
  "split",
  "format",
  ...Object.values(helpers),
]);

/** Rewrites an expression in place, and collects the names of the functions that it calls. */
export class Rewriter {
  readonly functions = new Set<string>();
  /** The operands of expanded macros, by the identifiers that stand for them. */
  private readonly operands = new Map<string, Expr>();
  private operandCount = 0;

  constructor(private readonly cel: Cel) {}

  /** Returns the steps that one evaluation takes, without those that the meters count. */
  rewrite(expr: Expr | undefined): number {
    const kind = expr?.exprKind;
    if (expr === undefined || kind === undefined) return 0;
    switch (kind.case) {
      case "constExpr": {
        const { value } = kind.value.constantKind;
        const hasLength = typeof value === "string" || value instanceof Uint8Array;
        return 1 + (hasLength ? value.length >> 5 : 0);
      }
      case "identExpr": {
        const operand = this.operands.get(kind.value.name);
        this.operands.delete(kind.value.name);
        return operand ? this.replace(expr, operand) : 1;
      }
      case "selectExpr":
        return 1 + this.rewrite(kind.value.operand);
      case "callExpr":
        return this.rewriteCall(expr, kind.value);
      case "listExpr":
        return this.measure(expr, this.rewriteAll(kind.value.elements));
      case "structExpr": {
        const parts = kind.value.entries.flatMap(({ keyKind, value }) =>
          keyKind.case === "mapKey" ? [keyKind.value, value] : [value],
        );
        return this.measure(expr, this.rewriteAll(parts));
      }
      case "comprehensionExpr": {
        const { iterRange, accuInit, loopCondition, loopStep, result } = kind.value;
        const steps = this.rewriteAll([loopCondition, loopStep]);
        if (loopCondition) this.wrap(loopCondition, meters.loop, steps);
        return this.rewriteAll([iterRange, accuInit, result]);
      }
      default:
        return 1;
    }
  }

  private rewriteAll(parts: readonly (Expr | undefined)[]): number {
    return parts.reduce((sum, part) => sum + this.rewrite(part), 1);
  }

  private rewriteCall(expr: Expr, { function: name, target, args }: Call): number {
    const expansion = target && this.expand(name, target, args);
    if (expansion) return this.replace(expr, expansion);
    const steps = this.rewriteAll([target, ...args]);
    if (name === "bind" && nameOf(target) === "cel" && this.bind(expr, args)) return steps;
    this.functions.add(name);
    const last = args.at(-1);
    if (name === "matches" && last) this.wrap(last, meters.pattern, 0);
    return growing.has(name) ? this.measure(expr, steps) : steps;
  }

  /** The expansion of a comprehension with two variables; undefined for any other call. */
  private expand(name: string, target: Expr, args: readonly Expr[]): Expr | undefined {
    const [key, value] = args.slice(0, 2).map(nameOf);
    if (!key || !value || key === value) return undefined;
    const named = [target, ...args.slice(2)].map(
      (each) => [`__${++this.operandCount}`, each] as const,
    );
    const [range = "", ...rest] = named.map(([identifier]) => identifier);
    const text = expandMacro(name, { range, key, value, rest });
    if (text === undefined) return undefined;
    for (const [identifier, operand] of named) this.operands.set(identifier, operand);
    return this.cel.parse(text).expr;
  }

  private replace(expr: Expr, by: Expr): number {
    expr.exprKind = by.exprKind;
    return this.rewrite(expr);
  }

  private bind(expr: Expr, [variable, accuInit, result]: readonly Expr[]): boolean {
    const accuVar = nameOf(variable);
    const { exprKind: loop } = this.cel.parse("[].all(_, true)").expr;
    if (!accuVar || !accuInit || !result || loop.case !== "comprehensionExpr") return false;
    expr.exprKind = { case: loop.case, value: { ...loop.value, accuVar, accuInit, result } };
    return true;
  }

  private measure(expr: Expr, steps: number): number {
    this.wrap(expr, meters.value, 0);
    return steps;
  }

  /** Replaces `expr` with `meter(expr, steps)`. */
  private wrap(expr: Expr, meter: string, steps: number): void {
    const { exprKind: call } = this.cel.parse(`f(${steps})`).expr;
    if (call.case !== "callExpr") return;
    const args = [{ ...expr }, ...call.value.args];
    expr.exprKind = { case: call.case, value: { ...call.value, function: meter, args } };
  }
}

function nameOf(expr: Expr | undefined): string | undefined {
  return expr?.exprKind.case === "identExpr" ? expr.exprKind.value.name : undefined;
}
