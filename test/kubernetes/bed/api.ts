import { Agent, type RequestOptions, request } from "node:https";
import type { Readable } from "node:stream";

/** Untyped JSON from the API server. */
// biome-ignore lint/suspicious/noExplicitAny: a test names the few fields that it looks at
export type Json = any;

/** The address and credentials of an API server. */
export interface Access {
  readonly url: string;
  /** The certificates in PEM that prove the server. */
  readonly ca: string;
  readonly token: string;
}

/** A plain client: the path as in the documentation of the API, answers as parsed JSON. */
export interface Api {
  get(path: string): Promise<Json>;
  post(path: string, body: object): Promise<Json>;
  put(path: string, body: object): Promise<Json>;
  /** A merge patch. */
  patch(path: string, body: object): Promise<Json>;
  delete(path: string, body?: object): Promise<Json>;
  /** Reports each event of a watch until the returned function is called. */
  watch(path: string, onEvent: (type: string, object: Json) => void): Promise<() => void>;
  close(): void;
}

/** What the API server answers where it refuses. */
export class ApiError extends Error {
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}

/** Opens a client that sends up to `connections` requests at once. */
export function openApi({ url, ca, token }: Access, connections = 32): Api {
  const agent = new Agent({ keepAlive: true, maxSockets: connections, ca });
  const open = (method: string, path: string, body?: object, contentType = "application/json") => {
    const text = body === undefined ? "" : JSON.stringify(body);
    const headers = {
      authorization: `Bearer ${token}`,
      "content-type": contentType,
      "content-length": Buffer.byteLength(text),
    };
    return send(new URL(path, url), { method, agent, headers }, text);
  };
  const ask = async (...request: Parameters<typeof open>): Promise<Json> => {
    const { status, stream } = await open(...request);
    const text = await readAll(stream);
    if (status < 300) return text.startsWith("{") ? JSON.parse(text) : text;
    throw new ApiError(status, `${request[0]} ${request[1]}: ${status} ${text}`);
  };
  return {
    get: (path) => ask("GET", path),
    post: (path, body) => ask("POST", path, body),
    put: (path, body) => ask("PUT", path, body),
    patch: (path, body) => ask("PATCH", path, body, "application/merge-patch+json"),
    delete: (path, body) => ask("DELETE", path, body),
    async watch(path, onEvent) {
      const { stream, status } = await open("GET", path);
      if (status >= 300) throw new ApiError(status, `watch ${path}: ${status}`);
      const next = new URL(path, url);
      readLines(stream, (line) => {
        const { type, object } = JSON.parse(line);
        next.searchParams.set("resourceVersion", object.metadata.resourceVersion);
        onEvent(type, object);
      });
      let stop = (): unknown => stream.destroy();
      // The server closes a slow watch, so resume from the last version.
      stream.once("end", async () => {
        stop = await this.watch(next.pathname + next.search, onEvent);
      });
      return () => void stop();
    },
    close: () => agent.destroy(),
  };
}

interface Answer {
  readonly status: number;
  readonly stream: Readable;
}

function send(url: URL, options: RequestOptions, body: string): Promise<Answer> {
  return new Promise((resolve, reject) => {
    const sent = request(url, options, (stream) =>
      resolve({ status: stream.statusCode ?? 0, stream }),
    );
    sent.on("error", reject);
    sent.end(body);
  });
}

async function readAll(stream: Readable): Promise<string> {
  const chunks: Buffer[] = [];
  for await (const chunk of stream) chunks.push(chunk);
  return Buffer.concat(chunks).toString("utf8");
}

function readLines(stream: Readable, onLine: (line: string) => void): void {
  let rest = "";
  stream.setEncoding("utf8");
  stream.on("error", () => {}); // The server may stop during a watch.
  stream.on("data", (chunk: string) => {
    const lines = (rest + chunk).split("\n");
    rest = lines.pop() ?? "";
    for (const line of lines) onLine(line);
  });
}
