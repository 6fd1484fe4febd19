/** The sum of some numbers. */
export function sumOf(numbers: Iterable<number>): number {
  let sum = 0;
  for (const number of numbers) sum += number;
  return sum;
}

/** Rounds a ratio to four decimals. */
export function roundRatio(part: number): number {
  return Math.round(10_000 * part) / 10_000;
}

/** Converts base units times ms to resource hours, rounded to two decimals. */
export function hoursOf(work: number, unit: number): number {
  return Math.round(work / unit / 36_000) / 100;
}

/** Formats resource hours: `12,345`, or with two digits below 10, so that a short run has some. */
export function renderHours(hours: number): string {
  return (hours < 10 ? Number(hours.toPrecision(2)) : Math.round(hours)).toLocaleString("en-US");
}
