/** A mistake in a request, with its HTTP status. */
export class RequestError extends Error {
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}

/** A part of a list. */
export interface Page<Item> {
  readonly items: readonly Item[];
  readonly offset: number;
  readonly limit: number;
  /** The length of the whole list. */
  readonly total: number;
}

const maxLimit = 1000;

/**
 * The page of a list that the parameters `offset` and `limit` select.
 *
 * @param offsetName  replaces `offset` in a response with several lists
 */
export function pageOf<Item>(
  all: readonly Item[],
  query: URLSearchParams,
  defaultLimit: number,
  offsetName = "offset",
): Page<Item> {
  const offset = integerIn(query, offsetName, 0, Number.MAX_SAFE_INTEGER) ?? 0;
  const limit = integerIn(query, "limit", 1, maxLimit) ?? defaultLimit;
  return { items: all.slice(offset, offset + limit), offset, limit, total: all.length };
}

function integerIn(
  query: URLSearchParams,
  name: string,
  least: number,
  most: number,
): number | undefined {
  const text = query.get(name);
  if (text === null) return undefined;
  if (/^[0-9]+$/.test(text) && Number(text) >= least && Number(text) <= most) return Number(text);
  throw new RequestError(400, `${name} must be an integer from ${least} to ${most}.`);
}

/** The query string of a request with one parameter changed. */
export function linkTo(query: URLSearchParams, name: string, value: string | number): string {
  const changed = new URLSearchParams(query);
  changed.set(name, `${value}`);
  return `?${changed}`;
}
