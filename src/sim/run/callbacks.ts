import { constraintsHost, joinHosts, sharedDevices } from "../../constraints/index.js";
import type { HostCallbacks } from "../../core/contract/host.js";
import type { Workload } from "../workload.js";

/**
 * The host callbacks that enforce a workload's constraints and shared devices. They cache, so
 * create them once per run.
 */
export function callbacksFor({ devices, jobs }: Workload): HostCallbacks {
  const hasConstraints = jobs.some(({ groups }) => groups.some(({ tags }) => tags !== undefined));
  const hosts = [
    ...(hasConstraints ? [constraintsHost()] : []),
    ...(devices === undefined ? [] : [sharedDevices(devices)]),
  ];
  return hosts.length === 0 ? {} : joinHosts(...hosts);
}
