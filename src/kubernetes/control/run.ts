import { type Listening, listen } from "../../watch/status/listen.js";
import type { ClusterConfig } from "./access.js";
import { connect, openConnections } from "./api.js";
import { startBackupRenewer } from "./backup-renewer.js";
import { Lease } from "./lease.js";
import { Replica, type ReplicaSettings, type RunListener } from "./replica.js";
import { serve } from "./serve.js";
import { whileLeading } from "./while-leading.js";

/** The settings of the scheduler as a standalone program. */
export interface RunSettings extends ReplicaSettings {
  /** The Lease for leader election. */
  readonly lease: { readonly namespace: string; readonly name: string };
  /** The name of this replica in the Lease. It must be unique, or two replicas would both lead. */
  readonly identity: string;
  /** The address for `/healthz`, `/readyz` and `/metrics`. Port 0 takes any free port. */
  readonly listen: { readonly address: string; readonly port: number };
  /**
   * The address for the status page, which shows every tenant's jobs and has no authentication.
   * `hosts` are further names that a request may use. Default: no page.
   */
  readonly status?: RunSettings["listen"] & { readonly hosts?: readonly string[] };
}

/**
 * Schedules the cluster whenever this replica is the leader, until the signal fires. Rejects if the
 * port is in use, or on an internal error.
 */
export async function runScheduler(
  config: ClusterConfig,
  settings: RunSettings,
  listener: RunListener,
  signal: AbortSignal,
): Promise<void> {
  const api = connect(config);
  const replica = new Replica(api, settings, listener);
  const leaseApi = connect(config, 1);
  const isReady = () => replica.isReady;
  const server = await serve({ ...settings.listen, isReady, metrics: replica.metrics });
  const candidate = { ...settings.lease, identity: settings.identity, onFault: replica.onFault };
  const backup = startBackupRenewer(config, candidate, (fault) =>
    listener.onNotice?.(`the lease cannot be renewed during long computations: ${fault}`),
  );
  const lease = new Lease(leaseApi, { ...candidate, backup });
  const onTermEnd = (): void => {
    if (!signal.aborted && !lease.isHeld)
      listener.onNotice?.(
        `lost the lease "${settings.lease.name}"; scheduling stops until it is acquired again`,
      );
  };
  const lead = (term: AbortSignal) => {
    term.addEventListener("abort", onTermEnd);
    // A new leader usually finds a backlog of pods.
    void openConnections(api);
    return replica.lead(() => lease.isHeld, term);
  };
  let page: Listening | undefined;
  try {
    page = await serveStatus(replica, settings, listener);
    while (!signal.aborted) await whileLeading(lease, signal, lead);
  } finally {
    await Promise.all([server.stop(), page?.stop(), backup.stop()]);
    api.close();
    leaseApi.close();
  }
}

/**
 * Serves the status page, if one is configured. A failure is only logged, because scheduling
 * matters more, and another replica on this host may have the port.
 */
async function serveStatus(
  replica: Replica,
  { status }: RunSettings,
  { onNotice }: RunListener,
): Promise<Listening | undefined> {
  if (status === undefined) return undefined;
  try {
    const page = await listen(status, replica.createStatusHandler(status.hosts));
    onNotice?.(`the status page is at ${page.url}`, "info");
    return page;
  } catch (fault) {
    onNotice?.(`there is no status page: ${fault instanceof Error ? fault.message : fault}`);
    return undefined;
  }
}
