import { constraintsHost, joinHosts, sharedDevices } from "../../constraints/index.js";
import { nodeLabelsHost, type Tags } from "../../constraints/node-labels-host.js";
import type { HostCallbacks } from "../../core/contract/host.js";
import { distinctNodesTag, withDistinctNodes } from "../distinct-nodes.js";
import type { Workload } from "../workload.js";

/**
 * The host callbacks that enforce a workload's constraints and shared devices. They cache, so
 * create them once per run.
 */
export function callbacksFor({ devices, jobs }: Workload): HostCallbacks {
  const tagSets = new Set<Tags>();
  for (const { groups } of jobs) for (const { tags } of groups) if (tags) tagSets.add(tags);
  const hosts = [
    ...(tagSets.size > 0 ? [nodeLabelsHost(tagSets) ?? constraintsHost()] : []),
    ...(devices === undefined ? [] : [sharedDevices(devices)]),
  ];
  const [first, second] = hosts;
  if (first === undefined) return {};
  const host = second === undefined ? first : joinHosts(...hosts);
  return [...tagSets].some((tags) => distinctNodesTag in tags) ? withDistinctNodes(host) : host;
}

/** Adds a user's callbacks to those of a workload, which are only a filter and score. */
export function joinCallbacks(ofWorkload: HostCallbacks, own: HostCallbacks = {}): HostCallbacks {
  const [first, second] = [ofWorkload.conditionsOf, own.conditionsOf];
  const joined =
    first && second ? joinHosts({ conditionsOf: first }, { conditionsOf: second }) : {};
  return { ...own, ...ofWorkload, ...joined };
}
