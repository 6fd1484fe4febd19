/** From this value on, a number is divided instead of shifted, because shifts have only 32 bits. */
const wide = 2 ** 31;
const maxBytesPerValue = 8;

/**
 * Encodes integers as variable-length deltas, so that constant or slowly rising columns compress
 * well.
 */
export function encodeNumbers(values: Float64Array): Uint8Array {
  const bytes = new Uint8Array(values.length * maxBytesPerValue);
  let end = 0;
  let last = 0;
  for (const value of values) {
    const step = value - last;
    last = value;
    let rest = Math.abs(step);
    // Each byte has a continuation bit; the first also has a sign bit.
    let byte = (step < 0 ? 64 : 0) | (rest % 64);
    rest = Math.floor(rest / 64);
    for (; rest >= wide; rest = Math.floor(rest / 128)) {
      bytes[end++] = byte | 128;
      byte = rest % 128;
    }
    for (; rest > 0; rest >>>= 7) {
      bytes[end++] = byte | 128;
      byte = rest & 127;
    }
    bytes[end++] = byte;
  }
  return bytes.slice(0, end);
}

/** The inverse of `encodeNumbers`. */
export function decodeNumbers(bytes: Uint8Array, count: number): Float64Array {
  const values = new Float64Array(count);
  let at = 0;
  let last = 0;
  for (let i = 0; i < count; i++) {
    const first = bytes[at++] ?? 0;
    let step = first & 63;
    let unit = 64;
    for (let byte = first; byte >= 128; unit *= 128) {
      byte = bytes[at++] ?? 0;
      step += (byte & 127) * unit;
    }
    last += (first & 64) === 0 ? step : -step;
    values[i] = last;
  }
  return values;
}
