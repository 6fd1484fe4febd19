// Some work cannot be split, such as rebuilding the core's index after a reload. While it blocks
// the event loop, a thread renews the lease. That thread never acquires it, and gives up after a
// while, so that a standby replaces a leader that hangs.

import type { RequestOptions } from "node:https";
import { MessageChannel, receiveMessageOnPort, Worker } from "node:worker_threads";
import type { ClusterConfig } from "./access.js";
import type { LeaseBackup, LeaseObject, LeaseOptions } from "./lease.js";

/** What the thread is sent after each renewal by the main thread. */
export interface Heartbeat {
  readonly server: string;
  readonly credentials: RequestOptions;
  readonly renewed: LeaseObject;
}

/** Starts the thread. It stays idle behind a proxy, whose agent cannot be sent to a thread. */
export function startBackupRenewer(
  config: ClusterConfig,
  { namespace, name, identity }: LeaseOptions,
  onError: (fault: unknown) => void,
): LeaseBackup & { stop(): Promise<unknown> } {
  const { port1, port2: port } = new MessageChannel();
  let worker: Worker | undefined;
  try {
    worker = new Worker(new URL("./backup-renewer-thread.js", import.meta.url), {
      workerData: { port, options: { namespace, name, identity } },
      transferList: [port],
    });
    worker.on("error", onError).unref();
  } catch (fault) {
    // Node's permission model can forbid threads. An open port would queue every heartbeat.
    port.close();
    onError(fault);
  }
  const send = async (renewed: LeaseObject): Promise<void> => {
    const cluster = config.getCurrentCluster();
    if (!cluster || cluster.proxyUrl) return;
    const options: RequestOptions = {};
    await config.applyToHTTPSOptions(options);
    const { ca, cert, key, rejectUnauthorized, servername, headers, auth } = options;
    const credentials = { ca, cert, key, rejectUnauthorized, servername, headers, auth };
    port1.postMessage({ server: cluster.server, credentials, renewed } satisfies Heartbeat);
  };
  return {
    noteRenewal: (renewed) => void send(renewed).catch(onError),
    takeRenewalAgeMs: () => {
      const askedAt: bigint | undefined = receiveMessageOnPort(port1)?.message;
      return askedAt === undefined ? undefined : Number(process.hrtime.bigint() - askedAt) / 1e6;
    },
    stop: async () => worker?.terminate(),
  };
}
