// Turns an order into sort keys, and changes few of the present ones, because each change is a
// request. If the keys are 10, 20, 30 and 40 and the last job moves to second place, it gets 15.

import { compare } from "../../core/base/order.js";

/** A job's place in the scheduler, where the lower sequence goes first among equal keys. */
export interface Position {
  readonly key: number;
  readonly sequence: number;
}

/**
 * Keys that put the jobs into the listed order.
 *
 * @param floor  at most the lowest present key; new keys are above it
 */
export function assignKeys(listed: readonly Position[], floor: number): number[] {
  const unmoved = findUnmoved(listed);
  const keys: number[] = [];
  let isCrowded = false;
  for (const [at, { key }] of listed.entries()) {
    if (!unmoved.has(at)) continue;
    const [low, count] = [keys.at(-1) ?? floor, at - keys.length];
    // A full gap takes in the next jobs until it is wide enough to last. A larger crowd needs more
    // space per job, so that it is rarely spread again.
    const neededPerJob: number = precisionAt(key) * (isCrowded ? 64 * count : 1);
    isCrowded = key - low < count * neededPerJob;
    if (isCrowded) continue;
    // Halving the gap at the front would soon fill it if each new job goes first.
    const step = Math.min(
      (key - low) / (count + 1),
      keys.length > 0 ? Infinity : 16 * neededPerJob,
    );
    for (let left = count; left >= 0; left--) keys.push(key - left * step);
  }
  const count = listed.length - keys.length;
  for (let key = keys.at(-1) ?? floor; keys.length < listed.length; keys.push(key))
    key += 1024 * count * precisionAt(key);
  return keys;
}

/** The indices of a longest subsequence that is in order already, by patience sorting. */
function findUnmoved(listed: readonly Position[]): Set<number> {
  type Link = { readonly at: number; readonly job: Position; readonly before: Link | undefined };
  /** For each length, the subsequence with the lowest end. */
  const ends: Link[] = [];
  for (const [at, job] of listed.entries()) {
    let [low, high] = [0, ends.length];
    for (let probe = high - 1; low < high; probe = (low + high) >> 1) {
      const { key, sequence } = ends[probe]?.job ?? job;
      if ((compare(key, job.key) || sequence - job.sequence) < 0) low = probe + 1;
      else high = probe;
    }
    ends[low] = { at, job, before: ends[low - 1] };
  }
  const indices = new Set<number>();
  for (let link = ends.at(-1); link !== undefined; link = link.before) indices.add(link.at);
  return indices;
}

/** A difference that rounding does not erase, also after the sort policy `due` has added days. */
function precisionAt(key: number): number {
  return 4 * Math.max(2 ** 30, Math.abs(key)) * Number.EPSILON;
}
