import { frozenCopy } from "../../base/frozen-copy.js";
import type { Choices } from "../profile/profile.js";
import { isSame } from "../resources/resources.js";
import type { NodeSort } from "./partition.js";

/** The known accelerators. The default node sort of `packsAccelerators` packs them first. */
export const acceleratorTypes: readonly string[] = Object.freeze([
  "amd.com/gpu",
  "aws.amazon.com/neuron",
  "google.com/tpu",
  "gpu",
  "gpu.intel.com/i915",
  "habana.ai/gaudi",
  "nvidia.com/gpu",
  "tpu",
]);

/**
 * Whether a type ends in one of `acceleratorTypes`, as another vendor's `example.com/gpu` does, or
 * is a flavor of such a type, as `gpu@fast` is.
 */
export function isAccelerator(type: string): boolean {
  return acceleratorTypes.some((name) => type.endsWith(name) || type.includes(`${name}@`));
}

const spreading: NodeSort = Object.freeze({
  policy: "fair",
  weights: frozenCopy({ memory: 1, vcore: 1 }),
});

const packing: NodeSort = Object.freeze({
  policy: "binpacking",
  // One accelerator of 16 outweighs all the CPU and memory of a node.
  weights: frozenCopy({
    ...spreading.weights,
    ...Object.fromEntries(acceleratorTypes.map((type) => [type, 100])),
  }),
});

/** The profile option that decides the default node sort. */
export type NodeSortChoices = Pick<Choices, "packsAccelerators">;

/** The node sort of a partition that configures none. */
export function defaultNodeSort({ packsAccelerators }: NodeSortChoices): NodeSort {
  return packsAccelerators ? packing : spreading;
}

/**
 * Whether a node sort equals the default. It compares by value, so the answer is the same after a
 * snapshot or `configInForce`.
 */
export function isDefaultNodeSort(
  { policy, weights }: NodeSort,
  choices: NodeSortChoices,
): boolean {
  const standard = defaultNodeSort(choices);
  return policy === standard.policy && isSame(weights, standard.weights);
}
