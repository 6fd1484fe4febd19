/** An inclusive range of integers. */
export interface Span {
  /** The lowest value. */
  readonly min: number;
  /** The highest value. */
  readonly max: number;
}

const range = 2 ** 32;

/** A seeded random number generator: xorshift with shifts 13, 17, 5 (G. Marsaglia, 2003). */
export class Random {
  private word: number;

  /** @param seed  an integer; only its low 32 bits matter */
  constructor(seed: number) {
    this.word = scatter(seed);
  }

  /** The next integer from 0 to 2^32 - 1. */
  next(): number {
    let word = this.word;
    word ^= word << 13;
    word ^= word >>> 17;
    word ^= word << 5;
    this.word = word;
    return word >>> 0;
  }

  /** The next number in [0, 1). */
  part(): number {
    return this.next() / range;
  }

  /** The next integer of a range. */
  within(span: Span): number {
    return span.min + Math.floor(this.part() * (span.max - span.min + 1));
  }
}

/** Mixes the bits of a seed. Never 0, which is a fixed point of xorshift. */
function scatter(seed: number): number {
  let word = Math.imul(seed ^ 0x5bd1e995, 0x2545f491);
  word = Math.imul(word ^ (word >>> 15), 0x369dea0f);
  word ^= word >>> 13;
  return word === 0 ? 1 : word;
}
