// The thread that `backup-renewer.ts` starts.

import { type MessagePort, workerData } from "node:worker_threads";
import { connect } from "./api.js";
import type { Heartbeat } from "./backup-renewer.js";
import { Lease, type LeaseObject, type LeaseOptions } from "./lease.js";
import { pauseFor } from "./pause.js";

/** The period is longer than the main thread's, so this one renews only when that is late. */
const [periodMs, maxSilenceMs] = [3000, 60_000];

const { port, options }: { port: MessagePort; options: LeaseOptions } = workerData;
let silence = new AbortController();

port.on("message", async ({ server, credentials, renewed }: Heartbeat) => {
  // A heartbeat shows that the main thread is renewing, so it ends the loop of the previous one.
  silence.abort();
  silence = new AbortController();
  const { signal } = silence;
  const endAt = performance.now() + maxSilenceMs;
  const api = connect({
    getCurrentCluster: () => ({ server }),
    applyToHTTPSOptions: async (request) => void Object.assign(request, credentials),
  });
  const lease = new Lease(api, options);
  for (let latest: LeaseObject | undefined = renewed; ;) {
    await pauseFor(periodMs, signal);
    if (signal.aborted || performance.now() > endAt) return api.close();
    const askedAt = process.hrtime.bigint();
    latest = await lease.renewIfOwn(latest).catch(() => undefined);
    if (latest) port.postMessage(askedAt);
  }
});
