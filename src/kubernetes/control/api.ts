import http, { type IncomingMessage } from "node:http";
import https from "node:https";
import type { Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { type Access, AccessCache, type ClusterConfig } from "./access.js";

/** A method of HTTP that the API server knows. */
export type Method = "GET" | "POST" | "PUT" | "PATCH" | "DELETE";

/** What a request may say besides its path and body. */
export interface RequestOptions {
  /** That of the body; a PATCH names its kind here. Default: `application/json`. */
  readonly contentType?: string;
  /** Gives up when it fires. */
  readonly signal?: AbortSignal;
  /** Gives up when the whole answer is not there by then. Default: 30 s; of `open`: never. */
  readonly timeoutMs?: number;
}

/** The API server, as raw JSON: nothing that it says is dropped or changed. */
export interface Api {
  /**
   * One request and its answer. Throws an `ApiError`.
   *
   * @param path  from the root of the server, with its query: `/api/v1/pods?limit=500`
   */
  request<Answer extends object = object>(
    method: Method,
    path: string,
    body?: object,
    options?: RequestOptions,
  ): Promise<Answer>;
  /** The answer to a GET that goes on for long, such as a watch. Throws an `ApiError`. */
  open(path: string, options?: RequestOptions): Promise<Readable>;
  /** Closes every connection. */
  close(): void;
}

/** A request that did not succeed. */
export class ApiError extends Error {
  override readonly name = "ApiError";

  /**
   * @param status  of HTTP; null: no answer came, and nobody knows whether it was carried out
   * @param message  what the server's Status object says, or what went wrong on the way
   * @param retryAfterMs  how long the server wants to be left alone; 0: it did not say
   */
  constructor(
    readonly status: number | null,
    message: string,
    readonly retryAfterMs = 0,
  ) {
    super(message);
  }
}

/** So many requests are under way at once, where nobody says otherwise. */
export const defaultConnections = 32;

/**
 * A client for the API server that a configuration names.
 *
 * @param connections  how many requests may be under way at once, others wait; an answer that is
 *   still being read after `open` does not count
 */
export function connect(config: ClusterConfig, connections = defaultConnections): Api {
  const short = new AccessCache(config, connections);
  const long = new AccessCache(config, Number.POSITIVE_INFINITY);
  return {
    request: (method, path, body, options) =>
      orApiError(async () => {
        const all = { timeoutMs: 30_000, ...options };
        return JSON.parse(await text(await ask(short, method, path, body, all)));
      }),
    open: (path, options) => orApiError(() => ask(long, "GET", path, undefined, options)),
    close: () => {
      short.close();
      long.close();
    },
  };
}

/** Sends a request, a second time where the server does not know us: a token may have changed. */
async function ask(
  cache: AccessCache,
  method: Method,
  path: string,
  body: object | undefined,
  options: RequestOptions = {},
): Promise<IncomingMessage> {
  const first = await send(await cache.get(), method, path, body, options);
  if (first.statusCode !== 401) return accept(first);
  first.resume();
  cache.forget();
  return accept(await send(await cache.get(), method, path, body, options));
}

function send(
  { server, headers, agent }: Access,
  method: Method,
  path: string,
  body: object | undefined,
  { contentType = "application/json", signal, timeoutMs }: RequestOptions,
): Promise<IncomingMessage> {
  const content = body === undefined ? "" : JSON.stringify(body);
  const described = { "Content-Type": contentType, "Content-Length": Buffer.byteLength(content) };
  const all = { ...headers, Accept: "application/json", ...(body === undefined ? {} : described) };
  return new Promise((resolve, reject) => {
    const { request: start } = server.startsWith("https:") ? https : http;
    const request = start(server + path, { method, headers: all, agent, signal });
    request.on("response", resolve);
    request.on("error", reject);
    if (timeoutMs !== undefined) {
      const late = () => request.destroy(new Error(`no answer within ${timeoutMs / 1000} s`));
      const timer = setTimeout(late, timeoutMs);
      request.on("close", () => clearTimeout(timer));
    }
    request.end(content);
  });
}

async function accept(response: IncomingMessage): Promise<IncomingMessage> {
  const { statusCode = 0, statusMessage = "", headers } = response;
  if (statusCode >= 200 && statusCode < 300) return response;
  const seconds = Number(headers["retry-after"] ?? 0);
  const message = messageOf(await text(response)) || `${statusCode} ${statusMessage}`;
  throw new ApiError(statusCode, message, seconds > 0 ? seconds * 1000 : 0);
}

/** What a Status object says, or the text as it is: what stands between may answer too. */
function messageOf(answer: string): string {
  try {
    const status: { message?: unknown } = JSON.parse(answer);
    return typeof status.message === "string" ? status.message : answer;
  } catch {
    return answer.trim();
  }
}

async function orApiError<Answer>(action: () => Promise<Answer>): Promise<Answer> {
  try {
    return await action();
  } catch (fault) {
    if (fault instanceof ApiError) throw fault;
    throw new ApiError(null, fault instanceof Error ? fault.message : String(fault));
  }
}
