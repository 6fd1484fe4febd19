/**
 * Throw it from `start` or `attach` to fail the job at once, whatever its `retries`: for invalid
 * input, for example, which would fail again on every machine.
 */
export class NonRetryableError extends Error {
  override readonly name: string = "NonRetryableError";
}

/** Bounds the text, which is stored with the job, and ends cycles of causes. */
const maxErrors = 10;

/** The message of a thrown value, followed by those of its aggregated errors and its cause. */
export function renderError(error: unknown, seen: Set<unknown> = new Set()): string {
  if (seen.has(error) || seen.size >= maxErrors) return "";
  seen.add(error);
  try {
    if (typeof error !== "object" || error === null) return String(error);
    const { message, errors, cause }: Partial<Record<keyof AggregateError, unknown>> = error;
    const own = typeof message === "string" ? message : renderObject(error);
    const details = [...(Array.isArray(errors) ? errors : []), ...(cause == null ? [] : [cause])]
      .map((inner) => renderError(inner, seen))
      .filter((text) => !own.includes(text));
    return [own, details.join("; ")].filter(Boolean).join(": ") || renderObject(error);
  } catch {
    return "the thrown value cannot be converted to a string";
  }
}

function renderObject(value: object): string {
  const hasOwnText =
    !Array.isArray(value) && "toString" in value && `${value}` !== "[object Object]";
  return hasOwnText ? `${value}` : JSON.stringify(value).slice(0, 1000);
}
