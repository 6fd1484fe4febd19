/** Throws if an internal invariant is broken, which is a bug in this library. */
export function invariant(condition: boolean, rule: string): asserts condition {
  if (!condition) throw new Error(`broken invariant: ${rule}`);
}

/** Marks a branch that the types rule out. */
export function unreachable(value: never): never {
  throw new Error(`unreachable: ${JSON.stringify(value)}`);
}

/** Asserts that a value is defined and returns it. */
export function must<T>(value: T | undefined, rule: string): T {
  if (value === undefined) throw new Error(`broken invariant: ${rule}`);
  return value;
}

/** The error for a caller's mistake. Names the function, argument, rule and value. */
export function argumentError(caller: string, name: string, rule: string, value: unknown): Error {
  return new RangeError(`${caller}: \`${name}\` must be ${rule}, got ${describe(value)}`);
}

/** A caller's value, shortened for a message. */
export function describe(value: unknown): string {
  if (typeof value === "string") return JSON.stringify(value.slice(0, 100));
  if (typeof value !== "object" || value === null) return String(value);
  const type = Object.prototype.toString.call(value).slice(8, -1);
  if (type !== "Object" && type !== "Array") return `an instance of ${type}`;
  return Array.isArray(value) ? "an array" : `{ ${Object.keys(value).slice(0, 5).join(", ")} }`;
}
