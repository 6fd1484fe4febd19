import type { Resource } from "../cache/resources.js";
import { type Api, ApiError, type RequestOptions } from "./api.js";

/** One page of a list. */
export interface Page<Item> {
  readonly metadata?: { readonly resourceVersion?: string; readonly continue?: string };
  readonly items?: readonly Item[] | null;
}

/** The page sizes to try in turn. Small pages keep memory and the event loop's pauses small. */
const pageSizes = [500, 4000, 32_000];

/** Adds query parameters to a path that may already have some. */
export function withQuery(path: string, query: string): string {
  return `${path}${path.includes("?") ? "&" : "?"}${query}`;
}

/** Lists one collection page by page, with larger pages if a list expires before its last one. */
export class Pager {
  private level = 0;

  constructor(
    private readonly api: Api,
    private readonly path: string,
    private readonly options: RequestOptions = {},
  ) {}

  /** Whether the next list asks for everything at once, so that it cannot expire. */
  get isUnpaged(): boolean {
    return this.level >= pageSizes.length;
  }

  /**
   * Yields the pages of one list. Throws status 410 if it expires; the caller then starts again.
   */
  async *pages<Item>(): AsyncGenerator<Page<Item>> {
    const options = { timeoutMs: 120_000, ...this.options };
    // For the API server, 0 means no limit.
    const limit = pageSizes[this.level] ?? 0;
    let token = "";
    try {
      do {
        const query = `limit=${limit}${token && `&continue=${encodeURIComponent(token)}`}`;
        const path = withQuery(this.path, query);
        const page = await this.api.request<Page<Item>>("GET", path, undefined, options);
        token = page.metadata?.continue ?? "";
        yield page;
      } while (token !== "");
      // The large pages may no longer be needed, so the next list tries smaller ones again.
      this.level = Math.max(0, this.level - 1);
    } catch (fault) {
      // The whole collection may also be too large for one response.
      if (this.isUnpaged) this.level -= 1;
      else if (isExpired(fault)) this.level += 1;
      throw fault;
    }
  }
}

/** Whether an error says that the server no longer has a resource version or continue token. */
export function isExpired(error: unknown): boolean {
  return error instanceof ApiError && error.status === 410;
}

/** Where a resource may be served. */
export interface Endpoint {
  readonly apiVersion: string;
  readonly path: string;
}

/**
 * The endpoints to try in order. An API that is not stable yet moves between releases, so the
 * versions that the server advertises follow the known ones.
 */
export async function* endpointsOf(
  api: Api,
  { group, plural, versions }: Pick<Resource, "group" | "plural" | "versions">,
  options: RequestOptions = {},
): AsyncGenerator<Endpoint> {
  const at = (version: string): Endpoint =>
    group === ""
      ? { apiVersion: version, path: `/api/${version}/${plural}` }
      : { apiVersion: `${group}/${version}`, path: `/apis/${group}/${version}/${plural}` };
  yield* versions.map(at);
  if (versions.includes("v1")) return;
  for (const { version } of await advertisedVersions(api, group, options)) {
    if (!versions.includes(version)) yield at(version);
  }
}

async function advertisedVersions(api: Api, group: string, options: RequestOptions) {
  type Group = { readonly versions?: readonly { readonly version: string }[] };
  try {
    return (await api.request<Group>("GET", `/apis/${group}`, undefined, options)).versions ?? [];
  } catch (error) {
    if (error instanceof ApiError) return [];
    throw error;
  }
}

/** Whether an error says that a resource is not served, or that ganger may not read it. */
export function isUnavailable(error: unknown): error is ApiError {
  return error instanceof ApiError && (error.status === 403 || error.status === 404);
}
