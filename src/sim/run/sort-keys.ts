// The scheduler starts waiting jobs in ascending order of their sort keys. This file finds keys
// that give a wanted order, and changes few of the present ones, because each change costs a
// request.
//
// The longest subsequence of jobs that is in order already keeps its keys. The other jobs get keys
// in the gaps between those. For example, if the keys are 10, 20, 30 and 40 and the last job moves
// to second place, only that job changes, to 15. Keys are floating-point numbers, so a gap can
// become too narrow. The jobs behind it then get new keys too.

import { compare } from "../../core/base/order.js";

/** A job's place in the scheduler, where the lower sequence goes first among equal keys. */
export interface Position {
  readonly key: number;
  readonly sequence: number;
}

/**
 * Returns a key for each job, so that the jobs are in the listed order.
 *
 * @param floor  at most the lowest present key; new keys are above it
 */
export function assignKeys(listed: readonly Position[], floor: number): number[] {
  const unmoved = findUnmoved(listed);
  const keys: number[] = [];
  let isCrowded = false;
  for (const [at, { key }] of listed.entries()) {
    if (!unmoved.has(at)) continue;
    // The `count` jobs before this one have no key yet, and must fit between `low` and `key`.
    const [low, count] = [keys.at(-1) ?? floor, at - keys.length];
    // If they do not fit, this job gives up its key too, and the gap extends to the next unmoved
    // job. Such a gap must have far more space per job, so that it does not fill up again soon.
    const neededPerJob: number = precisionAt(key) * (isCrowded ? 64 * count : 1);
    isCrowded = key - low < count * neededPerJob;
    if (isCrowded) continue;
    // The jobs are spread evenly over the gap. At the front they get only small steps: halving that
    // gap would soon fill it if each new job goes first.
    const step = Math.min(
      (key - low) / (count + 1),
      keys.length > 0 ? Infinity : 16 * neededPerJob,
    );
    for (let left = count; left >= 0; left--) keys.push(key - left * step);
  }
  // The remaining jobs follow the last key. There is no upper bound, so they get wide gaps.
  const count = listed.length - keys.length;
  for (let key = keys.at(-1) ?? floor; keys.length < listed.length; keys.push(key))
    key += 1024 * count * precisionAt(key);
  return keys;
}

/** Finds the indices of the jobs that can keep their keys, by patience sorting. */
function findUnmoved(listed: readonly Position[]): Set<number> {
  type Link = { readonly at: number; readonly job: Position; readonly before: Link | undefined };
  /** `ends[n]` is the last link of that subsequence of n + 1 jobs which ends lowest. */
  const ends: Link[] = [];
  for (const [at, job] of listed.entries()) {
    // Search for the first subsequence that does not end before this job. The first probe is the
    // longest one, which settles the search at once for a job that is in order.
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

/**
 * Returns a small distance from `key` that rounding does not erase. It has a lower bound, because
 * the sort policy `due` may add up to a day, in ms, to a small key.
 */
function precisionAt(key: number): number {
  return 4 * Math.max(2 ** 30, Math.abs(key)) * Number.EPSILON;
}
