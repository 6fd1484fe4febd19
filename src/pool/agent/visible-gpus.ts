/**
 * The GPUs in this process's `CUDA_VISIBLE_DEVICES`, as indexes or UUIDs; undefined if it is not
 * set. A repeated entry counts once, because PyTorch sees no GPU at all in a list such as `0,0`.
 */
export function listVisibleGpus(): { gpus: string[]; hasRepeats: boolean } | undefined {
  const entries = process.env["CUDA_VISIBLE_DEVICES"]?.split(",").map((entry) => entry.trim());
  if (entries === undefined) return undefined;
  // CUDA ignores everything from the first invalid entry on, such as -1.
  const count = [...entries, ""].findIndex((gpu) => !/^(\d|GPU-|MIG-)/.test(gpu));
  const gpus = [...new Set(entries.slice(0, count))];
  return { gpus, hasRepeats: gpus.length < count };
}
