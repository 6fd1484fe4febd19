/** This leaves room for a configuration, which has at most 256 levels. */
const mostLevels = 300;

/** The maximum number of values, counting shared ones each time. This also stops cycles. */
const mostParts = 10_000_000;

/** Whether a value is small and shallow enough to be processed recursively. */
export function isBounded(value: unknown): boolean {
  let left = mostParts;
  const walk = (part: unknown, levels: number): boolean => {
    left -= 1;
    if (left < 0 || levels === 0) return false;
    if (typeof part !== "object" || part === null) return true;
    return Object.values(part).every((field) => walk(field, levels - 1));
  };
  return walk(value, mostLevels);
}
