/** Parses JSON and drops null fields; undefined if the text is invalid. */
export function parseJson(text: string): unknown {
  try {
    return JSON.parse(text, withoutNull);
  } catch {
    return undefined;
  }
}

function withoutNull(this: unknown, _: string, value: unknown): unknown {
  return value === null && !Array.isArray(this) ? undefined : value;
}
