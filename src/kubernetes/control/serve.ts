import type { ServerResponse } from "node:http";
import { metricsContentType } from "../../watch/index.js";
import { type Listening, listen } from "../../watch/status/listen.js";
import type { Metrics } from "./metrics.js";

/** The options of the HTTP endpoint. */
export interface ServeOptions {
  /** `127.0.0.1`, or `0.0.0.0` where probes come from outside. */
  readonly address: string;
  /** 0: any free port. */
  readonly port: number;
  readonly isReady: () => boolean;
  readonly metrics: Pick<Metrics, "render">;
}

/** Answers `/healthz`, `/readyz` and `/metrics`. Rejects if the port is in use. */
export function serve(options: ServeOptions): Promise<Listening> {
  return listen(options, (request, response) => {
    const isRead = request.method === "GET" || request.method === "HEAD";
    if (!isRead) return respond(response, 405, "Only GET is answered.\n");
    try {
      answer(response, (request.url ?? "").replace(/\?.*/, ""), options);
    } catch (fault) {
      respond(response, 500, `${fault}\n`);
    }
  });
}

function answer(response: ServerResponse, path: string, { isReady, metrics }: ServeOptions): void {
  switch (path) {
    case "/healthz":
      return respond(response, 200, "ok\n");
    case "/readyz":
      return isReady() ? respond(response, 200, "ok\n") : respond(response, 503, "not yet\n");
    case "/metrics":
      return respond(response, 200, metrics.render(), metricsContentType);
    default:
      return respond(response, 404, "There are /healthz, /readyz and /metrics.\n");
  }
}

function respond(
  response: ServerResponse,
  status: number,
  text: string,
  type = "text/plain",
): void {
  response.writeHead(status, { "Content-Type": type }).end(text);
}
