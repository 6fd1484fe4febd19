import { hashOf } from "../../core/base/hash.js";
import { Random, type Span } from "../random.js";

/** An integer that is sampled for each copy of an entry. */
export interface Draw extends Span {
  /** The distribution, which is clamped to the range. */
  readonly shape: Shape;
}

/** The kind `even` is the uniform distribution. */
type Shape =
  | { readonly kind: "even" }
  | { readonly kind: "choose"; readonly from: readonly number[] }
  | { readonly kind: "exponential"; readonly mean: number }
  | { readonly kind: "lognormal"; readonly median: number; readonly p95: number };

/** Whether each copy gets the same number. */
export function isFixed({ min, max }: Draw): boolean {
  return min === max;
}

/**
 * Returns a sampler. `names` selects an independent random stream, so that one key's samples do not
 * shift another's.
 */
export function samplerOf(draw: Draw, seed: number, ...names: readonly string[]): () => number {
  if (isFixed(draw)) return () => draw.min;
  const random = new Random(hashOf(JSON.stringify([seed, ...names])));
  return () => drawFrom(draw, random);
}

function drawFrom({ min, max, shape }: Draw, random: Random): number {
  switch (shape.kind) {
    case "even":
      return random.within({ min, max });
    case "choose":
      return shape.from[random.within({ min: 0, max: shape.from.length - 1 })] ?? min;
    case "exponential":
      return clamp(shape.mean * exponential(random), min, max);
    case "lognormal": {
      const spread = shape.p95 / shape.median;
      return clamp(shape.median * power(spread, normal(random) / normalP95), min, max);
    }
  }
}

function clamp(value: number, min: number, max: number): number {
  return Math.min(max, Math.max(min, Math.round(value)));
}

// The code below uses only arithmetic and square roots: `Math.exp` and `Math.log` may differ
// between engines, and equal seeds must give equal workloads.

/** The 95th percentile of the standard normal distribution. */
const normalP95 = 1.6448536269514722;

/** Exponential with mean 1. Method: lengths of falling runs (J. von Neumann, 1951). */
function exponential(random: Random): number {
  for (let whole = 0; ; whole += 1) {
    const first = random.part();
    let length = 1;
    for (let last = first, next = random.part(); next < last; next = random.part()) {
      last = next;
      length += 1;
    }
    if (length % 2 === 1) return whole + first;
  }
}

/** Standard normal, by rejection sampling from an exponential. */
function normal(random: Random): number {
  for (;;) {
    const size = exponential(random);
    if (2 * exponential(random) < (size - 1) * (size - 1)) continue;
    return random.within({ min: 0, max: 1 }) === 0 ? size : -size;
  }
}

/** Computes the integer part of a power by multiplication, the fraction by repeated roots. */
function power(base: number, exponent: number): number {
  if (exponent < 0) return 1 / power(base, -exponent);
  const whole = Math.floor(exponent);
  let result = 1;
  for (let step = 0; step < whole; step += 1) result *= base;
  let root = base;
  for (let rest = exponent - whole; rest > 0; rest -= Math.floor(rest)) {
    root = Math.sqrt(root);
    rest *= 2;
    if (rest >= 1) result *= root;
  }
  return result;
}
