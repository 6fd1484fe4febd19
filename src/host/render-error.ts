/** Bounds the text, which is stored with the job, and ends cycles of causes. */
const maxErrors = 10;

const maxErrorLength = 4000;

/** The message of a thrown value, followed by those of its aggregated errors and its cause. */
export function renderError(error: unknown): string {
  return shorten(renderChain(error, new Set()), maxErrorLength);
}

/** Keeps the start and the end of a long text: the command, and the last lines of its output. */
export function shorten(text: string, maxLength: number): string {
  if (text.length <= maxLength) return text;
  const half = Math.floor(maxLength / 2);
  const omitted = ` [${text.length - 2 * half} characters omitted] `;
  // A slice would keep the whole text in memory.
  return [...text.slice(0, half), omitted, ...text.slice(text.length - half)].join("");
}

/**
 * Shortens an error to one line without colour codes. Of a long error with several lines, it keeps
 * the start of the first line, and the last line with a letter in it, where a traceback names its
 * exception.
 */
export function shortenError(error: string): string {
  const text = error.replaceAll(/(?!\s)\p{Cc}\[[0-9;]*[mKA]/gu, "");
  const [first = "", ...rest] = text.split(/[\r\n]/);
  const last = rest.filter((line) => /\p{L}/u.test(line)).at(-1);
  if (text.length <= 200 || last === undefined) return cut(text, 200);
  return `${cut(`${first} …`, 110)} ${cut(last.trim(), 120)}`;
}

/** Keeps the first characters of a text, on one line. */
export function cut(text: string, length: number): string {
  const characters = [...text.replaceAll(/\s+/g, " ")];
  return characters.slice(0, length).join("") + (characters.length > length ? "…" : "");
}

function renderChain(error: unknown, seen: Set<unknown>): string {
  if (seen.has(error) || seen.size >= maxErrors) return "";
  seen.add(error);
  try {
    if (typeof error !== "object" || error === null) return String(error);
    const { message, errors, cause }: Partial<Record<keyof AggregateError, unknown>> = error;
    const own = typeof message === "string" ? message : renderObject(error);
    const details = [...(Array.isArray(errors) ? errors : []), ...(cause == null ? [] : [cause])]
      .map((inner) => renderChain(inner, seen))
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
