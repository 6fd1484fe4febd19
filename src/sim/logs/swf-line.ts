/** The number of fields of a job. */
export const fieldsPerLine = 18;

const [zero, nine, minus, semicolon, blank] = [48, 57, 45, 59, 32];

/**
 * Parses the leading numbers of a line into `into` and returns their count: 0 for a blank line or a
 * comment, and more than `into.length` if further fields follow. Much faster than splitting.
 */
export function readNumbers(text: string, from: number, to: number, into: Float64Array): number {
  let count = 0;
  for (let at = from; count <= into.length; count += 1) {
    while (at < to && text.charCodeAt(at) <= blank) at += 1;
    if (at === to || (count === 0 && text.charCodeAt(at) === semicolon)) return count;
    if (count === into.length) break;
    const start = at;
    while (at < to && text.charCodeAt(at) > blank) at += 1;
    const number = numberIn(text, start, at);
    if (!Number.isFinite(number)) return count;
    into[count] = number;
  }
  return into.length + 1;
}

/**
 * Parses the number between two positions, with a fast path for short integers; NaN if it is none.
 */
function numberIn(text: string, from: number, to: number): number {
  const isNegative = text.charCodeAt(from) === minus;
  const start = isNegative ? from + 1 : from;
  let number = 0;
  for (let at = start; at < to; at += 1) {
    const code = text.charCodeAt(at);
    if (code < zero || code > nine || at - start > 14) return Number(text.slice(from, to));
    number = number * 10 + code - zero;
  }
  return isNegative ? -number : number;
}
