import type { ClusterConfig } from "./access.js";
import { connect, openConnections } from "./api.js";
import { Lease } from "./lease.js";
import { Replica, type ReplicaSettings } from "./replica.js";
import type { ScheduleListener } from "./schedule-cluster.js";
import { serve } from "./serve.js";
import { whileLeading } from "./while-leading.js";

/** The settings of the scheduler as a standalone program. */
export interface RunSettings extends ReplicaSettings {
  /** The Lease for leader election. */
  readonly lease: { readonly namespace: string; readonly name: string };
  /** Unique among the replicas. */
  readonly identity: string;
  /** The address for probes and metrics. */
  readonly listen: { readonly address: string; readonly port: number };
}

/**
 * Schedules the cluster whenever this replica is the leader, until the signal fires. Rejects if the
 * port is in use, or on an internal error.
 */
export async function runScheduler(
  config: ClusterConfig,
  settings: RunSettings,
  listener: ScheduleListener,
  signal: AbortSignal,
): Promise<void> {
  const api = connect(config);
  const replica = new Replica(api, settings, listener);
  // Its renewals must not queue behind hundreds of bindings.
  const leaseApi = connect(config, 1);
  const { identity, listen } = settings;
  const lease = new Lease(leaseApi, { ...settings.lease, identity, onFault: replica.onFault });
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
  const isReady = () => replica.isReady;
  const server = await serve({ ...listen, isReady, metrics: replica.metrics });
  try {
    while (!signal.aborted) await whileLeading(lease, signal, lead);
  } finally {
    await server.stop();
    api.close();
    leaseApi.close();
  }
}
