import { type Sample, timeAverage } from "../sample.js";
import { roundRatio, sumOf } from "../sums.js";

/** A queue's usage divided by its fair share, averaged over the time it had demand. */
export interface QueueShare {
  /** The path of the leaf queue. */
  readonly queue: string;
  /** Usage divided by fair share: above 1 if the queue used more than its fair share. */
  readonly share: number;
}

/** How evenly queues were served while any ask was pending. */
export interface Fairness {
  /** The share of each queue, in ascending order of path. */
  readonly queues: readonly QueueShare[];
  /** Jain's index of the shares: 1 if all are equal, 1/n if one of n queues has everything. */
  readonly jain: number | null;
}

/** Compares the usage of each queue with its fair share. */
export function fairnessOf(samples: readonly Sample[]): Fairness {
  const paths = [...new Set(samples.flatMap(({ queues }) => [...queues.keys()]))].sort();
  const queues = paths.flatMap((queue) => {
    const share = timeAverage(samples, (sample) => shareOf(queue, sample));
    return share === null ? [] : [{ queue, share: roundRatio(share) }];
  });
  return { queues, jain: jainOf(queues.map(({ share }) => share)) };
}

/** Jain's fairness index; null if no share is positive. */
export function jainOf(shares: readonly number[]): number | null {
  const squares = sumOf(shares.map((share) => share * share));
  return squares === 0 ? null : roundRatio(sumOf(shares) ** 2 / (shares.length * squares));
}

function shareOf(path: string, { queues, waiting, held = 0 }: Sample): number | null {
  const { used = 0, entitled = 0 } = queues.get(path) ?? {};
  return waiting.size + held > 0 && entitled > 0 ? used / entitled : null;
}
