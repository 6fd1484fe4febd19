/**
 * Kubernetes-style selectors, affinity, taints and topology spread, as callbacks for any shim.
 *
 * @example
 * ```ts
 * import { constraintsHost, podTags } from "ganger/constraints";
 * import { createScheduler, jobRequests, machineRequest } from "ganger/host";
 *
 * const scheduler = createScheduler({ callbacks: constraintsHost() });
 * scheduler.on("newAllocation", ({ nodeID }) => console.log(nodeID)); // ssd-1
 * for (const disk of ["hdd", "ssd"]) {
 *   const machine = { name: `${disk}-1`, capacity: { gpu: 8 }, labels: { disk } };
 *   scheduler.submit([machineRequest(machine)]);
 * }
 * const tags = podTags({ constraints: { nodeSelector: { disk: "ssd" } } });
 * const [job, ...asks] = jobRequests({ id: "job", each: { gpu: 1 } });
 * scheduler.submit([job, ...asks.map((ask) => ({ ...ask, tags }))]);
 * scheduler.stop();
 * ```
 *
 * @module ganger/constraints
 */

export type { Book, Machine, Pod } from "./book.js";
export type * from "./constraints.js";
export { constraintsHost } from "./host.js";
export { type ConditionsHost, joinHosts } from "./join-hosts.js";
export { type NamedMachine, refuseNode, scoreNode } from "./node-rules.js";
export { findPodFault } from "./shape.js";
export { sharedDevices } from "./shared-devices.js";
export { podsInTags, podTags } from "./tags.js";
