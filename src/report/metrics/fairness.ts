import { type Sample, timeAverage } from "../sample.js";
import { roundPart, sumOf } from "../sums.js";

/** What a queue had of what it was entitled to, on average while it wanted anything. */
export interface QueueShare {
  readonly queue: string;
  /** 1: all of it. Above 1 it had what others left. */
  readonly share: number;
}

/** How evenly queues were served while somebody had to wait. */
export interface Fairness {
  /** Ascending by path. */
  readonly queues: readonly QueueShare[];
  /** Jain's index of these shares: 1 where all are equal, 1/n where one of n has everything. */
  readonly jain: number | null;
}

/** Compares what queues had with what they were entitled to. */
export function fairnessOf(samples: readonly Sample[]): Fairness {
  const paths = [...new Set(samples.flatMap(({ queues }) => [...queues.keys()]))].sort();
  const queues = paths.flatMap((queue) => {
    const share = timeAverage(samples, (sample) => shareOf(queue, sample));
    return share === null ? [] : [{ queue, share: roundPart(share) }];
  });
  return { queues, jain: jainOf(queues.map(({ share }) => share)) };
}

/** Jain's fairness index: the square of the sum, by n times the sum of squares. Null of nothing. */
export function jainOf(shares: readonly number[]): number | null {
  const squares = sumOf(shares.map((share) => share * share));
  return squares === 0 ? null : roundPart(sumOf(shares) ** 2 / (shares.length * squares));
}

function shareOf(path: string, { queues, waiting }: Sample): number | null {
  const { used = 0, entitled = 0 } = queues.get(path) ?? {};
  return waiting.size > 0 && entitled > 0 ? used / entitled : null;
}
