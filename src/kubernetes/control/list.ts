import type { Resource } from "../cache/resources.js";
import { type Api, ApiError, type RequestOptions } from "./api.js";

/** One page of a list. */
export interface Page<Item> {
  readonly metadata?: { readonly resourceVersion?: string; readonly continue?: string };
  readonly items?: readonly Item[] | null;
}

const pageSize = 500;

/** Adds query parameters to a path that may already have some. */
export function withQuery(path: string, query: string): string {
  return `${path}${path.includes("?") ? "&" : "?"}${query}`;
}

/** Lists a collection page by page. Throws status 410 if the list expires before its last page. */
export async function* listPages<Item>(
  api: Api,
  path: string,
  options: RequestOptions = {},
): AsyncGenerator<Page<Item>> {
  let token = "";
  do {
    const query = `limit=${pageSize}${token && `&continue=${encodeURIComponent(token)}`}`;
    const page = await api.request<Page<Item>>("GET", withQuery(path, query), undefined, {
      timeoutMs: 120_000,
      ...options,
    });
    token = page.metadata?.continue ?? "";
    yield page;
  } while (token !== "");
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
  { group, plural, versions }: Resource,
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
