/** Parses JSON and by default drops null fields; undefined if the text is invalid. */
export function parseJson(text: string, keepsNulls = false): unknown {
  try {
    return JSON.parse(text, keepsNulls ? undefined : withoutNull);
  } catch {
    return undefined;
  }
}

function withoutNull(this: unknown, _: string, value: unknown): unknown {
  return value === null && !Array.isArray(this) ? undefined : value;
}
