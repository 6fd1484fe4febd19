import http, { type RequestListener } from "node:http";

/** A server that runs until it is stopped. */
export interface Listening {
  readonly port: number;
  readonly url: string;
  readonly stop: () => Promise<void>;
}

/** Starts a server with any handler. Rejects if the port is in use. */
export async function listen(
  options: { readonly address: string; readonly port: number },
  handler: RequestListener,
): Promise<Listening> {
  const server = http.createServer(handler);
  await new Promise<void>((resolve, reject) => {
    server.once("error", reject);
    server.listen(options.port, options.address, resolve);
  });
  const bound = server.address();
  const port = typeof bound === "object" && bound !== null ? bound.port : options.port;
  const host = options.address.includes(":") ? `[${options.address}]` : options.address;
  return {
    port,
    url: `http://${host}:${port}/`,
    stop: () => {
      server.closeAllConnections();
      return new Promise((resolve) => server.close(() => resolve()));
    },
  };
}
