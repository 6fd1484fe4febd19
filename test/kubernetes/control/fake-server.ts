import http, { type IncomingMessage, type ServerResponse } from "node:http";
import { KubeConfig } from "@kubernetes/client-node";

/** Plays an API server on loopback, for one test. */
export interface FakeServer {
  /** How to reach it, as `user`. */
  readonly config: KubeConfig;
  /** How many connections were made. */
  readonly connections: () => number;
  readonly stop: () => Promise<void>;
}

/** @param user  as in a kubeconfig */
export async function startFake(
  answer: (request: IncomingMessage, response: ServerResponse) => void,
  user: object = {},
): Promise<FakeServer> {
  let connections = 0;
  const server = http.createServer(answer).on("connection", () => connections++);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const address = server.address();
  const port = typeof address === "object" ? address?.port : undefined;
  const cluster = { name: "fake", server: `http://127.0.0.1:${port}`, skipTLSVerify: true };
  const config = new KubeConfig();
  config.loadFromClusterAndUser(cluster, { name: "tester", ...user });
  return {
    config,
    connections: () => connections,
    stop: () => {
      server.closeAllConnections();
      return new Promise((resolve) => server.close(() => resolve()));
    },
  };
}
