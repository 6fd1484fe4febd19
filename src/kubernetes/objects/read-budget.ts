import * as z from "zod";
import type { LabelSelector } from "../../constraints/index.js";
import { parseObject } from "./parsing/parse-object.js";
import { labelSelector } from "./parsing/selector-schemas.js";

/** A PodDisruptionBudget. */
export interface Budget {
  /** The pods that it covers. Undefined: none. */
  readonly selector: LabelSelector | undefined;
  /** How many more of its pods may be evicted now. Default: 0. */
  readonly disruptionsAllowed: number;
  /** Names of the pods that `disruptionsAllowed` already accounts for. */
  readonly disruptedPods: readonly string[];
}

const schema = z
  .object({
    spec: z.object({ selector: labelSelector }).partial(),
    status: z
      .object({ disruptionsAllowed: z.int(), disruptedPods: z.record(z.string(), z.unknown()) })
      .partial(),
  })
  .partial();

/** Reads a PodDisruptionBudget. Throws `InvalidObject`. */
export function readBudget(object: unknown): Budget {
  const { spec, status: { disruptionsAllowed = 0, disruptedPods = {} } = {} } = parseObject(
    schema,
    object,
  );
  return {
    selector: spec?.selector,
    disruptionsAllowed,
    disruptedPods: Object.keys(disruptedPods),
  };
}
